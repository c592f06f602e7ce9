import { patched } from '@temporalio/workflow'

/**
 * Every branch that exists so that the history of an earlier release still replays. Each entry names the last release
 * that needs it, and what that release did. Delete an entry with that release's histories in `test/replay/`.
 */

/** Temporal's patch IDs. They are stored in histories, so they never change. */
type Change =
  // Before 0.1.0: a decision that arrived before the run had loaded was judged without the policy.
  | 'decisions-wait-for-the-policy'
  // 0.1.0: a run that failed to load sent no notification.
  | 'announce-a-refused-start'
  // 0.2.0: no worker checked a decision.
  | 'workers-check-decisions'
  // 0.2.0: an external activity needed no ticket.
  | 'workers-admit-activities'
  // 0.2.0: an alert that kept firing started no second incident.
  | 'standing-alerts-are-examined'
  // 0.2.0: an incident closed when its alerts resolved.
  | 'incidents-follow-findings'
  // 0.2.0: incidents were compared by the first line of their outcome.
  | 'incidents-compare-outcome-codes'
  // 0.2.0: a plan read from a cluster that the run had yet to recover.
  | 'plan-skips-recovered'
  // 0.2.0: a rollback was withdrawn at a skippable step.
  | 'rollbacks-offer-to-skip'
  // 0.3.0: the memo did not list the members that are down.
  | 'members-that-are-down'
  // 0.3.0: the commands that a message suggests were not planned.
  | 'named-commands-are-checked'
  // 0.4.0: without a policy, no worker checked a decision.
  | 'workers-check-every-decision'
  // 0.4.0: a second data loss could be approved without the question's number.
  | 'a-second-loss-needs-its-number'
  // 0.4.0: a repeated decision was refused, or answered the next question.
  | 'repeated-decisions-report-the-first'

/** False only while a history replays that passed this point before the change. Call it in a workflow. */
export const hasChange = (change: Change): boolean => patched(change)

/** The fields of `LoadedRun` that select a behaviour for a whole run. An older run lacks them, and keeps its own. */
export interface RunFlags {
  /** Decisions are written by `quorate.evidence`. Missing before 0.1.0. */
  readonly evidence?: true
  /** Parallel branches resume in an explicit order. Missing in 0.1.0. */
  readonly inTurns?: true
  /** Loops have size limits and yield periodically, and a large state is compressed. Missing in 0.1.0. */
  readonly longLoops?: true
  /** The run writes lock leases to the hosts of the clusters that it locks. Missing in 0.1.0. */
  readonly marks?: true
  /** Scripts stop at their first failed command by default. Missing up to 0.4.0. */
  readonly strictScripts?: true
}

/** The flags of every new run. */
export const currentFlags: Required<RunFlags> = {
  evidence: true,
  inTurns: true,
  longLoops: true,
  marks: true,
  strictScripts: true,
}

/*
 * These fields of `LoadedRun` hold values, and are also missing in older runs. Such a run schedules none of the
 * activities that the field asks for, and keeps the limits of its release.
 *
 * - Up to 0.1.0: `announces`, `preflight`, `recovers`, `taskTimeoutMs`
 * - Up to 0.2.0: `expressionSteps`, `requirements`
 * - Up to 0.3.0: `services`
 * - Up to 0.4.0: `watch`
 */
