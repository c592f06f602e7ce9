import type { Json, Values } from '../util/json.ts'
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
  /** File name without directories. Set only for positions in a called runbook or a template file. */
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
   * Paths of the values whose type is floating-point. JSON serializes 1.0 as `1`, which would otherwise be read back
   * as an `int`. `*` matches every item of a list or map: `gate.members.*.latency`.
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
  /** The contents of a template file, whose path is relative to its runbook. The result is a string. */
  | { readonly kind: 'file'; readonly path: string; readonly parts: readonly FilePart[] }

export type FilePart = string | Expression | FileBlock

/** The part of a template file between `${{ for … }}` or `${{ if … }}` and `${{ end }}`. */
export type FileBlock = { readonly expression: Expression; readonly parts: readonly FilePart[] } & (
  | { readonly kind: 'for'; readonly as: string }
  | { readonly kind: 'if'; readonly else: readonly FilePart[] }
)

export interface RetrySpec {
  /** Including the first attempt. */
  readonly attempts: number
  readonly intervalMs: number
  /** The factor by which the interval grows after each attempt. */
  readonly backoff: number
}

/** The properties of an action that a run needs. The sandbox cannot import the action itself. */
export interface PinnedAction {
  /** Starts with the subject, as in `host.reboot` and `file.write`. */
  readonly name: string
  /** Imperative and lowercase: "stop etcd". Steps are shown as `SUBJECT: TITLE`. */
  readonly title: string
  readonly effect: Effect
  /** The input fields that identify the target, most specific first: `['member', 'host']`. */
  readonly subject: readonly string[]
  /** The timeout of one attempt. */
  readonly timeoutMs: number
  readonly retry: RetrySpec
  /** Its part in a recovery. A `check` returns `lost`, and a `survey` also the `unreachable` hosts. */
  readonly recovery?: 'check' | 'survey' | 'plan' | 'decision'
  /** Set for a custom action, whose file can change while a run is open. */
  readonly version?: ActionVersion
}

/** The SHA-256 digests of a custom action's two parts, in hex. */
export interface ActionVersion {
  /** Its effect, harm, inputs and outputs. */
  readonly declaration: string
  /** What it runs, and where. */
  readonly program: string
}

/**
 * How a step failure is handled: `pause` waits for a decision, `rollback` undoes the run, `continue` ignores the
 * failure, and `fail` fails the run. `rollbackUntilApproved` pauses instead once a harm has been approved.
 */
export type OnFailure = (typeof onFailures)[number]
export const onFailures = ['pause', 'rollback', 'rollbackUntilApproved', 'continue', 'fail'] as const

interface StepBase {
  /** The path from the root, made of step ids or numbered kinds: `move/stop`. Unique within the program. */
  readonly key: string
  /** Expressions read the step's outputs as `steps.ID`. */
  readonly id?: string
  /** The display name. Defaults to the action's title and subject. */
  readonly name?: Template
  readonly at: Place
  readonly if?: Expression
  readonly timeoutMs?: number
  /** A timeout in milliseconds, evaluated at run time. Overrides `timeoutMs`, or `gateTimeoutMs` for a gate. */
  readonly timeout?: Template
  readonly retry?: RetrySpec
  readonly onFailure: OnFailure
  /** True if a user can skip the step after it fails. */
  readonly skippable: boolean
  /** Steps that undo this one, in execution order. */
  readonly undo?: readonly Step[]
  /** Steps that run when this step or a nested step fails permanently. The run does not pause. */
  readonly rescue?: readonly Step[]
  /** Steps that run after this one, whether it succeeded or failed. */
  readonly always?: readonly Step[]
  /** Why this step is a point of no return. Once it completes, neither this step nor any earlier step can be undone. */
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
  /** The error message on timeout. It is combined with the gate's last observation. */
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
  /** The maximum number of concurrent iterations. Default: 1. */
  readonly maxParallel?: number
  /** Lowers `maxParallel` to a value evaluated at run time. */
  readonly atMost?: Template
  /** The batch size. Each iteration receives a list of this many `forEach` items. */
  readonly batch?: Template
  /** Set if this loop iterates over one batch of the enclosing loop. */
  readonly ofBatch?: true
  /** The loop stops after the first iteration for which this is true. Later steps see that iteration's outputs. */
  readonly until?: Expression
  readonly steps: readonly Step[]
}

export interface GroupStep extends StepBase {
  readonly kind: 'steps'
  /** Set for a phase, which is only a display heading and does not appear in the keys or paths of its steps. */
  readonly phase?: true
  readonly steps: readonly Step[]
}

/** Finishes the runbook successfully. The remaining steps are skipped, and outputs that depend on them are null. */
export interface EndStep extends StepBase {
  readonly kind: 'end'
  readonly message: Template
}

/** Runs its steps concurrently and finishes when all of them have finished. */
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
 * and share only `run` with the caller. A rollback of the run undoes them too. `cluster`, `lock` and `outputs` read the
 * scope of the called runbook. The run must hold that lock or have locked that cluster, which is omitted if the called
 * runbook changes nothing. `outputs` is the value of `steps.ID`.
 */
export interface CallStep extends StepBase, RunbookBody {
  readonly kind: 'call'
  /** The name of the runbook. */
  readonly call: string
  readonly with: Readonly<Record<string, Template>>
  /** Used instead of `outputs` if a single expression produces all outputs. */
  readonly output?: Template
  /** The steps of a part are shown in place of the call. */
  readonly part?: true
}

/** A question for a user. */
export interface Question {
  /** Markdown. */
  readonly message: Template
  /** A short form that is shown first. The full message is then shown on request. */
  readonly brief?: Template
  /** The roles that can answer. Default: anyone. */
  readonly by?: readonly string[]
  /** The step fails if it is not answered within this many milliseconds. */
  readonly expiresMs?: Template
  /** The reminder interval in milliseconds. By default, the worker and the chat bot each use their own interval. */
  readonly remindMs?: Template
}

/** Waits for approval. Outputs: who approved (`by`), their `comment`, and when (`at`, ISO 8601 in UTC). */
export interface ApproveStep extends StepBase, Question {
  readonly kind: 'approve'
  /** The number of distinct approvers required. Default: 1. */
  readonly people?: number
  /** True if the user who started the run cannot approve. */
  readonly notRequester?: true
  /** The impact that the approval permits: a map with the fields of `Harm`, without `cluster`. */
  readonly covers?: Template
  /**
   * Set if the requester can approve in advance. Advance approval makes the step's own `if` false, so this field holds
   * the original condition from the runbook. The run still asks if its policy does not accept advance approval.
   */
  readonly inAdvance?: { readonly if?: Expression }
  /** The source of both forms of the question. `message` then only adds evidence. */
  readonly consequences?: readonly ConsequenceTemplate[]
  /** A `HarmKind`: ask only if the policy requires an approval for that impact and the run has none. "" always asks. */
  readonly whenRequired?: Template
  /** True if the run continues while the question is open, up to the next question. */
  readonly early?: true
}

/** `value` evaluates to a `Consequence` or a list of them. */
export interface ConsequenceTemplate {
  readonly if?: Expression
  readonly value: Template
}

/** Waits for a user to confirm that they completed a manual task. Has the same outputs as an approval. */
export interface ManualStep extends StepBase, Question {
  readonly kind: 'manual'
  /** Text that the user must type to confirm. */
  readonly confirm?: Template
}

/** Waits for a user to enter a value. Has the same outputs as an approval, plus `answer`. */
export interface AskStep extends StepBase, Question {
  readonly kind: 'ask'
  /** The type and bounds of the answer. */
  readonly answer: InputSpec
  /** The values of an enum. */
  readonly values?: Template
  /** The value used if the answer is empty. */
  readonly default?: Template
}

export type QuestionStep = ApproveStep | ManualStep | AskStep

export const isQuestion = (step: { readonly kind: string }): step is QuestionStep =>
  step.kind === 'approve' || step.kind === 'manual' || step.kind === 'ask'

/** Waits for a duration (`waitMs`) or until a time (`time`). */
export interface WaitStep extends StepBase {
  readonly kind: 'wait'
  /** Milliseconds, at most `longestWaitMs`. */
  readonly waitMs?: Template
  readonly time?: TimeTemplates
}

/** One month. Waits are limited, because a run keeps its cluster locked while it waits. */
export const longestWaitMs = 31 * 86_400_000

/** The time to wait for: either `until` or `window`. A window always has a `zone`. */
export interface TimeTemplates {
  readonly until?: Template
  readonly window?: Template
  readonly zone?: Template
}

/** Sends a notification. A delivery failure does not fail the run. */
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

/** `kept`: no step is allowed to endanger quorum. `lost`: risky steps are refused while the cluster has quorum. */
export type Quorum = 'kept' | 'lost'

/** The lock that a runbook without a cluster acquires. */
export type LockSpec = { readonly name: Template } | { readonly hosts: Template }

/** The fields shared by a program and the runbook inside a `call` step. */
type RunbookBody = Pick<Program, 'title' | 'inputs' | 'cluster' | 'lock' | 'quorum' | 'steps' | 'outputs'>

export interface Program {
  /** Incremented when the program structure changes. The interpreter rejects unknown formats. */
  readonly format: 1
  /**
   * Set if `rescue` and `continue` must not bypass a rejection. Absent in older programs and in programs that have no
   * rejection to bypass.
   */
  readonly rejectionsStand?: true
  readonly name: string
  readonly title: string
  /** The situation in which the runbook is used. Runbook lists are grouped by this. */
  readonly situation?: string
  readonly description: string
  /** File name without directories, for messages. */
  readonly file: string
  readonly inputs: Readonly<Record<string, InputSpec>>
  /** The name of the cluster that the run locks. */
  readonly cluster?: Template
  /**
   * If neither `lock` nor `cluster` is set, a mutating run locks the hosts that it changes or, if there are none, the
   * runbook's name.
   */
  readonly lock?: LockSpec
  readonly quorum: Quorum
  /** The most severe effect of any step. */
  readonly effect: Effect
  readonly actions: Readonly<Record<string, PinnedAction>>
  readonly steps: readonly Step[]
  readonly outputs: Readonly<Record<string, Template>>
  /** The hooks of the run's cluster. They are added when a run or a plan starts. */
  readonly hooks?: Readonly<Partial<Record<HookEvent, readonly Hook[]>>>
}

export type HookEvent = 'beforeRun' | 'afterRun' | 'beforeMember' | 'afterMember'

/** A runbook that the inventory names, with the inventory values that it reads, or the reason why it cannot run. */
export type Hook = { readonly name: string; readonly inventory?: Values } & (
  | { readonly program: Program; readonly problem?: undefined }
  | { readonly program?: undefined; readonly problem: string }
)
