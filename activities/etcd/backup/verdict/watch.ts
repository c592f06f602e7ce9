import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import type { BackupProblem, BackupVerdict } from '../../../../views/backup-verdict.ts'
import { ActionError, attempt } from '../../../common/failure.ts'
import { withinTime } from '../../../common/within-time.ts'
import type { ContinuousPorts } from '../../../engine/action/background.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { type BackupWatcher, backUpContinuously } from '../continuous/continuous.ts'
import { type Holdings, listHoldings } from '../continuous/holdings.ts'
import { checkedCopy, recordDefect } from '../snapshots/checks.ts'
import { backupLocations } from '../snapshots/destinations.ts'
import { filesAt, pathIn } from '../snapshots/files.ts'
import { readRepository } from '../snapshots/repository.ts'
import { newestUsable } from '../snapshots/view.ts'
import { askIfServing, assessBackups, createBackupContext } from './assess.ts'
import { checkableSegments, checkableSnapshots, Rereader } from './reread.ts'
import { isAhead } from './verdict.ts'
import { whyNoRoomForChanges } from '../take/room.ts'

/** Keeps a cluster's backups whole, and runs its continuous backup if it has one. */
export const keepBackups = (name: string, ports: ContinuousPorts, everyMs = 90_000): Promise<void> =>
  backUpContinuously(name, ports, new BackupWatch(ports, everyMs))

/** The problems that the worker notifies operators of. A lag has its own notification, and the others are permanent. */
const notified = new Set<BackupProblem['code']>([
  'backup-damaged',
  'backup-missing',
  'backup-gap',
  'backup-destination-behind',
  'backup-destination-unreadable',
  'backup-clock-differs',
])

const takenBackup = z.object({
  copies: z.array(z.string()),
  clusterId: z.string(),
  revision: z.int(),
  takenAt: z.string(),
})

type TakenBackup = z.output<typeof takenBackup>

const [listingMs, longestPauseMs, wholeListingEveryMs] = [120_000, 6 * 3_600_000, 3_600_000]

/** A worker starts at most four looks a second, so that hundreds of clusters do not slow its runs. */
const turnMs = 250
let nextTurnMs = 0

class BackupWatch implements BackupWatcher {
  readonly everyMs: number
  readonly #ports: ContinuousPorts
  readonly #rereader = new Rereader()
  #newest: TakenBackup | undefined
  #suspected = new Set<string>()
  #asked = { times: 0, nextMs: 0 }
  /** The older segments, which are listed only now and then. */
  #older = { atMs: -Infinity, chains: [] as Holdings['chains'] }

  constructor(ports: ContinuousPorts, everyMs: number) {
    this.#ports = ports
    this.everyMs = everyMs
  }

  /** Returns false if it must look again soon: a problem counts only once two looks have seen it, because files move. */
  async look(...[inventory, cluster, signal]: Parameters<BackupWatcher['look']>): Promise<boolean> {
    nextTurnMs = Math.max(nextTurnMs + turnMs, performance.now())
    await sleep(nextTurnMs - performance.now(), undefined, { signal })
    const scope = { cluster, context: await createBackupContext(this.#ports.environment, inventory, signal) }
    const { holdings, verdict } = await this.#assess(scope)
    this.#ports.onVerdict(verdict)
    const problems = verdict.problems.filter(({ code, needsBackup }) => needsBackup || notified.has(code))
    const isConfirmed = problems.every((one) => this.#suspected.has(keyOf(one)))
    this.#suspected = new Set(problems.map(keyOf))
    if (!isConfirmed) return false
    // A run may be taking a backup or restoring one, and reports its own problems.
    if (await this.#ports.isLocked()) return true
    this.#tell(cluster.name, verdict)
    await this.#fix(scope, problems)
    if (await this.#recordVanished(scope, holdings)) return false
    await forgetOldChecks(scope, holdings)
    return !(await this.#reread(scope, holdings))
  }

  async whyNoRoom(...[inventory, cluster, place, bytes, signal]: Parameters<BackupWatcher['whyNoRoom']>) {
    const context = await createBackupContext(this.#ports.environment, inventory, signal)
    return whyNoRoomForChanges({ cluster, context }, place, bytes)
  }

  #assess({ cluster, context }: ClusterScope) {
    const late = () => new ActionError(`The backups were not listed within ${listingMs / 1000} s.`)
    const assess = async (signal: AbortSignal) => {
      const scope = { cluster, context: { ...context, signal } }
      return assessBackups(scope, await readRepository(scope.context, cluster))
    }
    return withinTime({ ms: listingMs, signal: context.signal }, assess, late)
  }

  #tell(cluster: string, { problems, destinations }: BackupVerdict): void {
    // A member's host that is down is an outage, not a problem of the backups.
    const isOutage = ({ code, destination }: BackupProblem) =>
      code === 'backup-destination-unreadable' && !destinations.some(({ name }) => name === destination)
    const open = problems.filter((one) => notified.has(one.code) && !isOutage(one))
    for (const problem of open) this.#ports.raise(keyOf(problem), `${cluster}: ${problem.message}`)
    for (const key of this.#ports.openProblems())
      if (key.startsWith('backup-') && !open.some((one) => keyOf(one) === key))
        this.#ports.resolve(
          key,
          `The backups of ${cluster} no longer have the problem ${key.replace(/\/$/, '')}.`,
        )
  }

  /** Starts a backup, less and less often if that does not help. A cluster that does not serve needs its lock free. */
  async #fix(scope: ClusterScope, problems: readonly BackupProblem[]): Promise<void> {
    const due = problems.find(({ needsBackup }) => needsBackup)
    if (!due) this.#asked = { times: 0, nextMs: 0 }
    // If a new backup has only one copy too, there is no second machine.
    const isFutile =
      this.#asked.times > 0 &&
      problems.every(({ code, needsBackup }) => !needsBackup || code === 'backup-single-copy')
    if (!due || isFutile || performance.now() < this.#asked.nextMs || !(await askIfServing(scope))) return
    if (!(await this.#ports.takeSnapshot(`the backups are not whole (${due.code})`))) return
    const { times } = this.#asked
    this.#asked = {
      times: times + 1,
      nextMs: performance.now() + Math.min(this.everyMs * 2 ** times, longestPauseMs),
    }
  }

  /** A backup that has vanished with all its manifests leaves no trace in a listing, so its absence is recorded. */
  async #recordVanished({ cluster, context }: ClusterScope, holdings: Holdings): Promise<boolean> {
    const { backups, lineage, silent, checks = [], illegible = [] } = holdings
    const source = newestUsable(holdings)
    const expected = [this.#newest, await readLastBackup({ cluster, context })]
    const listed = new Set([
      ...backups.map(({ host, path }) => `${host}:${path}`),
      ...illegible.map(({ host, path }) => `${host}:${path.replace(/\.json$/, '')}`),
      ...checks.filter(({ record }) => record.result === 'missing').map(checkedCopy),
    ])
    // It is kept until its loss is recorded, which can fail.
    if (source && !(this.#newest && isAhead(this.#newest, source, lineage)))
      this.#newest = { ...source.manifest, copies: [`${source.host}:${source.path}`] }
    for (const { copies, clusterId, revision, takenAt } of expected.filter((one) => one !== undefined)) {
      const held = { clusterId, revision, takenAt }
      if (lineage.ownershipOf(held) !== 'own' || !isAhead(held, source, lineage)) continue
      const [copy = ''] = copies
      const file = copy.replace(/.*[:/]/, '')
      const place = backupLocations(cluster, context).find(
        (one) => `${one.host}:${pathIn(one.directory, file)}` === copy,
      )
      if (!place || silent.includes(place.host) || copies.some((one) => listed.has(one))) continue
      const why = `The backup of ${takenAt}, at revision ${revision}, has vanished from ${copies.join(' and ')}.`
      if (
        (await recordDefect(context, place, {
          cluster: cluster.name,
          file,
          result: 'missing',
          why,
          held,
        })) === 'recorded'
      )
        return true
    }
    return false
  }

  async #reread(scope: ClusterScope, holdings: Holdings): Promise<boolean> {
    const { cluster, context } = scope
    if (performance.now() - this.#older.atMs > wholeListingEveryMs) {
      const all = holdings.backups.map(({ manifest }) => manifest)
      this.#older = {
        atMs: performance.now(),
        chains: (await listHoldings(context, cluster, holdings, all)).chains,
      }
    }
    const archives = this.#older.chains.map((one) => ({
      ...one,
      damaged: [],
      pieces: one.pieces.filter(({ isArchive }) => isArchive),
    }))
    const segments = checkableSegments(scope, { ...holdings, chains: [...archives, ...holdings.chains] })
    return this.#rereader.run([...checkableSnapshots(scope, holdings), ...segments], 90_000)
  }
}

const keyOf = ({ code, destination }: BackupProblem): string => `${code}/${destination}`

/** Returns the last backup that the audit log knows of. */
async function readLastBackup({
  cluster,
  context: { runs },
}: ClusterScope): Promise<TakenBackup | undefined> {
  const read = async () => {
    for (const key of (await runs?.latest(cluster.name, 'etcd-backup')) ?? [])
      for (const { action, output } of (await runs?.actionsOf(key)) ?? [])
        if (action === 'etcd.backup') return takenBackup.safeParse(output).data
    return undefined
  }
  // An outage of the audit log has its own alert.
  return read().catch(() => undefined)
}

/** Longer than changes can be kept. */
const checksKeptMs = 45 * 86_400_000

/** Removes the old records that are not about an existing snapshot. */
async function forgetOldChecks(
  { cluster, context }: ClusterScope,
  { backups, checks = [] }: Holdings,
): Promise<void> {
  const files = new Set(backups.map(({ manifest }) => manifest.file))
  const isReadOnly = (name: string) =>
    cluster.backup?.places.some(({ host, readOnly }) => readOnly && host === name)
  for (const { host, directory, name, record } of checks)
    if (!files.has(record.file) && Date.now() - Date.parse(record.at) > checksKeptMs && !isReadOnly(host))
      await attempt(() => filesAt(context, cluster.name, host).remove(directory, [name]))
}
