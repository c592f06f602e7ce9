import type { Availability } from '../../views/availability.ts'
import { type Recovery, type RecoverySource, ledUntil, acceptsWrites } from '../../views/recovery.ts'
import { defined, recordOf } from '../../dsl/util/json.ts'
import type { AuditEvent } from '../record/event.ts'
import { type DecidedRecovery, decidedRecovery } from '../../views/recovery-decision.ts'
import { ReleasedSource } from './released-source.ts'
import { type LostSurvey, lostSurveyIn, hostsWithMembers, numberIn, surveyedMembers } from './survey.ts'
import { withEarlierEvidence } from './outage-start.ts'
import type { QuorumEvidence } from '../record/reader.ts'

type Fields = Readonly<Record<string, unknown>>

/**
 * Tracks a recovery through its events. A run is a recovery if one of its checks found that quorum was lost, or if it
 * stopped the cluster after a survey.
 */
export class RecoveryCollector {
  #first: { readonly survey: LostSurvey; readonly atMs: number } | undefined
  #isSurveyed = false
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
  #requested: string | undefined
  #decided: DecidedRecovery | undefined
  readonly #released = new ReleasedSource()
  #source: RecoverySource | undefined
  /** The number of attempts to install the data from `#source`, excluding attempts known to have had no effect. */
  #placed = 0

  add(event: AuditEvent, atMs: number): void {
    const { action = '', step = '' } = event
    if ('writableAt' in event.data) this.#writable(Date.parse(event.data.writableAt ?? ''))
    if (action === 'survivor.force' || action === 'etcd.restore')
      this.#placed += attemptCounts[event.name] ?? 0
    if (event.name === 'recovery.decided') this.#decided = decidedRecovery.safeParse(event.data.decision).data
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
    const probedMs = availability?.writes.firstMs ?? 0
    const latestMs = Math.min(this.#writableMs, probedMs > this.#downMs ? probedMs : Infinity)
    const { source, loss } = this.#decided ?? {}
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
      source: this.#placed > 0 ? this.#source : undefined,
      ...(this.#started && source?.kind === 'start' && loss && 'why' in loss && { whyStartLoses: loss.why }),
      now,
    }
    return withEarlierEvidence(own, survey, earlier)
  }

  /** Returns the latest evidence that the cluster had quorum. */
  #lastWritable(survey: LostSurvey, beforeMs: number): Omit<Recovery['stopped'], 'latestMs'> {
    if (this.#stopMs !== undefined) return { earliestMs: this.#stopMs }
    const { source } = this.#decided ?? {}
    const point: Fields = source?.kind === 'backup' ? source : (this.#released.point ?? {})
    const isOwn = point['clusterId'] === survey.clusterId
    const all = [
      { earliestMs: lastBackupMs(survey, this.#released.backups, beforeMs) ?? NaN },
      { earliestMs: isOwn ? Date.parse(String(point['wholeUntil'])) : NaN, by: 'changes' },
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
    if ((action === 'survivor.force' || action === 'etcd.restore') && !undo)
      this.#source = this.#decided
        ? sourceOf(this.#decided)
        : this.#released.installedBy(action, input, this.#isWrongData)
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
      if (!this.#isSurveyed) this.#first = { survey, atMs: this.#first?.atMs ?? atMs }
      this.#isSurveyed = true
      if (!this.#started) this.#downMs = atMs
    }
    if (action === 'etcd.quorum.check' && this.#first === undefined) this.#checked(output, atMs)
    if (action === 'etcd.probe.write' || acceptsWrites(output)) this.#writable(atMs)
    if (action === 'kubernetes.inspect' && this.#started && output['apiServersReady'] === true)
      this.#apiReadyMs ??= atMs
    this.#released.done(action, input, output, survey)
    if (action === 'backup.point') {
      const { time, revision } = input
      this.#requested ??=
        (typeof time === 'string' && time) ||
        (numberIn(revision) ? `revision ${String(revision)}` : undefined)
    }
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
}

function sourceOf({ source, loss, leases, givenUp }: DecidedRecovery): RecoverySource | undefined {
  if (source.kind === 'start') return undefined
  const { kind, host, path, member, cluster, revision, takenAt, wholeUntil, completeUntil } = source
  const msOf = (time = '') => numberIn(Date.parse(time))
  return {
    kind: kind === 'backup' ? 'snapshot' : kind,
    place: member ? `${member} on ${host}` : `${host}:${path}`,
    ...defined({ cluster, revision, takenMs: msOf(takenAt), wholeUntilMs: msOf(wholeUntil) }),
    ...(kind !== 'backup' && defined({ ledUntilMs: msOf(completeUntil) })),
    ...(!source.isContinuous && { isApart: true }),
    ...(leases !== 'kept' && { leases }),
    ...(givenUp.length > 0 && { givenUp }),
    undone: false,
    lost: 'count' in loss ? loss.count : 0,
    whyMore: 'why' in loss ? loss.why : '',
  }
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
  { backups, clusterId, lastBackupAt }: LostSurvey,
  named: LostSurvey['backups'],
  beforeMs: number,
): number | undefined {
  const times = [...backups, ...named, { clusterId, takenAt: lastBackupAt }]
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
