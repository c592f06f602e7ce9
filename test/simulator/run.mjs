// `npm run simulate`. See docs/development/simulator.md.
import process from 'node:process'
import { parseArgs } from 'node:util'
import { pastDefects, seedsFrom, simulate } from './launch.mjs'

const usage = `Usage: npm run simulate -- [OPTION …]

  --from N       the first seed (default: 1)
  --count N      the number of stories, at most 1000000 (default: 1000)
  --threads N    at most 64 (default: 1)
  --seed N       tell this one story, and shrink each of its failures
  --defect NAME  put back a defect of past-defects.json, and stop at the first failure that is not expected
  --json         print the outcome as JSON

Exit code: 0 if every failure is expected, 1 if not, 2 for a mistake in the command.`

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

function failureText({ signature, expected, seeds, lines }, { seed, defect }) {
  const title = `${expected ? 'Expected' : 'FAILED'}: ${signature} (stories: ${seeds.length}, such as seed ${seeds[0]})`
  const replay = `  Replay: npm run simulate -- --seed ${seeds[0]}${defect ? ` --defect ${defect}` : ''}`
  return [
    title,
    expected ? `  ${expected}` : replay,
    ...(expected && !seed ? [] : ['  Shrunk:', indented(lines)]),
  ].join('\n')
}

function reachedText([topic, counts]) {
  const names = Object.keys(counts).toSorted()
  const [some, never] = [names.filter((name) => counts[name] > 0), names.filter((name) => counts[name] === 0)]
  return [
    `Reached ${some.length} of ${names.length} ${topic}: ${some.map((name) => `${name} ${counts[name]}`).join(', ')}`,
    ...(never.length > 0 ? [`  Never: ${never.join(', ')}`] : []),
  ].join('\n')
}

async function main() {
  const { values } = parseArgs({ options })
  if (values.help) return console.log(usage)
  const [series, threads, beganMs] = [seriesOf(values), numberOf(values, 'threads', 1, 64), Date.now()]
  let seconds = 0
  const onProgress = ({ played, failures }) => {
    seconds = (Date.now() - beganMs) / 1000
    const kinds = failures.filter(({ expected }) => !expected).length
    if (!series.tells)
      console.error(`Played ${played} of ${series.seeds.length}. Kinds of unexpected failures: ${kinds}.`)
  }
  if (!series.tells)
    console.error(`Playing ${series.seeds.length} stories, at a few hundred a minute in each thread.`)
  const outcome = await simulate(series, { threads, onProgress })
  const { played, failures, reached, told } = outcome
  const failed = new Set(failures.flatMap(({ expected, seeds }) => (expected ? [] : seeds))).size
  process.exitCode = failed === 0 ? 0 : 1
  if (values.json) return console.log(JSON.stringify({ ...outcome, seconds }))
  const parts = [
    ...(series.tells ? told.map(({ lines }) => lines.join('\n')) : Object.entries(reached).map(reachedText)),
    ...failures
      .toSorted((a, b) => Number(!a.expected) - Number(!b.expected))
      .map((one) => failureText(one, values)),
    ...(series.tells
      ? []
      : [`${Math.round((60 * played) / seconds)} stories a minute. Threads: ${threads}.`]),
    `${played - failed} passed, ${failed} failed`,
  ]
  return console.log(parts.join('\n\n'))
}

try {
  await main()
} catch (error) {
  console.error(`${error.message}\nFor the options, run: npm run simulate -- --help`)
  process.exitCode = 2
}
