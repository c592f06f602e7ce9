// `npm run campaign`: runs in full the tests that CI only samples. Resumes an interrupted campaign.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { parseArgs } from 'node:util'
import { makeReady } from '../../cli/setup.mjs'
import { jest, root, tallyText, total } from '../jest.mjs'
import { keepFilesInMemory } from '../memory.mjs'
import { provideForCampaign } from '../provide.mjs'
import { testFiles, tierOf } from '../tiers.mjs'
import { otherNode } from '../versions.mjs'

const help = `npm run campaign -- [--minutes N] [--seed S] [--only PATTERN]

Runs in full the tests that CI only samples: worker kills at every step of every runbook, all faults, all etcd
versions with their upgrades and downgrades, and all service managers. This takes hours. Results are saved in
.quorate/campaign.json. An interrupted campaign resumes from there, and a completed one starts over.

  --minutes N     do not start new test files after N minutes
  --seed S        seed for all random choices (default: the interrupted campaign's seed, or a new one)
  --only PATTERN  run only test files whose path matches this regular expression, including finished ones

The 300 generated clusters run in parts, such as --only 'odd.*#26-50'. With --only campaign/odd, QUORATE_ODD selects
cases by number or by entry: QUORATE_ODD='7 20-30 mount-point,host-off,replace'.
`

/** Two test files run concurrently on two CPUs, because they spend half of their time waiting. */
const atOnce = 2
/** The part that runs all unit tests on a second version of Node. */
const onOtherNode = 'unit-tests-on-other-node'
const reporters = ['--reporters=default', '--reporters=./test/campaign/reporter.cjs']
const kept = join(root, '.quorate/campaign.json')
const say = (line) => process.stderr.write(`${line}\n`)

async function main(options) {
  const parts = [...partsOf(), onOtherNode]
  const known = read()
  const seed = options.seed ?? known.seed ?? Date.now() % 1_000_000
  const over = known.seed !== seed || parts.every((part) => known.done[part] !== undefined)
  const campaign = { seed, done: over ? {} : known.done }
  const chosen = parts.filter((part) =>
    options.only === undefined ? campaign.done[part] === undefined : options.only.test(part),
  )
  if (chosen.length === 0)
    throw new Error(`No part matches ${options.only}. Available parts:\n${parts.join('\n')}`)

  keepFilesInMemory(say)
  await makeReady(root, say)
  const environment = {
    ...(await provideForCampaign(say)),
    QUORATE_CAMPAIGN: '1',
    QUORATE_SEED: String(seed),
  }
  const { cacheDirectory } = await import('../../dist/lab/programs/binaries.js')
  const beganMs = Date.now()
  const minutes = () => (Date.now() - beganMs) / 60_000
  say(`Seed ${seed}: ${chosen.length} of ${parts.length} parts to run.`)
  const waiting = [...chosen]
  let begun = 0
  const work = async (worker) => {
    while (waiting.length > 0 && minutes() < options.minutes) {
      const part = waiting.shift()
      say(`[${++begun}/${chosen.length}, ${minutes().toFixed(0)} min] ${part} …`)
      const [path, cases] = part.split('#')
      const files = part === onOtherNode ? testFiles().filter((file) => tierOf(file) === 'unit') : [path]
      const { suites, ...counted } = await jest(
        `campaign-${worker}`,
        [...reporters, '--runTestsByPath', ...files],
        {
          say,
          ...(part === onOtherNode && { node: otherNode(cacheDirectory()).program }),
          environment: { ...environment, ...(cases && { QUORATE_ODD: cases }) },
        },
      )
      campaign.done[part] = { ...total([counted]), seconds: Math.round(suites[0]?.seconds ?? 0) }
      // A rerun with a different seed must not overwrite the results of the interrupted campaign.
      if (options.only === undefined || known.seed === undefined || known.seed === seed) write(campaign)
    }
  }
  await Promise.all(Array.from({ length: atOnce }, (_, worker) => work(worker)))
  return report(campaign, parts, options.only === undefined ? parts : chosen)
}

/** Returns the test files in test/campaign, plus any others that sample, make random choices or check more here. */
function partsOf() {
  return testFiles()
    .filter(
      (path) =>
        tierOf(path) === 'campaign' ||
        /from '\S*\/(breadth|properties|undisturbed)\.ts'/.test(readFileSync(join(root, path), 'utf8')),
    )
    .toSorted(
      (left, right) => right.includes('campaign') - left.includes('campaign') || (left < right ? -1 : 1),
    )
    .flatMap((path) => (path in generated && !process.env.QUORATE_ODD ? partsOfFile(path) : [path]))
}

/** The generated cases take hours, so they are split into parts. The numbers are `campaignSize` and `sequenceCount`. */
const generated = { 'test/campaign/odd.test.ts': 300, 'test/campaign/sequences.test.ts': 100 }
const casesPerPart = 25

const partsOfFile = (path) =>
  Array.from(
    { length: generated[path] / casesPerPart },
    (_, at) => `${path}#${at * casesPerPart + 1}-${(at + 1) * casesPerPart}`,
  )

function report({ seed, done }, parts, shown) {
  const rows = shown.map((part) => ({ part, ...done[part] }))
  const width = Math.max(...shown.map(({ length }) => length))
  for (const row of rows)
    console.log(
      `${row.part.padEnd(width)}  ${row.passed === undefined ? 'not yet' : `${tallyText(row)}, ${row.seconds} s`}`,
    )
  const wrong = rows.filter(({ failed }) => failed > 0)
  for (const { part } of wrong)
    console.log(`To rerun: npm run campaign -- --seed ${seed} --only ${part.replaceAll('.', '\\.')}`)
  const left = parts.filter((part) => done[part] === undefined).length
  if (left > 0) console.log(`${left} parts remain. To continue: npm run campaign`)
  console.log(tallyText(total(rows.filter(({ passed }) => passed !== undefined))))
  return wrong.length === 0 ? 0 : 1
}

function read() {
  try {
    return JSON.parse(readFileSync(kept, 'utf8'))
  } catch {
    return { done: {} }
  }
}

function write(campaign) {
  mkdirSync(dirname(kept), { recursive: true })
  writeFileSync(kept, `${JSON.stringify(campaign, undefined, 1)}\n`)
}

function optionsOf(args) {
  const { values } = parseArgs({
    args,
    options: {
      minutes: { type: 'string' },
      seed: { type: 'string' },
      only: { type: 'string' },
      help: { type: 'boolean', short: 'h' },
    },
  })
  const number = (name) => {
    if (values[name] === undefined) return undefined
    if (/^\d+$/.test(values[name])) return Number(values[name])
    throw new Error(`--${name} must be a whole number, not "${values[name]}".`)
  }
  return {
    help: values.help === true,
    minutes: number('minutes') ?? Infinity,
    seed: number('seed'),
    only: values.only === undefined ? undefined : new RegExp(values.only),
  }
}

try {
  const options = optionsOf(process.argv.slice(2))
  if (options.help) console.log(help)
  else process.exitCode = await main(options)
} catch (error) {
  say(error instanceof Error ? error.message : String(error))
  process.exitCode = 2
}
