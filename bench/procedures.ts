// Compares Quorate with bash, Ansible and bare Temporal on the same hosts: `npm run bench`. Requires Linux and root.
// One round in all scenarios takes about an hour on two cores.
import { cpus, loadavg } from 'node:os'
import process from 'node:process'
import { parseArgs } from 'node:util'
import { messageOf } from '../dsl/util/text.ts'
import { prepareAnsible } from './ansible.ts'
import { alike, LOOKS, type Procedure, procedures } from './comparisons.ts'
import { createData } from './data.ts'
import { median } from './events.ts'
import { statusCheckRunbook } from './look.ts'
import { type Figure, type Figures, withMemory } from './measure.ts'
import { scaleRunbook } from './scale.ts'
import { type Setting, settings } from './settings.ts'
import { startWorld, type World } from './world.ts'

interface Result {
  readonly procedure: string
  readonly method: string
  readonly figures: Figures
  /** The one-minute load average. Results are only comparable if it is about the same for all methods. */
  readonly load: number
}

interface Row {
  readonly procedure: string
  readonly figure: Figure
  readonly peer: string
  readonly peerValue: number
  readonly quorate: string
  readonly quorateValue: number
  /** Below 1 if Quorate is faster. */
  readonly ratio: number
  /** The ratio of each round, in ascending order. */
  readonly ratios: readonly number[]
  readonly goal?: string
  /** The ratio to the peer when the same work is done with no Quorate code. */
  readonly limit?: number
}

const say = (line: string): void => void process.stderr.write(`${line}\n`)

/** In scenarios other than `plain`, only these procedures are measured, and only against the two bash variants. */
const everywhere: ReadonlySet<string> = new Set(['move', 'upgrade', 'restore'])

const { names, places, rounds, json, profile, postgres, only } = readArguments()
const [rows, results]: [Row[], Result[]] = [[], []]
for (const setting of places) await compareIn(setting)
if (json) console.log(JSON.stringify({ rounds, rows, results }, undefined, 2))
else printTable()

async function compareIn(setting: Setting): Promise<void> {
  const isPlain = setting === settings.plain
  // Only the upgrade needs a 3.5 cluster, and filling a large one takes minutes.
  const here = names
    .filter((name) => isPlain || everywhere.has(name))
    .toSorted((a, b) => Number(a === 'upgrade') - Number(b === 'upgrade'))
  if (here.length === 0) return
  const runbooks = [statusCheckRunbook(1), statusCheckRunbook(LOOKS), scaleRunbook]
  const world = await startWorld({ setting, runbooks, profile, postgres, say })
  try {
    const ansible = here.some((name) => name === 'restart' || name === 'look')
      ? await prepareAnsible(world, say).catch((error: unknown) =>
          say(`Skipping Ansible: ${messageOf(error)}`),
        )
      : undefined
    const data = createData(world.lab, setting.times, say)
    // Open Quorate's connections before the first measurement, as is done for bash and Ansible.
    await data.reset(here[0] === 'upgrade' ? '3.5' : '3.6')
    await world.quorate('etcd-inspect', {})
    const wanted = only ?? (isPlain ? undefined : ['bash', alike, 'Quorate'])
    for (const name of here) {
      const { title, methods, comparisons } = procedures[name]({
        world,
        data,
        say,
        ...(ansible && { ansible }),
      })
      const procedure = {
        title: [title, setting.title].filter(Boolean).join(', '),
        methods: Object.fromEntries(
          Object.entries(methods).filter(([method]) => wanted?.includes(method) ?? true),
        ),
        comparisons,
      }
      results.push(...(await measure(procedure, world)))
      rows.push(...rowsOf(procedure), ...(setting.times > 1 ? growthOf(title, procedure.title) : []))
    }
  } finally {
    await world.close()
  }
}

function readArguments() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      rounds: { type: 'string', default: '3' },
      on: { type: 'string', default: Object.keys(settings).join() },
      only: { type: 'string', multiple: true },
      json: { type: 'boolean', default: false },
      profile: { type: 'boolean', default: false },
      postgres: { type: 'boolean', default: false },
    },
  })
  const known = Object.keys(procedures).filter((name): name is keyof typeof procedures => name in procedures)
  const rounds = Number(values.rounds)
  const on = values.on.split(',')
  const isKnown = positionals.every((name) => name in procedures) && on.every((name) => name in settings)
  if (!isKnown || !Number.isInteger(rounds) || rounds < 1) {
    say(
      `Usage: npm run bench -- [${known.join(' | ')}] [--on ${Object.keys(settings).join()}] [--only METHOD]… [--rounds N] [--postgres] [--profile] [--json]`,
    )
    process.exit(2)
  }
  const names = positionals.length === 0 ? known : known.filter((name) => positionals.includes(name))
  const places = Object.entries(settings).flatMap(([name, setting]) => (on.includes(name) ? [setting] : []))
  return { ...values, names, places, rounds, only: values.only }
}

/** Measures every method in each round, so that load spikes affect all of them alike. */
async function measure({ title, methods }: Procedure, world: World): Promise<readonly Result[]> {
  const measured: Result[] = []
  for (let round = 1; round <= rounds; round++)
    for (const [method, run] of Object.entries(methods)) {
      const figures = await (method === 'Quorate' ? withMemory(world.workerPid, run) : run())
      await world.sayProfile()
      const load = loadavg()[0] ?? NaN
      measured.push({ procedure: title, method, figures, load })
      const texts = Object.entries(figures).map(([figure, value]) => `${figure} ${withUnit(figure, value)}`)
      say(`round ${round} of ${rounds}, ${title}, ${method}: ${texts.join(', ')} (load ${load.toFixed(1)})`)
    }
  return measured
}

function valuesIn(procedure: string, method: string, figure: Figure): readonly number[] {
  return results
    .filter((result) => result.procedure === procedure && result.method === method)
    .map(({ figures }) => figures[figure] ?? NaN)
}

/** Compares the worker's memory use with the `plain` scenario, if that was also measured. */
function growthOf(plain: string, procedure: string): readonly Row[] {
  const figure = 'memory of the worker'
  const [peerValue, quorateValue] = [
    median(valuesIn(plain, 'Quorate', figure)),
    median(valuesIn(procedure, 'Quorate', figure)),
  ]
  const ratio = quorateValue / peerValue
  if (Number.isNaN(ratio)) return []
  const peer = 'Quorate with 309 MB'
  return [
    {
      procedure,
      figure,
      peer,
      peerValue,
      quorate: 'Quorate',
      quorateValue,
      ratio,
      ratios: [ratio],
      goal: '1.25',
    },
  ]
}

/** Returns the medians across all rounds, omitting comparisons with skipped peers. */
function rowsOf({ title, comparisons }: Procedure): readonly Row[] {
  const valuesOf = (method: string, figure: Figure) => valuesIn(title, method, figure)
  return comparisons
    .map(({ figure, peer, quorate = 'Quorate', goal, limit }) => {
      const [ofPeer, ofQuorate] = [valuesOf(peer, figure), valuesOf(quorate, figure)]
      const [peerValue, quorateValue] = [median(ofPeer), median(ofQuorate)]
      const ratio = quorateValue / peerValue
      return {
        procedure: title,
        figure,
        peer,
        peerValue,
        quorate,
        quorateValue,
        ratio,
        ratios: ofQuorate.map((value, round) => value / (ofPeer[round] ?? NaN)).toSorted((a, b) => a - b),
        ...(goal && { goal }),
        ...(limit &&
          valuesOf(limit, figure).length > 0 && { limit: median(valuesOf(limit, figure)) / peerValue }),
      }
    })
    .filter(({ ratio }) => !Number.isNaN(ratio))
}

function printTable(): void {
  console.log(
    `${cpus()[0]?.model ?? 'unknown'}, ${cpus().length} cores, Node ${process.version}, medians of ${rounds} rounds\n`,
  )
  console.log(
    '| procedure | metric | baseline | Quorate | ratio | per-round range | goal | without Quorate |\n| --- | --- | --- | --- | --- | --- | --- | --- |',
  )
  for (const row of rows) {
    const cells = [
      row.procedure,
      row.figure,
      `${row.peer}: ${withUnit(row.figure, row.peerValue)}`,
      `${row.quorate}: ${withUnit(row.figure, row.quorateValue)}`,
      row.ratio.toFixed(2),
      `${row.ratios[0]?.toFixed(2)} – ${row.ratios.at(-1)?.toFixed(2)}`,
      row.goal ?? '',
      row.limit?.toFixed(2) ?? '',
    ]
    console.log(`| ${cells.join(' | ')} |`)
  }
}

function withUnit(figure: string, value: number): string {
  if (figure === 'memory of the worker') return `${value.toFixed(0)} MB`
  return value < 1000 ? `${value.toFixed(value < 100 ? 1 : 0)} ms` : `${(value / 1000).toFixed(2)} s`
}
