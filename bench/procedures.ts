// Compares Quorate with bash, Ansible and Temporal alone on the same hosts: `npm run bench`. Needs Linux and root. A round
// takes about ten minutes on two cores.
import { cpus, loadavg } from 'node:os'
import process from 'node:process'
import { parseArgs } from 'node:util'
import { messageOf } from '../dsl/util/text.ts'
import { prepareAnsible } from './ansible.ts'
import { LOOKS, type Procedure, procedures } from './comparisons.ts'
import { createData } from './data.ts'
import { median } from './events.ts'
import { lookRunbook } from './look.ts'
import type { Figure, Figures } from './measure.ts'
import { scaleRunbook } from './scale.ts'
import { startWorld } from './world.ts'

interface Result {
  readonly procedure: string
  readonly method: string
  readonly figures: Figures
  /** The load of the machine during the last minute. Compare figures only if it is about the same for all methods. */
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
  /** The ratio to the peer of the same work without any code of Quorate. */
  readonly limit?: number
}

const say = (line: string): void => void process.stderr.write(`${line}\n`)

const { names, rounds, json, profile, postgres } = readArguments()
const world = await startWorld({
  runbooks: [lookRunbook(1), lookRunbook(LOOKS), scaleRunbook],
  profile,
  postgres,
  say,
})
try {
  const ansible = await prepareAnsible(world, say).catch((error: unknown) => {
    say(`Ansible is left out: ${messageOf(error)}`)
    return undefined
  })
  const data = createData(world.lab, say)
  // The connections of Quorate are open before the first measurement, as those of bash and Ansible are.
  await data.reset('3.6')
  await world.quorate('etcd-inspect', {})
  const chosen = names.map((name) => procedures[name]({ world, data, ...(ansible && { ansible }) }))
  const results = await measure(chosen)
  const rows = chosen.flatMap((procedure) => rowsOf(procedure, results))
  if (json) console.log(JSON.stringify({ rounds, rows, results }, undefined, 2))
  else printTable(rows)
} finally {
  await world.close()
}

function readArguments() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      rounds: { type: 'string', default: '3' },
      json: { type: 'boolean', default: false },
      profile: { type: 'boolean', default: false },
      postgres: { type: 'boolean', default: false },
    },
  })
  const known = Object.keys(procedures).filter((name): name is keyof typeof procedures => name in procedures)
  const rounds = Number(values.rounds)
  if (!positionals.every((name) => name in procedures) || !Number.isInteger(rounds) || rounds < 1) {
    say(`Usage: npm run bench -- [${known.join(' | ')}] [--rounds N] [--postgres] [--profile] [--json]`)
    process.exit(2)
  }
  const names = positionals.length === 0 ? known : known.filter((name) => positionals.includes(name))
  return { ...values, names, rounds }
}

/** Measures all methods one after another in each round, so that a busy moment affects all of them. */
async function measure(chosen: readonly Procedure[]): Promise<readonly Result[]> {
  const results: Result[] = []
  for (const { title, methods } of chosen)
    for (let round = 1; round <= rounds; round++)
      for (const [method, run] of Object.entries(methods)) {
        const figures = await run()
        const load = loadavg()[0] ?? NaN
        results.push({ procedure: title, method, figures, load })
        const texts = Object.entries(figures).map(([figure, value]) => `${figure} ${withUnit(figure, value)}`)
        say(`round ${round} of ${rounds}, ${title}, ${method}: ${texts.join(', ')} (load ${load.toFixed(1)})`)
      }
  return results
}

/** Returns the medians of all rounds. Comparisons with a peer that was left out are missing. */
function rowsOf({ title, comparisons }: Procedure, results: readonly Result[]): readonly Row[] {
  const valuesOf = (method: string, figure: Figure): readonly number[] =>
    results
      .filter((result) => result.procedure === title && result.method === method)
      .map(({ figures }) => figures[figure] ?? NaN)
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
        ...(limit && { limit: median(valuesOf(limit, figure)) / peerValue }),
      }
    })
    .filter(({ ratio }) => !Number.isNaN(ratio))
}

function printTable(rows: readonly Row[]): void {
  console.log(
    `${cpus()[0]?.model ?? 'unknown'}, ${cpus().length} cores, Node ${process.version}, medians of ${rounds} rounds\n`,
  )
  console.log(
    '| procedure | figure | instead | Quorate | ratio | in single rounds | goal | without Quorate |\n| --- | --- | --- | --- | --- | --- | --- | --- |',
  )
  for (const {
    procedure,
    figure,
    peer,
    peerValue,
    quorate,
    quorateValue,
    ratio,
    ratios,
    goal,
    limit,
  } of rows) {
    const cells = [
      procedure,
      figure,
      `${peer}: ${withUnit(figure, peerValue)}`,
      `${quorate}: ${withUnit(figure, quorateValue)}`,
      ratio.toFixed(2),
      `${ratios[0]?.toFixed(2)} – ${ratios.at(-1)?.toFixed(2)}`,
      goal ?? '',
      limit?.toFixed(2) ?? '',
    ]
    console.log(`| ${cells.join(' | ')} |`)
  }
}

function withUnit(figure: string, value: number): string {
  if (figure === 'memory of the worker') return `${value.toFixed(0)} MB`
  return value < 1000 ? `${value.toFixed(value < 100 ? 1 : 0)} ms` : `${(value / 1000).toFixed(2)} s`
}
