import { appendFileSync } from 'node:fs'
import { expect, test } from '@jest/globals'
import { messageOf } from '../../../dsl/util/text.ts'
import { startWriter } from '../../../lab/writer.ts'
import { describeEnd } from '../../../workflows/interpreter/run-end.ts'
import { isInShare, seed } from '../../support/breadth.ts'
import { untilSound } from '../../support/membership.ts'
import { moreWrites } from '../../support/recovery.ts'
import { type Inputs, verified } from '../../support/world.ts'
import { describeOnHosts } from '../world.ts'
import { runDirectly } from './direct-run.ts'
import { type Change, createOutages, type Cut } from './outages.ts'
import { type PowerSite, type SiteOptions, startSite } from './site.ts'
import {
  changesBetween,
  describeServices,
  findDamage,
  readState,
  unexplained,
  watchMembers,
} from './witness.ts'

export interface Procedure {
  readonly name: string
  readonly runbook: string
  readonly site: SiteOptions
  readonly inputs: (site: PowerSite) => Inputs
  /** Hosts that lose their power before the run. They stay off, unless the run is rolled back. */
  readonly dead?: readonly string[]
  /** The change after which all hosts lose their power. */
  readonly blackout: RegExp
}

export function testSeries(procedure: Procedure): void {
  describeOnHosts(`the ${procedure.name}`, () => {
    test(
      'survives a power cut at every change',
      async () => expect(await runSeries(procedure)).toEqual([]),
      7_200_000,
    )
  })
}

/** The most runs that may reach none of the pending cuts. */
const MAX_MISSES = 6

/**
 * Records a clean run, then repeats it on new hosts with a power cut at each change, and once with all hosts cut.
 * Returns a line for each cut that failed. docs/development/tests.md describes the variables.
 */
async function runSeries(procedure: Procedure): Promise<readonly string[]> {
  const clean = await play(procedure, [])
  expect(clean).toMatchObject({ harm: undefined, ending: 'done' })
  const cuts = cutsOf(procedure, clean.changes)
  const failed: string[] = []
  let pending = cuts.filter((_, index) => isSelected(index + 1))
  let misses = 0
  for (let run = 1; pending.length > 0; run++) {
    const beganMs = Date.now()
    // Short cuts come first, because a rollback ends a run before it reaches further cuts.
    const next = pending.some(({ isLong }) => !isLong) ? pending.filter(({ isLong }) => !isLong) : pending
    const { made, harm, ending, state, failures } = await play(procedure, next)
    // Some changes depend on timing. For example, the source of a backup depends on which member is the leader.
    if (made.length === 0 && harm === undefined && ++misses < MAX_MISSES) continue
    const differing =
      harm === undefined ? unexplained(state, ending === 'done' ? clean.state : undefined) : []
    const why =
      made.length === 0 ? (harm ?? 'The run did not make this change.') : (harm ?? differing.join('; '))
    const verdict = why === '' ? `passed, ${ending}` : `FAILED, ${ending}: ${why} [${failures.join(' | ')}]`
    const seconds = Math.round((Date.now() - beganMs) / 1000)
    const judged = made.length === 0 ? next.map((cut) => ({ cut, decisions: [] })) : made
    for (const { cut, decisions } of judged) {
      const number = `${cuts.indexOf(cut) + 1}/${cuts.length} (seed ${seed}, run ${run}, ${seconds} s)`
      const line = `${procedure.name} ${number} ${[describeCut(cut), ...decisions].join(', ')}: ${verdict}`
      if (why !== '') failed.push(line)
      log(line.replaceAll(/\s+/g, ' '))
    }
    pending = pending.filter((cut) => !judged.some((one) => one.cut === cut))
  }
  return failed
}

function log(line: string): void {
  const file = process.env['QUORATE_CUTS_LOG']
  if (file !== undefined) appendFileSync(file, `${line}\n`)
}

/** A third of the cuts are long. Six consecutive seeds give each change every kind of cut. */
function cutsOf({ blackout }: Procedure, changes: readonly Change[]): readonly Cut[] {
  const each = distinct(changes).map((change, index): Cut => {
    const kind = (index + seed) % 6
    const during = (((seed * 7919 + index * 104_729) % 89) + 10) / 100
    return { change, hosts: 'one', isLong: kind >= 4, ...(kind % 2 === 1 && change.ms > 0 && { during }) }
  })
  const change = changes.find(({ name }) => blackout.test(name))
  if (change === undefined) throw new Error(`No change matches ${blackout}.`)
  return [...each, { change, hosts: 'all', isLong: false }]
}

/**
 * Sorts changes by name, because concurrent ones end in any order. If a step sends the same command to several hosts,
 * the seed chooses one of them.
 */
function distinct(changes: readonly Change[]): readonly Change[] {
  const sorted = changes.toSorted((one, other) => (one.name < other.name ? -1 : 1))
  const kindOf = ({ name, host }: Change) => name.replace(` on ${host})`, ')')
  return [...new Set(sorted.map(kindOf))].flatMap((kind, index) => {
    const same = sorted.filter((change) => kindOf(change) === kind)
    return same[(seed + index) % same.length] ?? []
  })
}

function describeCut({ change, hosts, during, isLong }: Cut): string {
  const when = during === undefined ? 'after' : `at ${Math.round(during * 100)}% of`
  return `${isLong ? 'long' : 'short'} cut of ${hosts === 'all' ? 'all hosts' : change.host} ${when} ${change.name}`
}

function isSelected(number: number): boolean {
  const ranges = process.env['QUORATE_CUTS']?.split(/\s+/).map((range) => range.split('-').map(Number))
  return ranges?.some(([from = 0, to = from]) => from <= number && number <= to) ?? isInShare(number)
}

/** Runs a procedure on new hosts while a client writes, with the first of the cuts that it reaches. */
async function play(procedure: Procedure, cuts: readonly Cut[]) {
  const site = await startSite({ tls: false, ...procedure.site })
  const { lab, endpoints } = site
  const { dead = [] } = procedure
  const living = lab.hosts.map(({ name }) => name).filter((name) => !dead.includes(name))
  const writer = startWriter({ endpoints, workers: 1, pauseMs: 100 })
  const members = watchMembers(site)
  const outages = createOutages(lab, living, cuts, Number(process.env['QUORATE_CUTS_PER_RUN'] ?? 1))
  const { changes, made, failures } = outages
  let ending = 'unfinished'
  try {
    await prepare(site, dead, writer)
    const before = await readState(site, living)
    const run = () => runDirectly(site.environment, procedure.runbook, procedure.inputs(site), outages.hooks)
    let end = await run()
    // While it only prepares, a runbook may fail without a question. The operator then starts it again.
    for (let seen = 0; end.kind === 'failed' && made.length > seen; end = await run()) {
      seen = made.length
      made.at(-1)?.decisions.push(`new run after ${end.failure.step}`)
      await outages.restore()
      if (dead.length === 0) await untilSound(site, 3)
    }
    ending = end.kind
    await outages.restore()
    if (end.kind !== 'done' && end.kind !== 'rolledBack') throw new Error(describeEnd(end))
    const left = cuts.length === 0 ? await readState(site, living) : undefined
    // The run's results must survive another power cut.
    await Promise.all(living.map((host) => lab.kill(host)))
    await Promise.all([...living, ...(end.kind === 'done' ? [] : dead)].map((host) => lab.boot(host)))
    await untilSound(site, 3).catch(async (error: unknown) => {
      throw new Error(`${messageOf(error)} ${await describeServices(site, living)}`)
    })
    await moreWrites(writer, 1)
    await writer.stop()
    const { lost } = await verified(site, writer)
    const found = { lost, twice: await members.stop(), damaged: await findDamage(site, living) }
    expect(found).toEqual({ lost: [], twice: [], damaged: [] })
    const after = await readState(site, living)
    if (left) expect(changesBetween(left, after)).toEqual({})
    return { changes, made, failures, ending, state: changesBetween(before, after), harm: undefined }
  } catch (error) {
    return { changes, made, failures, ending, state: {}, harm: messageOf(error) }
  } finally {
    await Promise.allSettled([outages.restore(), writer.stop(), members.stop()])
    await site.close()
  }
}

/** Makes h1 the leader, so that every run takes the same steps, and cuts the power of the dead hosts. */
async function prepare(site: PowerSite, dead: readonly string[], writer: ReturnType<typeof startWriter>) {
  const { lab } = site
  const { listed, leaders } = await untilSound(site, 3)
  const first = listed.find(({ name }) => name === 'etcd-1')?.id ?? ''
  const leader = lab.members[listed.find(({ id }) => id === leaders[0])?.name ?? ''] ?? ''
  expect(await lab.etcdctl(leader, 'move-leader', first)).toMatchObject({ code: 0 })
  await moreWrites(writer, 2)
  await Promise.all(dead.map((host) => lab.kill(host)))
}
