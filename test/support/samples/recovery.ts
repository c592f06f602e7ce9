import { asJson } from '../../../activities/common/as-json.ts'
import { withBlanks } from '../../../activities/common/blank.ts'
import { ActionError, RefusedError } from '../../../activities/common/failure.ts'
import { noHistory } from '../../../activities/etcd/backup/history/copy.ts'
import { Lineage, type TimelineRecord } from '../../../activities/etcd/backup/snapshots/timeline.ts'
import type { Observation } from '../../../activities/etcd/diagnosis/observe/observation.ts'
import { hostsThat } from '../../../activities/etcd/diagnosis/rules/recovery.ts'
import { approvalFor } from '../../../activities/etcd/recovery/decision/approval.ts'
import { decideRecovery } from '../../../activities/etcd/recovery/decision/decide.ts'
import { type RecoveryRequest, recoveryRequest } from '../../../activities/etcd/recovery/decision/decision.ts'
import { restoreInputsOf } from '../../../activities/etcd/recovery/decision/restore-inputs.ts'
import { recoveryResultOf } from '../../../activities/etcd/recovery/decision/result.ts'
import { evidence, revise, type Revised } from '../../../activities/etcd/recovery/decision/revise.ts'
import { compareCopies } from '../../../activities/etcd/recovery/survey/compare-copies.ts'
import {
  type BackupCopy,
  backupCopy,
  type Copy,
  placeOf,
  type SurvivorCopy,
  survivorCopy,
} from '../../../activities/etcd/recovery/survey/copy.ts'
import { diagnoseOutage } from '../../../activities/etcd/recovery/survey/diagnosis.ts'
import { findDataInPlace } from '../../../activities/etcd/recovery/survey/find-data.ts'
import { hostViewOf } from '../../../activities/etcd/recovery/survey/host-view.ts'
import { identifyCluster, standingAmong } from '../../../activities/etcd/recovery/survey/standing.ts'
import { type RecoverySurvey, survey } from '../../../activities/etcd/recovery/survey/survey-view.ts'
import { shortForm } from '../../../views/run/consequences.ts'

/** Samples for the recovery of the cluster "demo", whose ID is c1. */

const own = { standing: 'candidate', evidence: 'read', clusterId: 'c1' }

export const survivorOn = (host: string, revision: number | undefined, more: Partial<SurvivorCopy> = {}) =>
  survivorCopy.parse({
    ...{ ...own, kind: 'survivor', host, path: '/d', memberId: 'a1', revision },
    ...{ log: { term: 2, index: 150, commit: 150 }, ...more },
  })

export const backupAt = (revision: number, more: Partial<BackupCopy> = {}) =>
  backupCopy.parse({
    ...own,
    kind: 'backup',
    host: 'h9',
    path: '/b1',
    revision,
    takenAt: '2026-01-01T00:00:00Z',
    ...more,
  })

/** Marks copies as belonging to one history. Their own verdicts take precedence. */
export const related = (...copies: readonly Copy[]): Copy[] =>
  copies.map((one) => {
    const others = copies.filter((other) => other !== one).map((other) => [placeOf(other), 'related'])
    return { ...one, versus: { ...Object.fromEntries(others), ...one.versus } }
  })

export const hostOf = (n: number, more: object = {}) => ({
  ...{
    host: `h${n}`,
    member: `etcd-${n}`,
    reachable: true,
    data: 'there',
    service: 'stopped',
    lastEnd: 'stopped',
  },
  ...more,
})

/** Fills in a survey. By default, the only member is on h1 and the cluster needs a restore. */
export function outage(given: object = {}): RecoverySurvey {
  const usual = {
    lost: true,
    verdict: 'yes',
    why: 'No member has a leader.',
    clusterId: 'c1',
    lineage: ['c1'],
  }
  const all = { ...usual, diagnosis: { method: 'restore' }, voters: 1, hosts: [hostOf(1)], ...given }
  return survey.parse(withBlanks(survey, asJson(all)))
}

export const repositoryOf = (records: readonly TimelineRecord[] = [], clusterId = 'c1') => ({
  ...{ backups: [], unknown: [], silent: [], isConfirmed: true },
  timelines: records.map((timeline) => ({ host: 'h1', directory: '/', timeline })),
  lineage: new Lineage(records, clusterId),
})

const unreadable = new Proxy({}, { get: () => () => Promise.reject(new ActionError('No answer.')) })

/** Surveys an observation as recover.survey does, but cannot read anything more from the hosts. */
export async function surveyOf(
  seen: Observation,
  backups: readonly BackupCopy[] = [],
): Promise<RecoverySurvey> {
  const hosts = seen.hosts.map((one) =>
    one.walEnd ? { segment: { entries: [], end: one.walEnd }, ...one } : one,
  )
  const etcd = Object.fromEntries(hosts.map(({ host }) => [host, {}]))
  const scope = { cluster: { name: 'demo', etcd }, context: { host: () => unreadable } }
  const all = [
    ...(await findDataInPlace(scope as never, { ...seen, hosts })),
    ...backups.map((copy) => ({ copy })),
  ]
  const found = repositoryOf()
  const clusterId = identifyCluster(seen, found) || 'c1'
  const ranked = all.map((one) => ({
    ...one,
    copy: { ...one.copy, standing: standingAmong(one, all, { seen, found, clusterId }) },
  }))
  const { recoverable: lost, lost: verdict, why, voters } = seen.quorum
  return outage({
    ...{ lost, verdict, why, voters, clusterId },
    diagnosis: diagnoseOutage(seen),
    hosts: seen.hosts.map(hostViewOf),
    unreachable: seen.hosts.filter(({ reachable }) => !reachable).map(({ host }) => host),
    startable: hostsThat(seen, 'startable').map(({ host }) => host),
    copies: compareCopies(ranked, seen.history ?? noHistory),
  })
}

function rendered(now: Revised, announced?: readonly string[]) {
  const question = approvalFor(now, announced)
  return {
    ...now,
    question,
    codes: question.consequences.map(({ code }) => code),
    brief: shortForm(question.consequences).join('\n'),
    restore: restoreInputsOf(now),
    result: recoveryResultOf(now),
  }
}

const evidenceOf = (given: object) => evidence.parse(withBlanks(evidence, asJson(given)))

/** Decides, plans, and then revises the decision with each piece of evidence, whose missing fields are left blank. */
export function decided(
  seen: RecoverySurvey,
  request: Partial<RecoveryRequest> = {},
  ...found: readonly object[]
) {
  const decision = decideRecovery(seen, recoveryRequest.parse({ cluster: 'demo', ...request }))
  const plan = { hosts: ['h1'], outlook: 'etcd-1 on h1.' }
  return found.reduce<ReturnType<typeof rendered>>(
    (before, more) => rendered(revise(before, evidenceOf(more)), before.question.announced),
    rendered(revise(decision, evidenceOf({ plan }))),
  )
}

/** Returns the result, or the message of the refusal. */
export function orRefusal<Result>(compute: () => Result): Result | string {
  try {
    return compute()
  } catch (error) {
    if (error instanceof RefusedError) return error.message
    throw error
  }
}
