import { z } from 'zod'
import { membersIn } from '../../../../dsl/inventory/member-status.ts'
import { asJson } from '../../../common/as-json.ts'
import { withBlanks } from '../../../common/blank.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { defineAction } from '../../../engine/action/action.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { lostCopies } from '../../backup/history/copy.ts'
import { readRepository, withLineage } from '../../backup/snapshots/repository.ts'
import { withOpenedCensuses } from '../../backup/snapshots/sealed-census.ts'
import { newestUsable } from '../../backup/snapshots/view.ts'
import { assessBackups } from '../../backup/verdict/assess.ts'
import { withHistory } from '../../diagnosis/observe/history.ts'
import { setAsideByRestore } from '../../diagnosis/observe/moves.ts'
import { askingEachHostOnce, observe } from '../../diagnosis/observe/observe.ts'
import { clusterOfMembers, hostsThat, mostCommon } from '../../diagnosis/rules/recovery.ts'
import { dependentControlPlane, inspectControlPlane } from './control-plane.ts'
import { diagnoseOutage } from './diagnosis.ts'
import { findAuth } from './find-auth.ts'
import { findCopies } from './find-copies.ts'
import { hostViewOf } from './host-view.ts'
import { identifyCluster } from './standing.ts'
import { survey } from './survey-view.ts'
import { findUnfinished } from './unfinished.ts'

const largeBytes = 16 * 2 ** 20

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  verify: z
    .int()
    .min(0)
    .default(1)
    .describe('Number of backups of each history to verify by reading them in full'),
  defer: z
    .enum(['nothing', 'backups', 'all'])
    .default('nothing')
    .describe(
      'Which files of over 16 MiB are left for a later survey. "all" includes the databases of stopped members',
    ),
  compare: z
    .boolean()
    .default(false)
    .describe('Compare the data of stopped members; this reads each database a second time'),
  host: z.string().default('').describe('The host of a copy that an operator has named'),
  path: z.string().default('').describe('The path of that copy, if it is a snapshot'),
  directory: z.string().default('').describe('Its path, if it is a data directory that was moved aside'),
})

export const recoverSurvey = defineAction({
  name: 'recover.survey',
  title: 'find the copies of the data',
  doc: "Gathers the evidence for a recovery: the state of each host, every readable copy of the cluster's data, which copies have the writes of which others, and the Kubernetes control plane. Changes nothing.",
  effect: 'read',
  needs: ['api', 'host'],
  recovery: 'survey',
  names: { host: 'location' },
  subject: ['cluster'],
  input,
  output: survey,
  complete: (given) =>
    asJson(survey.parse(withBlanks(survey, { verdict: given['lost'] ? 'yes' : 'no', ...given }))),
  example: { cluster: 'demo' },
  timeoutMs: 30 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async (asked, given) => {
    const scope = {
      cluster: clusterNamed(given.inventory, asked.cluster),
      context: askingEachHostOnce(given),
    }
    const [evidence, plane] = await Promise.all([surveyEtcd(scope, asked), inspectControlPlane(scope)])
    const controlPlane = await dependentControlPlane(scope, plane, evidence)
    return { ...evidence, controlPlane, isWorkerTemporary: given.isWorkerTemporary === true }
  },
})

async function observeAll(scope: ClusterScope, { verify, defer }: z.output<typeof input>) {
  const { context, cluster } = scope
  const observing = observe(context, cluster, {
    hash: false,
    details: false,
    ...(defer === 'all' && { mostBytes: largeBytes }),
  })
  const clusterId = observing.then((seen) => clusterOfMembers(seen.hosts))
  const [observed, listed] = await Promise.all([
    observing,
    readRepository(context, cluster, clusterId).then((found) => withOpenedCensuses(cluster, found)),
  ])
  const isServing = observed.quorum.lost === 'no' && !observed.etcd.split
  const seen = await withHistory(scope, observed, listed, verify > 0 && !isServing)
  if (!isServing || (verify === 0 && lostCopies(seen.history).length === 0))
    return { seen, listed, isServing }
  // Members with different histories can follow one leader. Only their hashes tell them apart.
  const hashed = await observe(context, cluster, { hash: true, details: false })
  return { seen: await withHistory(scope, hashed, listed, true), listed, isServing }
}

async function surveyEtcd(scope: ClusterScope, asked: z.output<typeof input>) {
  const { verify, defer, compare, host, path, directory } = asked
  const { seen, listed, isServing } = await observeAll(scope, asked)
  const ofData = identifyCluster(seen, listed)
  const found = withLineage(scope, listed, ofData)
  const { eras, isGuess } = found.lineage
  const clusterId = ofData || (isGuess ? '' : (eras[0]?.clusterId ?? ''))
  const finding = findCopies(
    scope,
    { seen, found, clusterId },
    {
      named: { host, path, directory },
      verify,
      mostBytes: defer === 'nothing' ? Infinity : largeBytes,
      readsAside: !isServing || directory !== '' || lostCopies(seen.history).length > 0,
      comparesMembers: compare,
    },
  )
  const [{ copies, named, checked, rejected, claimedRevision, stranded, ...failed }, auth] =
    await Promise.all([finding, findAuth(scope, { seen, found, clusterId })])
  // Asking members that are down for the time would delay the recovery, and its choice does not depend on a clock.
  const { verdict } = await assessBackups(scope, checked, { isServing, now: { ms: Date.now() } })
  const newest = newestUsable(checked)?.manifest
  const own = found.backups.filter(({ manifest }) => manifest.clusterId === clusterId)
  const isUnverified = copies.some(
    (one) => one.kind === 'backup' && one.evidence === 'claimed' && !one.isOfStop && one !== named,
  )
  const diagnosis = diagnoseOutage(seen)
  return {
    lost: seen.quorum.recoverable,
    verdict: seen.quorum.lost,
    why: seen.quorum.why,
    diagnosis,
    voters: seen.quorum.voters,
    members: [...(membersIn(seen.etcd) ?? [])],
    hosts: seen.hosts.map(hostViewOf),
    unreachable: seen.hosts.filter(({ reachable }) => !reachable).map((one) => one.host),
    startable: hostsThat(seen, 'startable').map((one) => one.host),
    setAside: seen.quorum.lost === 'no' ? [] : setAsideByRestore(seen.hosts),
    unfinished: diagnosis.code === 'quorum-restore-unfinished' ? findUnfinished(seen, found) : undefined,
    owner: mostCommon(seen.hosts.map(({ owner }) => owner)) || (newest?.owner ?? ''),
    clusterId,
    timeline: (found.isConfirmed && eras[0]?.id) || '',
    lineage: eras.map((era) => era.clusterId),
    copies,
    named,
    stranded,
    hasLostWrites: seen.etcd.split || lostCopies(seen.history).length > 0,
    partial: isUnverified || seen.hosts.some(({ isDeferred }) => isDeferred),
    lastBackupAt: own
      .map(({ manifest }) => manifest.takenAt)
      .toSorted()
      .at(-1),
    savedRevision: own
      .filter(({ manifest }) => found.lineage.ownershipOf(manifest) === 'own')
      .map(({ manifest }) => manifest.revision)
      .toSorted((a, b) => b - a)[0],
    leased: newest?.leased,
    auth,
    claimedRevision,
    rejected,
    unlisted: [...checked.silent],
    backupVerdict: verdict,
    historyUnknown: [...new Set([...(seen.historyUnknown ?? []), ...failed.historyUnknown])],
    unknown: [
      ...checked.unknown,
      ...verdict.problems.flatMap(({ code, destination, message }) =>
        code === 'backup-missing' || (code === 'backup-gap' && !destination) ? message : [],
      ),
      ...failed.unknown,
    ],
  }
}
