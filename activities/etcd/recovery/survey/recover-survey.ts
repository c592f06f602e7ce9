import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { describeBackups, forOutput, newestUsable } from '../../backup/snapshots/view.ts'
import { findLatestPoint } from '../../backup/continuous/point.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { compareCopies } from './compare-copies.ts'
import { askingEachHostOnce, observe } from '../../diagnosis/observe/observe.ts'
import { hostViewOf } from './host-view.ts'
import { readRepository, type Repository } from '../../backup/snapshots/repository.ts'
import { withOpenedCensuses } from '../../backup/snapshots/sealed-census.ts'
import { clusterOfMembers } from '../../diagnosis/rules/recovery.ts'
import { dependsOnChanges, reportRecovery } from './recovery-report.ts'
import { completeSurvey, survey } from './survey-view.ts'
import type { Backup } from '../../backup/snapshots/store.ts'
import { lineageIn } from '../../backup/history/expected.ts'
import { withHistory } from '../../diagnosis/observe/history.ts'
import { historyToRecover } from './lost-history.ts'
import { lostCopies } from '../../backup/history/copy.ts'
import { ActionError, attempt } from '../../../common/failure.ts'
import { withinTime } from '../../../common/within-time.ts'
import { assessBackups } from '../../backup/verdict/assess.ts'

const mostBytes = 16 * 2 ** 20

export const recoverSurvey = defineAction({
  name: 'recover.survey',
  title: 'assess damage',
  doc: 'Assesses a cluster that has lost quorum: the state, data and log of each host, and all backups. Compares two recovery methods: forming a new cluster from the most up-to-date data directory, and restoring the latest valid backup. Reports what each method would lose and recommends one. Changes nothing.',
  effect: 'read',
  needs: ['api', 'host'],
  recovery: 'survey',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    verify: z.int().min(0).default(1).describe('Number of recent backups to verify by reading them in full'),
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
  }),
  output: survey,
  // Runbook tests can omit these outputs.
  complete: completeSurvey,
  example: { cluster: 'demo' },
  timeoutMs: 30 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async ({ cluster: name, verify, compare, defer }, given) => {
    const cluster = clusterNamed(given.inventory, name)
    const context = askingEachHostOnce(given)
    const observing = observe(context, cluster, {
      hash: false,
      details: false,
      ...(defer === 'all' && { mostBytes }),
    })
    const clusterId = observing.then((seen) => clusterOfMembers(seen.hosts))
    const [observed, listed] = await Promise.all([
      observing,
      readRepository(context, cluster, clusterId).then((found) => withOpenedCensuses(cluster, found)),
    ])
    const isServing = observed.quorum.lost === 'no' && !observed.etcd.split
    let seen = await withHistory({ context, cluster }, observed, listed, verify > 0 && !isServing)
    // Members with different histories can follow one leader. Only their hashes tell them apart.
    if (isServing && (verify > 0 || lostCopies(seen.history).length > 0)) {
      const hashed = await observe(context, cluster, { hash: true, details: false })
      seen = await withHistory({ context, cluster }, hashed, listed, true)
    }
    const lost = historyToRecover(seen)
    const found = lost ? preferring(listed, lost) : listed
    const hosts = seen.hosts.map(hostViewOf)
    const [{ found: checked, backups, newest, unknown, unreadHosts }, compared] = await Promise.all([
      describeBackups(context, found, verify, defer === 'nothing' ? {} : { mostBytes }),
      compare ? compareCopies({ context, cluster }, hosts) : { differ: '', unknown: [] },
    ])
    const find = (read: 'all' | 'end', signal = context.signal) =>
      findLatestPoint({ ...context, signal }, cluster, found, newest, { read })
    // Asking members that are down for the time would delay the recovery, and its choice does not depend on a clock.
    const known = { isServing, now: { ms: Date.now() } }
    const [named, { verdict }] = await Promise.all([
      find('end'),
      assessBackups({ context, cluster }, checked, known),
    ])
    const limits = { ms: defer === 'nothing' ? 60_000 : 3000, signal: context.signal }
    const late = () => new ActionError(`The continuous backup was not verified within ${limits.ms / 1000} s.`)
    const read =
      named && verify > 0 && (lost || dependsOnChanges(hosts, named))
        ? await attempt(() => withinTime(limits, (signal) => find('all', signal), late))
        : { value: named }
    const point = 'value' in read ? read.value : named
    const { eras } = found.lineage
    return reportRecovery(seen, {
      timeline: (found.isConfirmed && eras[0]?.id) || '',
      lineage: eras.map((era) => era.clusterId),
      backups: forOutput(backups, newest),
      backupVerdict: verdict,
      savedOwner: newestUsable(checked)?.manifest.owner ?? '',
      unreadHosts,
      newestBackup: newest,
      // A restore looks again for later changes if there are none, and would find the backups of the wrong history.
      ...(point && (!lost || point.changesPath !== '') && { point }),
      claimedRevision: named?.changesPath ? named.revision : 0,
      differ: compared.differ,
      unknown: [
        ...unknown,
        ...verdict.problems.flatMap(({ code, destination, message }) =>
          code === 'backup-missing' || (code === 'backup-gap' && !destination) ? message : [],
        ),
        ...compared.unknown,
        ...('why' in read ? [read.why] : []),
      ],
    })
  },
})

/** Makes the history that was lost the cluster's own, and lists its backups first. */
function preferring(found: Repository, lost: { clusterId: string; backups: readonly string[] }): Repository {
  const rankOf = ({ path }: Backup) => Number(!lost.backups.includes(path))
  const backups = found.backups.toSorted((a, b) => rankOf(a) - rankOf(b))
  return { ...found, backups, lineage: lineageIn(found, lost.clusterId) }
}
