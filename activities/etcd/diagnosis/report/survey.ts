import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { type Backups, findBackups } from '../../backup/snapshots/store.ts'
import { backupLocations, backupWarnings } from '../../backup/snapshots/destinations.ts'
import { inspection } from '../../quorum/status/inspection.ts'
import { setAsideByRestore } from '../observe/moves.ts'
import { certificate, hostSeen, move, way } from '../observe/observation.ts'
import { databaseSeen } from '../observe/databases.ts'
import { askingEachHostOnce, observe, type Parts } from '../observe/observe.ts'
import { observeRecent, readEarlierSamples } from '../observe/read-recent.ts'
import { noSamples, samples } from '../observe/recent-samples.ts'
import { describedAs } from '../locate/described-as.ts'
import { diagnose } from '../rules/diagnose.ts'
import { planRemedies } from '../../../engine/action/check-remedies.ts'
import { overview, overviewOf } from './overview.ts'
import { sshLine } from './ssh-line.ts'
import { hostLines, memberTableLines, networkLines, clusterSummary } from './tables.ts'
import { ActionError, attempt } from '../../../common/failure.ts'
import { withinTime } from '../../../common/within-time.ts'
import { clusterHistory, noHistory } from '../../backup/history/copy.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { withHistory } from '../observe/history.ts'
import { adviceFields, adviceOf } from '../../../engine/action/advice.ts'
import { withExportedTimeline } from '../../backup/snapshots/exported.ts'
import { assessBackups } from '../../backup/verdict/assess.ts'
import { judgeBackups } from '../../backup/verdict/verdict.ts'
import { withLineage } from '../../backup/snapshots/repository.ts'
import { startClock } from '../../backup/snapshots/clock.ts'
import { backupVerdict } from '../../../../views/backup-verdict.ts'
import { clusterOfMembers } from '../rules/recovery.ts'
import { recoveryObstacles } from '../rules/backups.ts'
import { unencryptedBuckets } from '../../backup/snapshots/unencrypted.ts'

const text = z.string()

/** The output of `etcd.survey`. */
export const surveyed = z.strictObject({
  summary: text.describe('One-line summary of the cluster'),
  warnings: z.array(text).describe('Risks found in the inventory, such as backups stored only on members'),
  overview: overview.describe('The first lines of the diagnosis, for people'),
  ...adviceFields,
  backupVerdict: backupVerdict.describe('Whether the cluster could be recovered from its backups'),
  workHost: z.string().describe('The work host of a managed cluster; "" for other clusters'),
  history: clusterHistory.describe('The place of each copy of the data in the history of the cluster'),
  samples: samples.describe(
    'Counters and sizes from this and earlier inspections, for the next one to compare',
  ),
  moves: z.array(move).describe('Moves that were interrupted'),
  setAside: z
    .array(z.strictObject({ host: text.describe('The host'), path: text.describe('The directory') }))
    .describe('Data that an interrupted restore moved aside but did not replace'),
  unknown: z.array(text).describe('Checks that could not be completed, with reasons'),
  memberLines: z.array(text).describe('Member table, as lines of text'),
  hostLines: z.array(text).describe('Host table, as lines of text'),
  networkLines: z
    .array(text)
    .describe('Connections to peer ports: one line if all are open, otherwise a table'),
  hosts: z.array(hostSeen).describe('Every host in the cluster, members first'),
  ways: z
    .array(way)
    .describe("Connectivity from each reachable host to every member's peer port, including its own"),
  databases: z.array(databaseSeen).describe('The database of each reachable member'),
  certificates: z
    .array(certificate)
    .describe("The worker's own certificates for the cluster, on the worker's machine"),
  etcd: inspection.describe(
    'The result of etcd.inspect, except that members with a NOSPACE alarm count as healthy',
  ),
})

export const survey = defineAction({
  name: 'etcd.survey',
  title: 'inspect all members and hosts',
  doc: "Examines a cluster and returns findings with remedies. Checks every member as etcd.inspect does, and checks every host over SSH: service, data, disk, clock, certificates, installed version, peer port connectivity, and anything that would prevent the next start. Reads etcd's log to determine why a member exited, and finds leftovers from interrupted runs. Compares the served data with the members' logs, the backups and the last inspection to find lost writes. Reports recent elections, restarts, failed writes, slow disks and database growth. Works even if members or hosts are down or quorum is lost, and reports any checks that could not be completed. Changes nothing.",
  effect: 'read',
  needs: ['api'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to inspect'),
    hash: z
      .boolean()
      .default(true)
      .describe('Also compare the keys of all members; this reads the entire keyspace on each member'),
    plan: z
      .boolean()
      .default(false)
      .describe('Recommend a runbook only if its plan is accepted for this cluster'),
    inventory: z
      .boolean()
      .default(false)
      .describe('Also compare each host with the inventory, as quorate inventory check does'),
  }),
  output: surveyed,
  example: { cluster: 'demo' },
  timeoutMs: 15 * 60_000,
  run: async ({ cluster: name, hash, plan, inventory: setup }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const { assessed, ...seen } = await observeWithHistory(
      { cluster, context: askingEachHostOnce(context) },
      { hash, setup },
    )
    const found = diagnose(seen, (host, script) => sshLine(context.inventory, host, script))
    const findings = plan ? await planRemedies(found, name, context) : found
    const closed = seen.running.flatMap((each) => each.closed || [])
    const verdict = judgeBackups(assessed.holdings, {
      ...assessed.circumstances,
      obstacles: recoveryObstacles(findings),
    })
    return {
      ...adviceOf(
        cluster.managed?.loadBalanced
          ? { ...seen, verdict: `${name} has quorum, but only one member can be checked.` }
          : seen,
        findings,
      ),
      summary: clusterSummary(seen),
      overview: overviewOf(seen, findings, verdict),
      backupVerdict: verdict,
      workHost: cluster.managed?.workHost ?? '',
      warnings: backupWarnings(cluster),
      findings: [...findings],
      history: seen.history ?? noHistory,
      samples: seen.samples,
      moves: [...seen.moves],
      setAside: seen.quorum.lost === 'no' ? [] : setAsideByRestore(seen.hosts),
      unknown: [
        ...seen.unknown,
        ...seen.etcd.members.flatMap(({ reason, why }) =>
          reason === 'member-behind-balancer' ? `${why}.` : [],
        ),
      ],
      memberLines: memberTableLines(seen),
      hostLines: hostLines(seen),
      networkLines: networkLines(seen),
      hosts: z.array(z.object(hostSeen.shape)).parse(seen.hosts),
      ways: [...seen.ways],
      databases: z.array(z.object(databaseSeen.shape)).parse(seen.databases),
      certificates: [...seen.certificates],
      etcd: { ...seen.etcd, problems: [...seen.etcd.problems, ...closed] },
    }
  },
})

/** A backup destination that hangs must not hold up a diagnosis. */
const listingMs = 30_000

export async function observeWithHistory(scope: ClusterScope, parts: Omit<Parts, 'details'>) {
  const { context, cluster } = scope
  const list = (signal: AbortSignal) =>
    findBackups({ ...context, signal }, cluster.name, backupLocations(cluster, context))
  const late = () => new ActionError(`The backups were not listed within ${listingMs / 1000} s.`)
  const observing = observe(context, cluster, { ...parts, details: true })
  const reading = readEarlierSamples(scope)
  const [seen, earlier, recent, clock, listed] = await Promise.all([
    observing,
    reading,
    observing.then(async (now) =>
      observeRecent(describedAs(scope, now.outdated?.cluster), now, await reading),
    ),
    startClock(context, cluster),
    attempt(() => withinTime({ ms: listingMs, signal: context.signal }, list, late)),
  ])
  const found: Backups =
    'value' in listed
      ? await withExportedTimeline(scope, listed.value)
      : {
          backups: [],
          timelines: [],
          silent: backupLocations(cluster, context).map(({ host }) => host),
          unknown: [],
        }
  // Unreachable hosts have findings of their own.
  const silent = found.silent.filter(
    (name) => !seen.hosts.some(({ host, reachable }) => host === name && !reachable),
  )
  const unread = 'why' in listed ? [listed.why] : silent.length > 0 ? found.unknown : []
  const repository = withLineage(scope, found, seen.etcd.clusterId || clusterOfMembers(seen.hosts))
  const assessed = await assessBackups(scope, repository, {
    now: clock.now(),
    isServing: seen.etcd.quorumLives === 'yes',
  })
  const unknown = [
    ...seen.unknown,
    ...recent.unknown,
    ...unread,
    ...assessed.holdings.unknown.slice(found.unknown.length),
  ]
  const backupProblems = assessed.verdict.problems
  return {
    ...(await withHistory(
      scope,
      { ...seen, recent, backupProblems, unknown, unencrypted: unencryptedBuckets(cluster, found) },
      found,
      parts.hash,
    )),
    assessed,
    // If the earlier samples could not be read, the next inspection must look past this one.
    samples: earlier ? recent.samples : noSamples,
  }
}
