/** The public types of `quorate/client`. Other programs depend on them, so do not remove or rename anything here. */

export type JsonValue =
  | null
  | boolean
  | number
  | string
  | readonly JsonValue[]
  | { readonly [key: string]: JsonValue }

/** Inputs and outputs of a runbook, by name. */
export type NamedValues = Readonly<Record<string, JsonValue>>

export interface ClientOptions {
  /** The user or program to name in the audit log. */
  readonly by: string
  /** `TEMPORAL_ADDRESS` and other environment variables. Defaults to the process environment. */
  readonly settings?: Readonly<Record<string, string | undefined>>
  /** Signs start requests and decisions with the key in `file`, which the policy lists as `signer`. */
  readonly key?: { readonly file: string; readonly signer: string }
}

/**
 * Methods throw `Rejected` if Quorate refuses a request, and `Unreachable` if Temporal or a worker does not respond.
 */
export interface Client {
  /** Determines what a run would do now, without changing anything. */
  plan(runbook: string, inputs?: NamedValues, options?: Pick<StartOptions, 'at'>): Promise<RunPlan>
  /** Starts a run and returns its ID. Invalid inputs fail the run before it changes anything. */
  start(runbook: string, inputs?: NamedValues, options?: StartOptions): Promise<string>
  /**
   * Starts a planned run. The run stops without making changes if the runbook or cluster no longer matches the plan.
   */
  startPlan(plan: RunPlan, options?: StartOptions): Promise<string>
  show(id: string): Promise<CurrentRun>
  /** Yields the run on every change, until it finishes. Keeps waiting while Temporal is unreachable. */
  follow(id: string, options?: { readonly signal?: AbortSignal }): AsyncIterable<CurrentRun>
  /** Answers the question shown in `run`, never a later question. Returns the run's response. A repetition reports the first decision. */
  decide(run: CurrentRun, decision: DecisionWord, options?: DecisionOptions): Promise<string>
  /** Stops a run after its current step, without a rollback. */
  cancel(id: string): Promise<void>
  close(): Promise<void>
}

export interface StartOptions {
  readonly reason?: string
  /** Has the run approved now, and starts it at this time: a `Date`, or text as for `quorate run --at`. */
  readonly at?: Date | string
  /** Waits if another run holds the lock, instead of failing. */
  readonly wait?: boolean
  /** The ID of a waiting run. If it holds the lock, the new run repairs the cluster under that lock. */
  readonly under?: string
  /** Idempotency key. Calls with the same key, runbook and cluster start only one run. */
  readonly key?: string
}

export type DecisionWord =
  | 'approve'
  | 'reject'
  | 'confirm'
  | 'answer'
  | 'retry'
  | 'skip'
  | 'rollback'
  | 'abort'

export interface DecisionOptions {
  readonly comment?: string
  /** For `answer`. */
  readonly value?: JsonValue
  /** For `confirm`, if the step requires typed confirmation. */
  readonly typed?: string
  /** For `approve`: uses emergency access to approve without other approvers. Requires a `comment`. */
  readonly emergency?: true
}

export interface RunPlan {
  readonly runbook: string
  /** The reason why a run would be refused now. Absent if the run could start. */
  readonly refused?: string
  readonly steps: readonly {
    readonly step: string
    readonly summary: string
    readonly depth: number
    readonly happens: 'yes' | 'no' | 'perhaps'
  }[]
  /** The whole plan as JSON, as `quorate plan --out` writes it. */
  readonly text: string
}

export interface CurrentRun {
  readonly id: string
  readonly runbook: string
  readonly open: boolean
  /** The time for which the run is or was scheduled, in milliseconds since the Unix epoch. */
  readonly scheduledMs?: number
  /** For example `scheduled`, `running`, `waiting`, `done`, `failed` or `rolledBack`. Absent if unknown. */
  readonly phase?: string
  /** Absent while no worker is responding. */
  readonly steps?: readonly {
    readonly step: string
    readonly summary: string
    readonly depth: number
    readonly status: string
  }[]
  /** The members that an active run has taken out of service and has not seen healthy since. */
  readonly down?: readonly {
    readonly cluster: string
    readonly member: string
    readonly host: string
    readonly state: 'stopped' | 'unknown'
    /** When the run last changed the member, in milliseconds since the Unix epoch. */
    readonly changedMs: number
  }[]
  /** Set while the run is waiting for a decision. */
  readonly waiting?: OpenQuestion
  /** Set when the run has succeeded. */
  readonly outputs?: NamedValues
  /** Set when the run has finished without succeeding. */
  readonly failure?: string
}

export interface OpenQuestion {
  readonly step: string
  /** The question, or the reason why the step failed. */
  readonly message: string
  readonly offers: readonly DecisionWord[]
  /** The question's sequence number within the run. */
  readonly ask?: number
  /** The sha256 of the run's program. */
  readonly hash: string
  /** The data that an approval is bound to, such as the impact on the cluster. Only set if there is a policy. */
  readonly covers?: object
}
