import type { Json } from '../util/json.ts'
import type { InputSpec } from './input-spec.ts'

export type { Json } from '../util/json.ts'

/**
 * A program is a compiled runbook. It is plain JSON, so that it can be hashed, stored in a run's history, and
 * interpreted in Temporal's sandbox after the runbook's file has changed.
 */

/** A position in a file. Lines and columns start at 1, as in editors. */
export interface Place {
  readonly line: number
  readonly column: number
  /** File name without directories. Set only for positions in a called runbook. */
  readonly file?: string
}

/** The effects of actions, from harmless to irreversible. */
export type Effect = 'read' | 'change' | 'disrupt' | 'destroy'

/** A CEL expression whose syntax and types the compiler has checked. */
export interface Expression {
  readonly source: string
  readonly at: Place
  /** The variables that the expression reads. */
  readonly roots: readonly string[]
  /**
   * Paths of the values that are floating-point numbers by their type. JSON writes such a value as `1`, which would
   * otherwise become an `int`. `*` stands for every item of a list or map: `gate.members.*.latency`.
   */
  readonly doubles?: readonly string[]
}

/** A value that may contain expressions, as in `with`, `set`, `outputs` and messages. */
export type Template =
  | { readonly kind: 'literal'; readonly value: Json }
  /** A single `${{ … }}`. The result keeps the type of the expression. */
  | { readonly kind: 'expression'; readonly expression: Expression }
  /** Text that contains `${{ … }}`. The result is a string. */
  | { readonly kind: 'text'; readonly parts: readonly (string | Expression)[] }
  | { readonly kind: 'list'; readonly items: readonly Template[] }
  | { readonly kind: 'map'; readonly entries: Readonly<Record<string, Template>> }

export interface RetrySpec {
  /** Including the first attempt. */
  readonly attempts: number
  readonly intervalMs: number
  /** The factor by which the interval grows after each attempt. */
  readonly backoff: number
}

/** The properties of an action that a run needs. The sandbox cannot import the action itself. */
export interface PinnedAction {
  readonly name: string
  readonly title: string
  readonly effect: Effect
  readonly subject: readonly string[]
  readonly timeoutMs: number
  readonly retry: RetrySpec
}

/**
 * The reaction to a failed step: `pause` waits for a decision, `rollback` undoes the run, `continue` ignores the
 * failure, and `fail` ends the run.
 */
export type OnFailure = (typeof onFailures)[number]
export const onFailures = ['pause', 'rollback', 'continue', 'fail'] as const

interface StepBase {
  /** The path of ids, or of kinds with numbers, from the top: `move/stop`. Unique in the program. */
  readonly key: string
  /** Expressions read the step's outputs as `steps.ID`. */
  readonly id?: string
  /** Shown to people. By default it is made from the action's title and subject. */
  readonly name?: Template
  readonly at: Place
  readonly if?: Expression
  readonly timeoutMs?: number
  /** Milliseconds that only the run knows. Replaces `timeoutMs`, or `gateTimeoutMs` of a gate. */
  readonly timeout?: Template
  readonly retry?: RetrySpec
  readonly onFailure: OnFailure
  /** True if a person may skip the step after it has failed. */
  readonly skippable: boolean
  /** Steps that undo this one, in the order in which they run. */
  readonly undo?: readonly Step[]
  /** Steps that run when this one, or a step inside it, has failed for good. The run does not pause. */
  readonly rescue?: readonly Step[]
  /** Steps that run after this one, whether it succeeded or failed. */
  readonly always?: readonly Step[]
  /** Why neither this step nor earlier steps can be undone once this one is done. */
  readonly noReturn?: Template
}

export interface UsesStep extends StepBase {
  readonly kind: 'uses'
  readonly uses: string
  readonly with: Readonly<Record<string, Template>>
  /** Set in `checks`: the step fails if its output has `problems`. `else` is the start of the message. */
  readonly failsOnProblems?: { readonly else?: Template }
}

/** Calls a `read` action every `everyMs` until `until` has been true for `stableMs` without interruption. */
export interface GateStep extends StepBase {
  readonly kind: 'gate'
  readonly gate: string
  readonly with: Readonly<Record<string, Template>>
  /** Reads the action's output as `gate`. */
  readonly until: Expression
  readonly everyMs: number
  /** Milliseconds. */
  readonly stableMs: Template
  readonly gateTimeoutMs: number
  /** The error message after a timeout, added to what the gate saw last. */
  readonly else?: Template
}

export interface AssertStep extends StepBase {
  readonly kind: 'assert'
  readonly assert: readonly { readonly that: Expression; readonly else: Template }[]
}

export interface ForEachStep extends StepBase {
  readonly kind: 'forEach'
  readonly forEach: Expression
  readonly as: string
  /** How many iterations may run at the same time. Default: 1. */
  readonly maxParallel?: number
  /** Lowers `maxParallel` to a number that only the run knows. */
  readonly atMost?: Template
  /** The items of the loop are lists of so many items of `forEach`. */
  readonly batch?: Template
  /** This loop goes through the items of one batch of the loop around it. */
  readonly ofBatch?: true
  /** The loop ends with the first iteration after which this is true. Later steps read the outputs of that one. */
  readonly until?: Expression
  readonly steps: readonly Step[]
}

export interface GroupStep extends StepBase {
  readonly kind: 'steps'
  /** A phase is a heading for people. It is not in the keys and paths of its steps. */
  readonly phase?: true
  readonly steps: readonly Step[]
}

/** Ends the runbook as done. Its remaining steps are not needed, and outputs that depend on them are null. */
export interface EndStep extends StepBase {
  readonly kind: 'end'
  readonly message: Template
}

/** Runs its steps at the same time and ends when all of them have ended. */
export interface ParallelStep extends StepBase {
  readonly kind: 'parallel'
  readonly steps: readonly Step[]
}

/** Sets variables, which expressions read as `vars.NAME`. */
export interface SetStep extends StepBase {
  readonly kind: 'set'
  readonly set: Readonly<Record<string, Template>>
}

/**
 * Runs another runbook, which is compiled into this program. Its steps have their own inputs, variables and outputs,
 * and share only `run` with the caller. A rollback of the run undoes them too.
 */
export interface CallStep extends StepBase {
  readonly kind: 'call'
  /** The name of the runbook. */
  readonly call: string
  readonly title: string
  readonly with: Readonly<Record<string, Template>>
  readonly inputs: Readonly<Record<string, InputSpec>>
  /**
   * The cluster that the called runbook changes; it must be the one that the run has locked. Reads the inputs of the
   * called runbook. Left out if it changes nothing.
   */
  readonly cluster?: Template
  /** The `lock` of the called runbook, which the run must hold. Reads the inputs of the called runbook. */
  readonly lock?: LockSpec
  readonly quorum: Quorum
  readonly steps: readonly Step[]
  /** The value of `steps.ID`. Reads the scope of the called runbook. */
  readonly outputs: Readonly<Record<string, Template>>
  /** Set if one expression gives all outputs, instead of `outputs`. */
  readonly output?: Template
  /** The steps of a part are shown in place of the call. */
  readonly part?: true
}

/** A question to a person. */
export interface Question {
  /** Markdown. */
  readonly message: Template
  /** What people read first. The message is then shown on request. */
  readonly brief?: Template
  /** Roles that may answer. Everybody may by default. */
  readonly by?: readonly string[]
  /** The step fails if nobody has answered after so many milliseconds. */
  readonly expiresMs?: Template
  /** The milliseconds between two reminders. By default the worker and the chat bot have a pace of their own. */
  readonly remindMs?: Template
}

/** Waits for approval. Outputs: who approved (`by`), their `comment`, and when (`at`, ISO 8601 in UTC). */
export interface ApproveStep extends StepBase, Question {
  readonly kind: 'approve'
  /** How many different people must approve. Default: 1. */
  readonly people?: number
  /** True if the person who started the run may not approve. */
  readonly notRequester?: true
  /** The harm that the approval covers: a map with the fields of `Harm`, without `cluster`. */
  readonly covers?: Template
  /**
   * Set if the requester can approve in advance. The step's own `if` is false then, and this one is the condition as the
   * runbook has it. A run asks in spite of the advance approval if its policy does not accept that.
   */
  readonly inAdvance?: { readonly if?: Expression }
}

/** Waits until a person confirms that they did something by hand. The outputs are those of an approval. */
export interface ManualStep extends StepBase, Question {
  readonly kind: 'manual'
  /** Text that the person must type to confirm. */
  readonly confirm?: Template
}

/** Waits until a person gives a value. The outputs are those of an approval, and the `answer`. */
export interface AskStep extends StepBase, Question {
  readonly kind: 'ask'
  /** The type and the bounds of the answer. */
  readonly answer: InputSpec
  /** The values of an enum. */
  readonly values?: Template
  /** The value of an answer that has none. */
  readonly default?: Template
}

export type QuestionStep = ApproveStep | ManualStep | AskStep

export const isQuestion = (step: { readonly kind: string }): step is QuestionStep =>
  step.kind === 'approve' || step.kind === 'manual' || step.kind === 'ask'

/** Has `waitMs` or `time`. */
export interface WaitStep extends StepBase {
  readonly kind: 'wait'
  /** Milliseconds, at most `longestWaitMs`. */
  readonly waitMs?: Template
  readonly time?: TimeTemplates
}

/** Has `until` or `window`. A window always has a `zone`. */
export interface TimeTemplates {
  readonly until?: Template
  readonly window?: Template
  readonly zone?: Template
}

/** Sends a notice. A notice that cannot be delivered does not fail the run. */
export interface NotifyStep extends StepBase {
  readonly kind: 'notify'
  readonly message: Template
  /** A list of channel names. Default: all channels of the worker. */
  readonly to?: Template
}

export type Step =
  | UsesStep
  | GateStep
  | AssertStep
  | ForEachStep
  | GroupStep
  | ParallelStep
  | SetStep
  | EndStep
  | CallStep
  | ApproveStep
  | ManualStep
  | AskStep
  | WaitStep
  | NotifyStep

/** `kept`: no step may endanger the quorum. `lost`: harmful steps are refused while the cluster has a quorum. */
export type Quorum = 'kept' | 'lost'

/** What a runbook without a cluster locks. */
export type LockSpec = { readonly name: Template } | { readonly hosts: Template }

export interface Program {
  /** Increased when the structure of programs changes. An interpreter rejects formats that it does not know. */
  readonly format: 1
  /** Neither `rescue` nor `continue` passes over a person's no. Missing in older programs, and if nothing could. */
  readonly rejectionsStand?: true
  readonly name: string
  readonly title: string
  /** When people need it. Lists of runbooks are grouped by this. */
  readonly situation?: string
  readonly description: string
  /** File name without directories, for messages. */
  readonly file: string
  readonly inputs: Readonly<Record<string, InputSpec>>
  /** The name of the cluster that the run locks. */
  readonly cluster?: Template
  /** Without this and `cluster`, a run that changes something locks the hosts that it changes, or else its name. */
  readonly lock?: LockSpec
  readonly quorum: Quorum
  /** The most harmful effect of all steps. */
  readonly effect: Effect
  readonly actions: Readonly<Record<string, PinnedAction>>
  readonly steps: readonly Step[]
  readonly outputs: Readonly<Record<string, Template>>
}
