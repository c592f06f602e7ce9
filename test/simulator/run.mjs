// `npm run simulate`. See docs/development/simulator.md.
import process from 'node:process'
import { parseArgs } from 'node:util'
import { pastDefects, seedsFrom, simulate } from './launch.mjs'

const usage = `Usage: npm run simulate -- [OPTION …]

  --from N       the first seed (default: 1)
  --count N      the number of stories, at most 1000000 (default: 1000)
  --threads N    at most 64 (default: 1)
  --seed N       tell this one story, and shrink each of its failures
  --defect NAME  put back a defect of past-defects.json, and stop at the first failure
  --json         print the outcome as JSON

Exit code: 0 if no story fails, 1 if one does, 2 if no story could be played.`

const text = { type: 'string' }
const flag = { type: 'boolean' }
const options = { from: text, count: text, threads: text, seed: text, defect: text, json: flag, help: flag }

function numberOf(values, name, otherwise, most) {
  const given = values[name] ?? String(otherwise)
  if (/^[1-9]\d*$/.test(given) && Number(given) <= most) return Number(given)
  throw new Error(`--${name} must be a whole number from 1 to ${most}, not "${given}".`)
}

function patchesOf(name) {
  const defect = pastDefects.find((one) => one.name === name)
  if (defect) return defect.patches
  throw new Error(
    `There is no defect "${name}". There are:\n${pastDefects.map((one) => `  ${one.name}`).join('\n')}`,
  )
}

function seriesOf(values) {
  const tells = values.seed !== undefined
  if (tells && (values.from ?? values.count) !== undefined)
    throw new Error('Use either --seed, or --from and --count.')
  const first = numberOf(values, tells ? 'seed' : 'from', 1, 1e15)
  const seeds = seedsFrom(first, numberOf(values, 'count', tells ? 1 : 1000, 1e6))
  return {
    seeds,
    tells,
    ...(values.defect !== undefined && { patches: patchesOf(values.defect), stopsEarly: true }),
  }
}

const indented = (lines) => lines.join('\n').replace(/^/gm, '    ')

const failureText = ({ signature, seeds, lines }, { defect }) =>
  [
    `FAILED: ${signature} (stories: ${seeds.length}, such as seed ${seeds[0]})`,
    `  Replay: npm run simulate -- --seed ${seeds[0]}${defect ? ` --defect ${defect}` : ''}`,
    '  Shrunk:',
    indented(lines),
  ].join('\n')

function reachedText([topic, counts]) {
  const names = Object.keys(counts).toSorted()
  const [some, never] = [names.filter((name) => counts[name] > 0), names.filter((name) => counts[name] === 0)]
  return [
    `Reached ${some.length} of ${names.length} ${topic}: ${some.map((name) => `${name} ${counts[name]}`).join(', ')}`,
    ...(never.length > 0 ? [`  Never: ${never.join(', ')}`] : []),
  ].join('\n')
}

/** Returns the whole story, with a mark after each line at which the judge objected. */
const storyText = ({ lines, violations }) =>
  lines
    .flatMap((line, at) => [
      line,
      ...violations.filter(({ atLine }) => atLine === at + 1).map(({ rule }) => `!! ${rule}`),
    ])
    .join('\n')

async function play(series, threads, values) {
  const beganMs = Date.now()
  const onProgress = (played) => console.error(`Played ${played} of ${series.seeds.length}.`)
  const outcome = await simulate(series, { threads, onProgress })
  const seconds = (Date.now() - beganMs) / 1000
  const { played, failures, reached, told } = outcome
  const failed = new Set(failures.flatMap(({ seeds }) => seeds)).size
  process.exitCode = failed === 0 ? 0 : 1
  if (values.json) return console.log(JSON.stringify({ ...outcome, seconds }))
  const missed = failed === 0 && pastDefects.find(({ name }) => name === values.defect)
  const parts = [
    ...(series.tells ? told.map(storyText) : Object.entries(reached).map(reachedText)),
    ...failures.map((one) => failureText(one, values)),
    missed && `These seeds do not find the defect. Seed ${missed.seed} should.`,
    !series.tells &&
      `${Math.round((60 * played) / seconds)} stories a minute, including the start and any shrinking.`,
    `${played - failed} passed, ${failed} failed`,
  ]
  return console.log(parts.filter(Boolean).join('\n\n'))
}

function readCommand() {
  try {
    const { values } = parseArgs({ options })
    return { values, series: seriesOf(values), threads: numberOf(values, 'threads', 1, 64) }
  } catch (error) {
    throw new Error(`${error.message}\nFor the options, run: npm run simulate -- --help`, { cause: error })
  }
}

// Without a handler, an interrupt would leave the bundle behind.
process.once('SIGINT', () => process.exit(130))
try {
  const { values, series, threads } = readCommand()
  if (values.help) console.log(usage)
  else await play(series, threads, values)
} catch (error) {
  console.error(error.message)
  process.exitCode = 2
}
