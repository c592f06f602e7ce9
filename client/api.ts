/** The types of `quorate/client`. Programs build on them, so nothing here may be removed or renamed. */

export type JsonValue =
  null | boolean | number | string | readonly JsonValue[] | { readonly [key: string]: JsonValue }

/** Inputs and outputs of a runbook, by name. */
export type NamedValues = Readonly<Record<string, JsonValue>>

export interface ClientOptions {
  /** The person or program on the record. */
  readonly by: string
  /** Has `TEMPORAL_ADDRESS` and the other settings. Default: the environment of the process. */
  readonly settings?: Readonly<Record<string, string | undefined>>
  /** Signs starts and decisions with the key in `file`, which the policy lists as `signer`. */
  readonly key?: { readonly file: string; readonly signer: string }
}

/** Its methods throw `Rejected` for what Quorate refuses, and `Unreachable` if Temporal or a worker does not answer. */
export interface Client {
  /** Finds out what a run would do now. It changes nothing. */
  plan(runbook: string, inputs?: NamedValues): Promise<RunPlan>
  /** Starts a run and returns its ID. Invalid inputs end the run before it changes anything. */
  start(runbook: string, inputs?: NamedValues, options?: StartOptions): Promise<string>
  /** Starts the run of a plan. It ends unchanged if the runbook or the cluster is not as planned. */
  startPlan(plan: RunPlan, options?: StartOptions): Promise<string>
  show(id: string): Promise<CurrentRun>
  /** Yields the run whenever it has changed, and last when it has ended. It waits while Temporal does not answer. */
  follow(id: string, options?: { readonly signal?: AbortSignal }): AsyncIterable<CurrentRun>
  /** Answers the question that `run` shows, and no later one. Returns what the run says to that. */
  decide(run: CurrentRun, decision: DecisionWord, options?: DecisionOptions): Promise<string>
  /** Ends a run after its current step, without a rollback. */
  cancel(id: string): Promise<void>
  close(): Promise<void>
}

export interface StartOptions {
  readonly reason?: string
  /** Waits while another run holds the lock. Otherwise the run fails then. */
  readonly wait?: boolean
  /** Calls with the same key, runbook and cluster start one run, so they can be repeated. */
  readonly key?: string
}

export type DecisionWord =
  'approve' | 'reject' | 'confirm' | 'answer' | 'retry' | 'skip' | 'rollback' | 'abort'

export interface DecisionOptions {
  readonly comment?: string
  /** For `answer`. */
  readonly value?: JsonValue
  /** For `confirm`, if the step wants a text. */
  readonly typed?: string
  /** For `approve`: approves alone, with emergency access. Needs a `comment`. */
  readonly emergency?: true
}

export interface RunPlan {
  readonly runbook: string
  /** Why a run would be refused now. Missing if it could run. */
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
  /** Such as `running`, `waiting`, `done`, `failed` or `rolledBack`. Missing while it is not known. */
  readonly phase?: string
  /** Missing while no worker answers. */
  readonly steps?: readonly {
    readonly step: string
    readonly summary: string
    readonly depth: number
    readonly status: string
  }[]
  /** Set while the run waits for a person. */
  readonly waiting?: OpenQuestion
  /** Set when it is done. */
  readonly outputs?: NamedValues
  /** Set when it has ended otherwise. */
  readonly failure?: string
}

export interface OpenQuestion {
  readonly step: string
  /** What is asked, or why the step has failed. */
  readonly message: string
  readonly offers: readonly DecisionWord[]
  /** The number of the question in its run. */
  readonly ask?: number
  /** The sha256 of the run's program. */
  readonly hash: string
  /** Under a policy: the data that an approval is bound to, such as the harm. */
  readonly covers?: object
}
