import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { workersMachine } from '../../../../dsl/inventory/workers-machine.ts'
import { elapsed } from '../../../../dsl/util/duration.ts'
import { type BackupProblem, type BackupVerdict, verdictWords } from '../../../../views/backup-verdict.ts'
import type { Holdings } from '../continuous/holdings.ts'
import { clocksDiffer } from '../snapshots/clock.ts'
import type { BackupManifest } from '../snapshots/manifest.ts'
import { type Backup, knownDefect } from '../snapshots/store.ts'
import { byPreference, newestUsable } from '../snapshots/view.ts'
import { judgeDestinations } from './destination-states.ts'
import { type Circumstances, latestAfter } from './latest-point.ts'
import { lacksOf, needsBesides } from './needs.ts'
import { backupProblem, takeBackupAdvice } from './problem.ts'

/** Judges whether a cluster could be recovered if every member lost its data. */
export function judgeBackups(holdings: Holdings, circumstances: Circumstances): BackupVerdict {
  const { cluster, now, obstacles = [] } = circumstances
  const preferred = byPreference(holdings)
  const source = newestUsable(holdings)
  const point = source && latestAfter(source.manifest, holdings, circumstances)
  const { destinations, problems: ofDestinations } = judgeDestinations(holdings, circumstances, source, point)
  const problems = [
    ...judgeDamage(holdings, preferred, source, cluster),
    ...(source ? judgeSource(source, holdings, circumstances) : []),
    ...(point && point.unmatched > Math.max(1, point.revision)
      ? [unmatchedChanges(cluster, point.unmatched)]
      : []),
    ...ofDestinations,
    ...(source || holdings.silent.length > 0 ? [] : [noBackupOf(cluster)]),
    ...obstacles.map((message) => backupProblem('recovery-obstructed', message)),
    ...(now.ownMs === undefined
      ? []
      : [
          backupProblem('backup-clock-differs', clocksDiffer(cluster, { ms: now.ms, ownMs: now.ownMs }), {
            isDecisive: false,
          }),
        ]),
  ].toSorted((a, b) => Number(b.isDecisive) - Number(a.isDecisive))
  const reason = problems.find(({ isDecisive }) => isDecisive)
  const answer = !source && holdings.silent.length === 0 ? 'no' : source && !reason ? 'yes' : 'doubt'
  const until = point?.untilMs ? new Date(point.untilMs).toISOString() : ''
  const lossMs = point?.untilMs ? Math.max(0, now.ms - point.untilMs) : null
  const loss =
    point &&
    `The backups reach revision ${point.revision}${lossMs === null ? '' : `, and a recovery would lose the writes since ${until} (${elapsed(lossMs)})`}.`
  return {
    answer,
    summary: [`${verdictWords[answer]}.`, reason?.message, loss].filter(Boolean).join(' '),
    at: new Date(now.ms).toISOString(),
    restorable:
      source && point
        ? {
            host: source.host,
            path: source.path,
            takenAt: source.manifest.takenAt,
            revision: point.revision,
            until,
          }
        : null,
    lossMs,
    problems,
    needs: needsBesides(source?.manifest, cluster),
    destinations,
  }
}

const noBackupOf = (cluster: Cluster) =>
  backupProblem('backup-none', `${cluster.name} has no usable backup. ${takeBackupAdvice(cluster)}`)

const unmatchedChanges = (cluster: Cluster, revision: number) =>
  backupProblem(
    'backup-gap',
    `The stored changes reach revision ${revision}, but their times do not fit the newest snapshot: a clock was wrong, or the cluster lost writes. To restore them, pass that revision to etcd-restore-to-time. ${takeBackupAdvice(cluster)}`,
    { needsBackup: true },
  )

const mostNamed = 10

/** A damaged copy is decisive if it is of a newer backup than the one that is left. */
function judgeDamage(
  { lineage, checks = [], illegible = [] }: Holdings,
  preferred: readonly Backup[],
  source: Backup | undefined,
  cluster: Cluster,
): readonly BackupProblem[] {
  const advice = takeBackupAdvice(cluster)
  const skipped = new Set(preferred.slice(0, source ? preferred.indexOf(source) : Infinity))
  const damaged = preferred
    .filter((one) => knownDefect(one) !== '' && lineage.ownershipOf(one.manifest) !== 'other')
    .slice(0, mostNamed)
    .map((one) => {
      const isCopy = one.manifest.file === source?.manifest.file
      const needsBackup = isCopy || skipped.has(one)
      const [what, next] = needsBackup
        ? ['The newest backup', advice]
        : ['An older backup', 'Replace that file with an intact copy, or delete it and its manifest.']
      const facts = { destination: one.host, isDecisive: needsBackup && !isCopy, needsBackup }
      return backupProblem('backup-damaged', `${what} is damaged: ${knownDefect(one)}. ${next}`, facts)
    })
  const reached = source?.manifest.revision ?? -1
  const unreadable = illegible.slice(-mostNamed).map(({ host, path, revision }) => {
    const facts = { destination: host, isDecisive: revision > reached, needsBackup: revision > reached }
    const next =
      revision > reached ? advice : 'Replace it with an intact copy, or delete it and its snapshot.'
    return backupProblem('backup-damaged', `The manifest ${path} on ${host} is damaged. ${next}`, facts)
  })
  const missing = checks
    .map(({ record }) => record)
    .filter(({ at }) => at > (source?.manifest.takenAt ?? ''))
    .filter(({ held }) => held && lineage.ownershipOf(held) === 'own' && isAhead(held, source, lineage))
    .slice(0, 1)
    .map(({ why }) => backupProblem('backup-missing', `${why} ${advice}`, { needsBackup: true }))
  return [...damaged, ...unreadable, ...missing]
}

type Held = Pick<BackupManifest, 'clusterId' | 'revision' | 'takenAt'>

/** True if a snapshot of the cluster's own history had writes that the source lacks. */
export function isAhead(held: Held, source: Backup | undefined, lineage: Holdings['lineage']): boolean {
  if (!source) return true
  const [ours, theirs] = [source.manifest, held].map((one) => lineage.eraOf(one)?.fromMs ?? -1)
  return ours === theirs ? held.revision > source.manifest.revision : (theirs ?? 0) > (ours ?? 0)
}

function judgeSource(
  source: Backup,
  holdings: Holdings,
  circumstances: Circumstances,
): readonly BackupProblem[] {
  const { cluster, undecryptable } = circumstances
  const { manifest } = source
  const ownership = holdings.lineage.ownershipOf(manifest)
  const failed = holdings.checks?.find(
    ({ record }) => record.result === 'failed' && record.file === manifest.file,
  )
  const unconfirmed = `The newest usable backup ${ownership === 'abandoned' ? 'has writes that a restore has undone' : `is not known to be from this cluster (its cluster ID is ${manifest.clusterId})`}. ${takeBackupAdvice(cluster)}`
  return [
    ...(ownership === 'own' ? [] : [backupProblem('backup-unconfirmed', unconfirmed)]),
    ...(failed
      ? [
          backupProblem(
            'backup-drill-failed',
            `The newest backup failed a drill: ${failed.record.why} ${takeBackupAdvice(cluster)}`,
            { needsBackup: true },
          ),
        ]
      : []),
    ...lacksOf(manifest, cluster, undecryptable),
    ...judgeCopies(source, holdings, circumstances),
  ]
}

/** The newest snapshot must have verified copies that no single machine takes with it. */
function judgeCopies(
  { host, manifest }: Backup,
  { backups, silent }: Holdings,
  { cluster, hosts }: Circumstances,
): BackupProblem[] {
  const copies = backups.filter((one) => one.manifest.sha256 === manifest.sha256 && knownDefect(one) === '')
  const machineOf = (name: string): string => {
    const host = hosts[name]
    return name === workersMachine || !host || host.ssh.without === 'local'
      ? workersMachine
      : `${host.address} ${host.ssh.port}`
  }
  const survives = (some: readonly Backup[]) =>
    some.some(({ host }) => isNoHost(host) && host !== workersMachine) ||
    new Set(some.map(({ host }) => machineOf(host))).size > 1
  if (survives(copies.filter(({ isModified }) => !isModified))) return []
  const modified = copies.find(({ isModified }) => isModified)
  if (modified) {
    const message = `${modified.path} on ${modified.host} was modified after it was verified. Run \`quorate backups ${cluster.name} --verify\`.`
    return [backupProblem('backup-unverified', message, { destination: modified.host })]
  }
  const named = (cluster.backup?.places ?? []).filter((one) => one.host !== undefined && !one.readOnly)
  // Without a destination, a backup goes to two machines if there are two. One that is off may still have its copy.
  const needsBackup =
    named.length === 0 &&
    silent.length === 0 &&
    machineOf(cluster.managed?.workHost ?? host) !== workersMachine
  const next =
    needsBackup || named.length > 1 || silent.length > 0
      ? takeBackupAdvice(cluster)
      : 'Add a bucket or another host under backup.places in the inventory.'
  return [
    backupProblem(
      'backup-single-copy',
      silent.length > 0
        ? `The only copy of the newest backup that can be reached is on ${host}. ${next}`
        : `The only intact copy of the newest backup is on ${host}, and would be lost with it. ${next}`,
      { destination: host, needsBackup },
    ),
  ]
}
