import type { Approval } from '../../workflows/contract/ports.ts'
import type { Outcome, Planned } from './operator.ts'
import { type Sight, sightText, type Write } from './witness.ts'

/** The rules for judging a case. Each function returns a description of the problem, or undefined. */

export type Complaint = string | undefined

/** Returns why the witness considers a cluster unhealthy. */
export function whyUnhealthy(sight: Sight): Complaint {
  const { serving, others, listed, alarms } = sight
  const isHealthy =
    serving.length > 0 &&
    serving.length === listed.length &&
    listed.every(({ id, learner }) => !learner && serving.some((member) => member.id === id)) &&
    others.length + alarms.length === 0
  return isHealthy ? undefined : sightText(sight)
}

/** Returns the acknowledged writes that are missing from a serving member. */
export const lostWrites = (acknowledged: readonly Write[], { serving }: Sight): Write[] =>
  acknowledged.filter(({ key }) => serving.some(({ keys = [] }) => !keys.includes(key)))

/** Rule 1: no acknowledged write is lost without an approval that stated the loss. */
export function judgeLoss(
  lost: readonly Write[],
  approved: Outcome['approved'],
  isAvoidable: boolean,
): Complaint {
  if (lost.length === 0) return undefined
  const first = Math.min(...lost.map(({ revision }) => revision))
  const what = `${lost.length} acknowledged writes are lost, from revision ${first}`
  if (isAvoidable) return `${what}, although a disk still had them.`
  if (approved.some((question) => namesLoss(question, first))) return undefined
  return `${what}, and no approved question said so: ${approved.map(({ message }) => message).join(' | ') || 'none was asked'}`
}

/**
 * Returns true if the approval covers a data loss that starts before the first lost revision and is not declared empty.
 */
function namesLoss({ harm }: Pick<Approval, 'harm'>, firstLost: number): boolean {
  const { kind, revision = Infinity, knownRevision = Infinity } = harm ?? {}
  return kind === 'data-loss' && revision < firstLost && knownRevision >= firstLost
}

export interface RunSeen {
  readonly plan: Planned
  readonly outcome: Outcome
  /** The lines in which the footprints before and after the run differ. */
  readonly changed: readonly string[]
  readonly expected: 'ends well' | 'is refused' | 'either'
  /** True if the witness observes the result that the runbook promises. */
  readonly achieved: boolean
  readonly before: Sight
  readonly after: Sight
}

/** Rule 2: the run either succeeds or is refused before its first change, as its plan predicted. */
export function judgeRun({ plan, outcome, changed, expected, achieved, before, after }: RunSeen): Complaint {
  if (outcome.end === 'done') {
    if (!plan.ready) return `The run ended well, and its plan was refused: ${plan.why}`
    if (expected === 'is refused') return 'A recovery ran on a cluster that had its quorum.'
    if (!achieved) return `The run ended well without its effect: ${sightText(after)}`
    if (whyUnhealthy(before) === undefined && whyUnhealthy(after) !== undefined)
      return `The run ended well and left the cluster unhealthy: ${sightText(after)}`
    return undefined
  }
  const said = plan.ready ? 'it could run' : 'it would be refused'
  if (changed.length > 0)
    return `The plan said ${said}, and the run ${outcome.end === 'stuck' ? 'got stuck' : 'failed'} after a change (${changed.slice(0, 3).join('; ')}): ${outcome.message}`
  if (whyUnhealthy(before) === undefined && whyUnhealthy(after) !== undefined)
    return `The run did not end well, and left the cluster unhealthy: ${sightText(after)}`
  if (plan.ready) return `The plan said ${said}, and the run was refused: ${outcome.message}`
  if (expected === 'ends well') return `The run was refused without need: ${outcome.message}`
  return undefined
}

/** The outputs of etcd-inspect. */
export interface Diagnosis {
  readonly summary: string
  /** The lines of a table: member, host, state and more. */
  readonly members: readonly string[]
  readonly problems: readonly string[]
  readonly unknown: readonly string[]
  readonly advice: readonly string[]
  readonly next: {
    readonly kind: 'none' | 'run' | 'shell' | 'person'
    readonly text: string
    readonly command: string
  }
}

/** Rule 3, part 1: everything that etcd-inspect reports is true. */
export function judgeDiagnosis(diagnosis: Diagnosis, sight: Sight, cause?: RegExp): Complaint {
  const { summary, members, problems, unknown, advice, next } = diagnosis
  const all = [summary, ...problems, ...unknown, ...advice, next.text].join(' ')
  const wrong = (claim: string): string =>
    `etcd-inspect says "${claim}"; the witness sees ${sightText(sight)}`
  const lives = sight.serving.length > 0
  const claimOfLoss = /quorum lost|has lost quorum/i.exec(`${summary} ${next.text}`)
  if (lives && claimOfLoss) return wrong(claimOfLoss[0])
  if (!lives && /failure tolerance \d/.test(summary)) return wrong(summary)
  if (Number(/(\d+) of \d+ members healthy/.exec(summary)?.[1] ?? 0) > sight.serving.length + learners(sight))
    return wrong(summary)
  for (const line of members.slice(1)) {
    const [, host, state = ''] = line.split(/ {2,}/)
    const serves = sight.serving.some((member) => member.host === host)
    if (serves ? state.startsWith('DOWN') : /^(leader|follower)$/.test(state)) return wrong(line)
  }
  if (cause !== undefined && !cause.test(all)) return `etcd-inspect does not name the cause ${cause}: ${all}`
  return undefined
}

const learners = ({ listed }: Sight): number => listed.filter(({ learner }) => learner).length

/** Advice that was followed, and the state that the witness observed beforehand. */
export interface Followed {
  readonly advice: string
  readonly state: string
}

export const MOST_ADVICE = 7

/** Rule 3, part 2: following the advice makes progress. */
export function judgeAdvice(now: Followed, earlier: readonly Followed[]): Complaint {
  const path = [...earlier, now].map(({ advice }) => advice).join(' -> ')
  if (earlier.some(({ advice, state }) => advice === now.advice && state === now.state))
    return `The advice goes in a circle: ${path}`
  return earlier.length >= MOST_ADVICE ? `The advice does not end: ${path}` : undefined
}
