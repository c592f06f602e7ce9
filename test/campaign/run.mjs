// `npm run campaign`: runs one round of the tests that CI leaves out or only samples. Resumes an interrupted round.
import { spawnSync } from 'node:child_process'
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
import { campaignParts, isMatrix, onOtherNode, recordTimes } from './parts.mjs'
import { atOnce, roundOf } from './rounds.mjs'

const help = `npm run campaign -- [--seed S] [--minutes N] [--only PATTERN] [--list] [--record]

Runs the tests that CI leaves out or only samples, for about 150 minutes. The seed selects a share of each matrix and
of the other test files. The seeds of one cycle of rounds cover all cases, and the first line counts them. Results are saved in
.quorate/campaign.json. An interrupted campaign resumes from there, and a completed one is followed by the next seed.

  --seed S        seed for the selection and for all random choices
  --minutes N     do not start new test files after N minutes
  --only PATTERN  run all cases of the test files whose path matches this regular expression
  --list          print the seed's test files, and run nothing
  --record        save the measured times in test/campaign/seconds.json, which determines the selection

With --only campaign/odd, QUORATE_ODD selects cases by number or by entry: QUORATE_ODD='7 20-30 mount-point,replace'.
With --only campaign/simulated, QUORATE_STORIES selects stories by seed: QUORATE_STORIES='12 230'.
`

const reporters = ['--reporters=default', '--reporters=./test/campaign/reporter.cjs']
const kept = join(root, '.quorate/campaign.json')
const say = (line) => process.stderr.write(`${line}\n`)

async function main(options) {
  const campaign = options.only ? selection(options) : resumed(options.seed)
  const { seed, share, paths, done } = campaign
  say(`Seed ${seed}: ${campaign.title}.`)
  if (options.list) return (console.log(paths.join('\n')), 0)
  keepFilesInMemory(say)
  await makeReady(root, say)
  const environment = {
    ...(await provideForCampaign(say)),
    QUORATE_CAMPAIGN: '1',
    QUORATE_SHARE: share.join('/'),
  }
  const { cacheDirectory } = await import('../../dist/lab/programs/binaries.js')
  const commit = spawnSync('git', ['describe', '--always', '--dirty'], { cwd: root, encoding: 'utf8' })
  const [beganMs, earlierMinutes] = [Date.now(), campaign.minutes]
  const minutes = () => (Date.now() - beganMs) / 60_000
  const waiting = paths.filter((path) => done[path] === undefined)
  const work = async (worker) => {
    while (waiting.length > 0 && minutes() < options.minutes) {
      const path = waiting.shift()
      say(`[${paths.length - waiting.length}/${paths.length}, ${minutes().toFixed(0)} min] ${path} …`)
      const files = path === onOtherNode ? testFiles().filter((file) => tierOf(file) === 'unit') : [path]
      const partBeganMs = Date.now()
      const { suites: _suites, ...counted } = await jest(
        `campaign-${worker}`,
        [...reporters, '--runTestsByPath', ...files],
        {
          say,
          environment: { ...environment, QUORATE_SEED: String(seedFor(campaign, path)) },
          ...(path === onOtherNode && { node: otherNode(cacheDirectory()).program }),
        },
      )
      const seconds = Math.round((Date.now() - partBeganMs) / 1000)
      done[path] = { ...total([counted]), seconds, commit: commit.stdout?.trim() || 'an unknown commit' }
      campaign.minutes = earlierMinutes + minutes()
      if (!options.only) write(campaign)
    }
  }
  await Promise.all(Array.from({ length: atOnce }, (_, worker) => work(worker)))
  if (options.record) record(campaign)
  return report(campaign)
}

/** The rounds of one cycle draw the same matrix, so that their shares add up to all of it. */
const seedFor = ({ seed, share: [, count] }, path) => (isMatrix(path) ? Math.floor(seed / count) : seed)

const isFinished = ({ paths = [], done }) => paths.every((path) => done[path] !== undefined)

/** Returns the saved campaign if it is unfinished, or else a new one. Its list of files stays as it began. */
function resumed(given) {
  const known = read()
  if (known && !isFinished(known) && (given ?? known.seed) === known.seed) return known
  const seed = given ?? (known ? known.seed + 1 : Date.now() % 1_000_000)
  const { index, count, paths, minutes } = roundOf(seed, campaignParts())
  const title = `round ${index + 1} of ${count}, ${paths.length} parts, about ${minutes} min`
  return { seed, share: [index, count], title, paths, done: {}, minutes: 0 }
}

function selection({ only, seed = read()?.seed ?? 1 }) {
  const all = campaignParts().map(({ path }) => path)
  const paths = all.filter((path) => only.test(path))
  if (paths.length === 0) throw new Error(`No part matches ${only}. Available parts:\n${all.join('\n')}`)
  return { seed, share: [0, 1], title: `${paths.length} of ${all.length} parts`, paths, done: {}, minutes: 0 }
}

function record({ done, share: [, count] }) {
  const passed = Object.entries(done).filter(([, { failed, skipped }]) => failed + skipped === 0)
  recordTimes(
    Object.fromEntries(passed.map(([path, { seconds }]) => [path, seconds * (isMatrix(path) ? count : 1)])),
  )
}

function report({ seed, share, title, paths, done, minutes }) {
  const rows = Object.entries(done).map(([path, row]) => ({ path, ...row }))
  const commits = [...new Set(rows.map(({ commit }) => commit))].join(', ')
  console.log(
    `Seed ${seed} (${title}): ${rows.length} of ${paths.length} ran in ${Math.round(minutes)} min on ${commits}.`,
  )
  for (const row of rows.filter(({ failed, skipped }) => failed + skipped > 0))
    console.log(
      `${row.path}: ${tallyText(row)}. To rerun: npm run campaign -- --seed ${seedFor({ seed, share }, row.path)} --only ${row.path}`,
    )
  const left = paths.length - rows.length
  if (left > 0) console.log(`${left} parts remain.${share[1] > 1 ? ' To continue: npm run campaign' : ''}`)
  const tally = total(rows)
  console.log(tallyText(tally))
  return tally.failed === 0 ? 0 : 1
}

function read() {
  try {
    return JSON.parse(readFileSync(kept, 'utf8'))
  } catch {
    return undefined
  }
}

function write(campaign) {
  mkdirSync(dirname(kept), { recursive: true })
  writeFileSync(kept, `${JSON.stringify(campaign, undefined, 1)}\n`)
}

function optionsOf(args) {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }]
  const { values } = parseArgs({
    args,
    options: {
      minutes: text,
      seed: text,
      only: text,
      list: flag,
      record: flag,
      help: { ...flag, short: 'h' },
    },
  })
  const number = (name) => {
    if (values[name] === undefined) return undefined
    if (/^\d+$/.test(values[name])) return Number(values[name])
    throw new Error(`--${name} must be a whole number, not "${values[name]}".`)
  }
  return {
    ...values,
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
