import type { Availability } from '../../views/availability.ts'
import { type Recovery, type RecoverySource, ledUntil, acceptsWrites } from '../../views/recovery.ts'
import { defined, recordOf } from '../../dsl/util/json.ts'
import type { AuditEvent } from '../record/event.ts'
import {
  backupsShape,
  type LostSurvey,
  lostSurveyIn,
  hostsWithMembers,
  snapshotLoss,
  surveyedMembers,
  missingEntries,
} from './survey.ts'
import { withEarlierEvidence } from './outage-start.ts'
import type { QuorumEvidence } from '../record/reader.ts'

type Fields = Readonly<Record<string, unknown>>

/**
 * Tracks a recovery through its events. A run is a recovery if one of its checks found that quorum was lost, or if it
 * stopped the cluster after a survey.
 */
export class RecoveryCollector {
  #first: { readonly survey: LostSurvey; readonly atMs: number } | undefined
  #latest: LostSurvey | undefined
  /** The survey of a cluster that was still serving, with the revision of the run's backup. */
  #serving: Fields | undefined
  /** When the run started stopping all members. */
  #stopMs: number | undefined
  #isWrongData = false
  /** The latest time at which writes were known to be impossible. It stops advancing once etcd is started. */
  #downMs = 0
  #started = false
  #writableMs = Infinity
  #apiReadyMs: number | undefined
  /** The inputs of the actions that have started, keyed by step. */
  readonly #inputs = new Map<string, Fields>()
  #snapshot: Fields | undefined
  #point: Fields | undefined
  #requested: string | undefined
  /** The path of the snapshot that the run built for the restore point in `#point`. */
  #changed: unknown
  #survivor: { readonly source: RecoverySource; readonly copy: unknown } | undefined
  #source: RecoverySource | undefined
  #leases: RecoverySource['leases']
  /** The revision of the snapshot before its leases were replaced. */
  #unedited: number | undefined
  /** The number of attempts to install the data from `#source`, excluding attempts known to have had no effect. */
  #placed = 0

  add(event: AuditEvent, atMs: number): void {
    const { action = '', step = '' } = event
    if ('writableAt' in event.data) this.#writable(Date.parse(event.data.writableAt ?? ''))
    if (action === 'survivor.force' || action === 'etcd.restore')
      this.#placed += attemptCounts[event.name] ?? 0
    if (event.name === 'action.begun') {
      this.#inputs.set(step, recordOf(event.data.with))
      this.#begun(action, event.data.undo, atMs, recordOf(event.data.with))
    } else if (event.name === 'action.done' || event.name === 'action.found') {
      this.#done(action, this.#inputs.get(step) ?? {}, recordOf(event.data.output), atMs)
      this.#inputs.delete(step)
    }
  }

  /** `now` describes the cluster when it was last inspected. */
  recovery(
    now: string,
    availability: Availability | undefined,
    earlier: readonly QuorumEvidence[],
  ): Recovery | undefined {
    if (this.#first === undefined) return undefined
    const { survey, atMs } = this.#first
    const source = this.#isWrongData && this.#source ? { ...this.#source, ...replacedLoss } : this.#source
    const probedMs = availability?.writes.firstMs ?? 0
    const latestMs = Math.min(this.#writableMs, probedMs > this.#downMs ? probedMs : Infinity)
    const own: Recovery = {
      ...(this.#stopMs !== undefined && { planned: true }),
      ...(this.#isWrongData && { wrongData: true }),
      wrong: statesOf(survey),
      unproven: (survey.verdict ?? (survey.hosts.every((host) => host.reachable) ? 'yes' : '')) !== 'yes',
      requested: this.#stopMs === undefined ? undefined : this.#requested,
      stopped: { ...this.#lastWritable(survey, atMs), latestMs: atMs },
      leaderLost: leaderLostIn(survey),
      resumed: { earliestMs: this.#downMs, latestMs: latestMs === Infinity ? undefined : latestMs },
      meanwhile:
        probedMs > 0 && probedMs < this.#downMs
          ? 'writes'
          : isWatched(availability)
            ? 'noWrite'
            : 'notWatched',
      apiReadyMs: this.#apiReadyMs,
      source: this.#placed > 0 && source ? { ...source, ...defined({ leases: this.#leases }) } : undefined,
      now,
    }
    return withEarlierEvidence(own, survey, earlier)
  }

  /** Returns the latest evidence that the cluster had quorum. */
  #lastWritable(survey: LostSurvey, beforeMs: number): Omit<Recovery['stopped'], 'latestMs'> {
    if (this.#stopMs !== undefined) return { earliestMs: this.#stopMs }
    const isOwn = this.#point?.['clusterId'] === survey.clusterId
    const all = [
      { earliestMs: lastBackupMs(survey, backupsShape.parse(this.#snapshot?.['backups']), beforeMs) ?? NaN },
      { earliestMs: isOwn ? Date.parse(String(this.#point?.['wholeUntil'])) : NaN, by: 'changes' },
      { earliestMs: ledUntil(leaderLostIn(survey)?.atMs ?? NaN), by: 'log' },
    ] as const
    return (
      all
        .filter(({ earliestMs }) => earliestMs <= beforeMs)
        .toSorted((a, b) => b.earliestMs - a.earliestMs)[0] ?? {}
    )
  }

  #writable(atMs: number): void {
    if (this.#first !== undefined && atMs < this.#writableMs) this.#writableMs = atMs
  }

  #begun(action: string, undo: boolean, atMs: number, input: Fields): void {
    this.#isWrongData ||= action === 'service.stopServing'
    if (stopsCluster(action) && this.#first === undefined) this.#stopMs ??= atMs
    if (this.#first === undefined) return
    if (!this.#started && this.#writableMs === Infinity && action.startsWith('service.start')) {
      this.#started = true
      this.#downMs = atMs
    }
    // The data may have been installed even if the action's outcome was never recorded.
    if (action === 'survivor.force' && !undo) this.#source = this.#survivor?.source
    if (action === 'etcd.restore' && !undo)
      this.#source = this.#restored(this.#unedited ?? numberIn(input['revision']))
  }

  #done(action: string, input: Fields, output: Fields, atMs: number): void {
    if (action === 'recover.survey') this.#serving = output
    if (action === 'etcd.backup' && this.#serving)
      this.#serving = { ...this.#serving, knownRevision: output['revision'] }
    const survey = stopsCluster(action)
      ? lostSurveyIn('recover.survey', {
          ...this.#serving,
          lost: true,
          whyRevisionUnknown: writtenUntilStop,
        })
      : lostSurveyIn(action, output)
    if (survey !== undefined) {
      if (this.#latest === undefined) this.#first = { survey, atMs: this.#first?.atMs ?? atMs }
      this.#latest = survey
      if (!this.#started) this.#downMs = atMs
    }
    if (action === 'etcd.quorum.check' && this.#first === undefined) this.#checked(output, atMs)
    if (action === 'etcd.probe.write' || acceptsWrites(output)) this.#writable(atMs)
    if (action === 'kubernetes.inspect' && this.#started && output['apiServersReady'] === true)
      this.#apiReadyMs ??= atMs
    if (action === 'snapshot.distribute')
      this.#snapshot = { host: input['host'], path: input['path'], backups: output['backups'] }
    if (action === 'backup.point') {
      const { time, revision } = input
      this.#point = output
      this.#requested ??=
        (typeof time === 'string' && time) ||
        (numberIn(revision) ? `revision ${String(revision)}` : undefined)
    }
    if (action === 'recover.question' && recordOf(output['point'])['path'])
      this.#point = recordOf(output['point'])
    if (action === 'recover.question')
      this.#leases =
        output['replacesLeases'] === true
          ? 'replaced'
          : output['mayLoseWrites'] === false
            ? 'valid'
            : undefined
    if (action === 'leases.replace') this.#unedited = numberIn(input['revision'])
    if (action === 'changes.apply') this.#changed = output['path']
    if (action === 'survivor.try') this.#tried(String(input['host']), output)
    if (this.#source === undefined) return
    if (action === 'dir.deactivate') this.#source = { ...this.#source, undone: true }
    if (action === 'kubernetes.lost') this.#source = { ...this.#source, objects: objectsIn(output) }
  }

  /** A run can restore quorum without a survey, for example after all addresses have changed. */
  #checked(output: Fields, atMs: number): void {
    const survey = lostSurveyIn('recover.survey', { ...output, hosts: [] })
    if (survey === undefined) return
    this.#first = { survey, atMs }
    this.#downMs = atMs
  }

  #tried(host: string, { revision, path }: Fields): void {
    if (this.#first === undefined || this.#latest === undefined) return
    // Use the first survey, because later ones find the member stopped.
    const { member, leaderLostAt = '' } = this.#first.survey.hosts.find((one) => one.host === host) ?? {}
    const ledUntilMs = numberIn(ledUntil(Date.parse(leaderLostAt)))
    const place = `${member ?? 'a member'} on ${host}`
    const loss = missingEntries(this.#latest, host, numberIn(revision))
    const source = {
      kind: 'survivor',
      place,
      revision: numberIn(revision),
      ledUntilMs,
      undone: false,
      ...loss,
    } as const
    this.#survivor = { source, copy: path }
  }

  /**
   * Returns the source of a restored snapshot. If the snapshot is a copy of a survivor's data, the source is the
   * survivor.
   */
  #restored(revision: number | undefined): RecoverySource | undefined {
    if (this.#latest === undefined) return undefined
    const { host = '?', path = '?', backups } = this.#snapshot ?? {}
    if (this.#survivor !== undefined && this.#survivor.copy === path) return this.#survivor.source
    // The survey does not list snapshots that are stored elsewhere, such as on the worker's machine.
    const backup = [...this.#latest.backups, ...backupsShape.parse(backups)].find(
      (one) => one.host === host && one.path === path,
    )
    const point = path === this.#changed || path === this.#point?.['path'] ? this.#point : undefined
    const { host: from = host, path: file = path, takenAt = backup?.takenAt, wholeUntil } = point ?? {}
    const reached = numberIn(point?.['revision']) ?? revision
    return {
      kind: 'snapshot',
      place: `${String(from)}:${String(file)}`,
      revision: reached,
      takenMs: numberIn(Date.parse(String(takenAt))),
      ...(Boolean(wholeUntil) && { wholeUntilMs: numberIn(Date.parse(String(wholeUntil))) }),
      undone: false,
      ...snapshotLoss(this.#latest, reached, backup),
    }
  }
}

const replacedLoss = {
  lost: 0,
  whyMore:
    'Writes that only the replaced data had remain in the data directories that were moved aside. Each cluster that was serving was also backed up.',
}

const writtenUntilStop = 'Clients may have written data between the last backup and the shutdown.'

/** Checks whether the probe ran throughout. A gap of under 2 s is too short for an election and a write. */
const isWatched = (measured: Availability | undefined): boolean =>
  measured !== undefined && measured.stopped === undefined && measured.notMeasuredMs < 2000

const attemptCounts: Readonly<Partial<Record<AuditEvent['name'], number>>> = {
  'action.begun': 1,
  'action.failed': -1,
  'action.refused': -1,
}

const numberIn = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isFinite(value) ? value : undefined

function statesOf(survey: LostSurvey): Recovery['wrong'] {
  const members = surveyedMembers(survey)
  return [...new Set(members.map(({ why }) => why))].map((state) => ({
    members: members.filter(({ why }) => why === state).map(({ name }) => name),
    state,
  }))
}

/**
 * Returns the time of the last backup before `beforeMs`. Backups are only taken from healthy members, so the cluster
 * had quorum at that time. `named` adds backups that the survey does not list.
 */
function lastBackupMs(
  { backups, clusterId }: LostSurvey,
  named: LostSurvey['backups'],
  beforeMs: number,
): number | undefined {
  const times = [...backups, ...named]
    .filter((one) => one.clusterId === clusterId)
    .map(({ takenAt }) => Date.parse(takenAt))
  return numberIn(Math.max(...times.filter((ms) => ms <= beforeMs)))
}

function leaderLostIn(survey: LostSurvey): Recovery['leaderLost'] {
  return hostsWithMembers(survey)
    .map(({ member, leaderLostAt }) => ({ member, atMs: Date.parse(leaderLostAt) }))
    .filter(({ atMs }) => !Number.isNaN(atMs))
    .toSorted((a, b) => b.atMs - a.atMs)[0]
}

function objectsIn({ objects, more, revived, moreRevived, why }: Fields): RecoverySource['objects'] {
  const count = (some: unknown, others: unknown) =>
    (Array.isArray(some) ? some.length : 0) + (numberIn(others) ?? 0)
  const unseen = revived === undefined ? 'Deleted objects were not compared.' : ''
  return {
    lost: count(objects, more),
    revived: count(revived, moreRevived),
    why: [typeof why === 'string' ? why : '', unseen].filter(Boolean).join(' '),
  }
}

const stopsCluster = (action: string): boolean =>
  action === 'service.stopTogether' || action === 'service.stopServing'
