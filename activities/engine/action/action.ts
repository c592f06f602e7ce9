import { z } from 'zod'
import type { OnPrint } from '../../common/output-piece.ts'
import type { NamedSecrets } from '../../common/redact/secrets.ts'
import { cached } from '../../../dsl/util/cached.ts'
import type { ActionSpec, JsonSchema, PreconditionSpec, NameKind } from '../../../dsl/program/action-spec.ts'
import type { ClusterModel } from '../../../dsl/inventory/cluster-model.ts'
import type { Cluster, Inventory } from '../../../dsl/inventory/inventory.ts'
import type { InventoryText } from '../../../dsl/inventory/inventory-parts.ts'
import type { MemberStatus } from '../../../dsl/inventory/member-status.ts'
import type { SafetyRule } from '../../../dsl/inventory/safety-rule.ts'
import type { Harm } from '../../../dsl/program/harm.ts'
import type { Json, RetrySpec } from '../../../dsl/program/program.ts'
import { type Values, defined } from '../../../dsl/util/json.ts'
import type {
  ElsewhereRequest,
  Override,
  RunIdentity,
  WaitingRun,
} from '../../../workflows/contract/ports.ts'
import type { Answer } from '../../common/answer.ts'
import { InputError } from '../../common/failure.ts'
import type { HttpAnswer, HttpRequest } from '../../common/http/client.ts'
import type { ProgramResult, LocalCommand } from '../../common/run-program.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import type { ServiceChange } from '../../../dsl/inventory/down-members.ts'
import type { ClusterDiagnosis } from './finding.ts'

/** The clients that plugins add to every context, using TypeScript declaration merging. */
// oxlint-disable-next-line typescript/no-empty-object-type, typescript/no-empty-interface -- see above
export interface SystemClients {}

/** `why` is set if the run would be refused. `outlook` says what a recovery would propose and lose. */
export type PlanOutcome = Readonly<Partial<Record<'why' | 'outlook', string | undefined>>>

export type TryPlan = (runbook: string, inputs: Readonly<Record<string, string>>) => Promise<PlanOutcome>

/** Looks up other runs in the audit log by key. */
export interface RecordedRuns {
  /** The runs that have not been recorded as finished. */
  open(): Promise<readonly string[]>
  idOf(key: string): Promise<string | undefined>
  /** Returns undefined for a run that is not in the audit log. Anyone can start a run that `isUnsigned`. */
  originOf(key: string): Promise<{ cluster: string; isUnsigned: boolean; hasEnded: boolean } | undefined>
  /** The last few runs of a runbook on a cluster, newest first, or only those with a run ID. */
  latest(cluster: string, runbook: string, id?: string): Promise<readonly string[]>
  /** The actions that a run has completed. */
  actionsOf(key: string): Promise<readonly { readonly action: string; readonly output: unknown }[]>
  /** The changes that a run has begun, whatever became of them, unless they were refused. */
  changesOf?(
    key: string,
  ): Promise<readonly (Pick<RecordedChange, 'action' | 'effect'> & { readonly with: Values })[]>
  /** The recoveries of a cluster, finished or not, newest first. */
  recoveries?(cluster: string): AsyncIterable<RecordedRecovery>
  /** The steps on a cluster that were not reads and had not ended by that time. Runs of `reading` are not read. */
  changesSince?(cluster: string, sinceMs: number, reading: string): Promise<readonly RecordedChange[]>
}

export interface RecordedChange {
  readonly action: string
  readonly effect: Action['effect']
  readonly fromMs: number
  readonly toMs: number
}

export interface RecordedRecovery {
  readonly id: string
  readonly inputs: Json
  /** The actions that it has begun, with their inputs. */
  readonly steps: readonly { readonly action: string; readonly with: Readonly<Record<string, unknown>> }[]
}

/** The context passed to an action along with its input. */
export interface ActionContext extends SystemClients {
  readonly run: RunIdentity
  /** Identifies the step in this run, and names its remote jobs. Usually its path: `move[etcd-1]/stop`. */
  readonly step: string
  /** The quorum state that the runbook expects the cluster to be in. */
  readonly quorum: 'kept' | 'lost'
  /** Guards that an operator has overridden for this call only. */
  readonly overrides?: readonly Override[]
  /** Set in a run that 0.4.0 or earlier started. Its scripts go on after a failed command, unless they say otherwise. */
  readonly lenientScripts?: true
  /** Set for a read in a plan, where no later step will find out what this one has not checked. */
  readonly isPlanned?: true
  /** Set in the preview of a change, and wherever else nothing may be written. */
  readonly isReadOnly?: boolean
  /** The timeout of this attempt. */
  readonly timeoutMs: number
  readonly inventory: Inventory
  /**
   * Returns an inventory host, which connects on first use. `at` is an alternative address, at which the host must
   * present the same host key. Throws `InputError` if the name is unknown.
   */
  host(name: string, at?: string): RemoteHost
  /** Returns the status of every member of a cluster of any kind. */
  members(cluster: string): Promise<readonly MemberStatus[]>
  diagnose(cluster: string, hash: boolean): Promise<ClusterDiagnosis>
  /** Returns the safety rule of a cluster. */
  rule(cluster: string): SafetyRule
  /** Sends an HTTP request from the worker. */
  http(request: HttpRequest): Promise<HttpAnswer>
  /** Runs an activity on external workers, once per key, and returns its result. */
  callExternalActivity(call: ExternalActivityCall): Promise<Json>
  /**
   * Plans a runbook. Available only in a worker, which has the
   * runbooks.
   */
  readonly tryPlan?: TryPlan
  /** Returns the run that holds a cluster's lock while it waits for a person. Available only in a worker. */
  readonly findWaitingRun?: (cluster: string) => Promise<WaitingRun | undefined>
  /** Available only in a worker. */
  readonly runs?: RecordedRuns | undefined
  /** The worker's state directory. */
  readonly stateDirectory?: string | undefined
  /** Set if the worker ends with the command that started it, as under `--local`. */
  readonly isWorkerTemporary?: true
  /** True if a worker died during an earlier attempt at this step. */
  readonly isRepeated?: boolean
  /** Runs a program on the worker's machine. */
  program(program: LocalCommand): Promise<ProgramResult>
  /** Writes files on the worker, such as the inventory. */
  readonly files: WorkerFiles
  /** Aborts when the run is cancelled, the worker stops or the attempt times out. */
  readonly signal: AbortSignal
  /** Reports the progress of a long-running action to users who are watching the run. */
  progress(progress: Progress): void
  /** Set for the action of a step in a run, but not for its guards, nor in a plan. */
  readonly showOutput?: ShowOutput
}

/** Runs a user's command, and adds what it prints to the log of the step. */
export type ShowOutput = <Result>(
  source: OutputSource,
  run: (onPrint: OnPrint) => Promise<Result>,
) => Promise<Result>

export interface OutputSource {
  /** Missing for a program on the worker's machine. */
  readonly host?: string
  readonly received?: NamedSecrets | undefined
}

/** The input of the `quorateActivity` workflow, plus the job key. */
export type ExternalActivityCall = ElsewhereRequest & { readonly key: string }

export interface WorkerFiles {
  /**
   * Replaces the contents of a file, preserving links, owner and mode. Saves the original as `copy`, unless `copy`
   * already exists.
   */
  replace(file: string, text: string, copy: string): Promise<void>
  /** Available only in a worker. */
  readonly shared?: SharedInventory | undefined
}

/** Inventory changes that are shared with all workers through the audit log. */
export interface SharedInventory {
  /** Returns the inventory files with these changes applied. */
  texts(): Promise<readonly InventoryText[]>
  canKeep(): Promise<Answer>
  keep(edit: SharedEdit): Promise<void>
  /** Records that this run's changes have been written to the files. Never throws. */
  noteWritten(run: string): Promise<void>
}

export interface SharedEdit {
  readonly cluster: string
  readonly run: string
  /** A human-readable summary: "etcd-1 is on h4". */
  readonly says: string
  /** All files of the inventory. */
  readonly before: readonly InventoryText[]
  readonly after: readonly InventoryText[]
  /** True if the change is also written to this worker's files. */
  readonly isWritten: boolean
}

export interface Progress {
  readonly text: string
  /** Set while the condition of a gate is true. */
  readonly holds?: true
  /** Set while the step waits for the audit log: why it is unavailable. */
  readonly auditOutage?: string
  readonly done?: number
  readonly total?: number
  readonly unit?: 'bytes' | 'members' | 'entries'
  /** The latest state of the members. */
  readonly members?: readonly MemberStatus[]
  /** When that state was observed, in milliseconds since the Unix epoch. */
  readonly atMs?: number
}

/**
 * A typed function in the catalogue. Temporal runs it as an activity of the same name.
 * An action may run twice, because a worker can die after acting but before reporting the result. The second run must
 * reach the same state, by using `probe` or a remote job, or by being idempotent.
 */
export interface Action extends ActionSpec {
  /** An example input. It is validated by a test and shown in the reference. */
  readonly example: Values
  /**
   * Completes a partial output supplied by a runbook test. Needed when output fields depend on each other or on the
   * input.
   */
  readonly complete?: (given: Values, input?: Values) => Json
  /** The action's effect on the members that its input names, so that a run can say which ones it has stopped. */
  readonly service?: ServiceChange
  /**
   * Set if the action replaces, moves or removes the `member` that its input names, or that member's data, or the data
   * of the whole `cluster`. If a remedy does this, the waiting run no longer undoes its earlier steps there.
   */
  readonly replaces?: 'member' | 'cluster'
  /** Set for the changes of a backup. A run with no others starts even if a waiting run holds the lock. */
  readonly backsUp?: true
  /** Set for a custom action, which a user defined in a file. */
  readonly ofUser?: true
  /** Set for a change whose content the user supplies. The run checks that it has not stopped a member. */
  readonly mayDisrupt?: true
  /** Set if the action can declare an outage or a data loss, whatever its effect. */
  readonly declaresHarm?: true
  /** Set for an emergency stop, which goes on if most hosts are off. The lock leases on the others still count. */
  readonly needsNoMajority?: true
  /** Returns false if the inventory gives the action nothing to do on this cluster. Questions then do not announce it. */
  readonly appliesTo?: (cluster: Cluster) => boolean
  /** Validates an input. Throws an `InputError` that lists every invalid field. */
  readonly prepare: (raw: unknown) => PreparedAction
  /** Binds one precondition to the fields that it reads. Throws an `InputError` if one of them is invalid. */
  readonly bindPrecondition?: (name: string, raw: Values) => BoundPrecondition | undefined
}

/**
 * A requirement that must be met before an action makes changes. The same check runs during planning, at the start of a
 * run and in the action itself. `Input` contains only the fields that the check reads, so that the check can run before
 * the other inputs are known.
 */
export interface Precondition<Input> {
  /** Unique in the catalogue, such as `data-directory-free`. */
  readonly name: string
  /** A sentence for the reference: "The host has no data directory." */
  readonly requires: string
  /** The fields of `Input`. */
  readonly inputs: readonly string[]
  /**
   * Actions that can satisfy this precondition. If such an action runs earlier on the same host, or on a host that is
   * not yet known, the check is deferred until the step that needs it. A result from the start of the run would be
   * stale.
   */
  readonly establishedBy?: readonly string[]
  /** Set if the `establishedBy` actions can also satisfy the precondition when they run on another host. */
  readonly onAnyHost?: true
  /**
   * Set if the action fails harmlessly when the precondition is not met. The action then skips the check to save a
   * round trip.
   */
  readonly failsEarly?: true
  /**
   * Must be read-only. An action may run twice, so the check must also pass after the action has partly completed. It
   * must pass after full completion too, unless `probe` detects that case. Any answer other than `yes` refuses the
   * action.
   */
  readonly check: (input: Input, context: ActionContext) => Promise<Answer>
}

/** A precondition with its input. */
export interface BoundPrecondition {
  readonly name: string
  readonly check: (context: ActionContext) => Promise<Answer>
}

/** An action bound to a valid input. */
export interface PreparedAction {
  readonly preconditions?: readonly BoundPrecondition[]
  readonly run: (context: ActionContext) => Promise<unknown>
  /** Returns the output if the action has already taken effect, otherwise undefined. Called before every attempt. */
  readonly probe?: (context: ActionContext) => Promise<unknown>
  /** The member that a `disrupt` action takes out of service. The engine first checks that this is safe. */
  readonly disrupts?: Disruption | Pause | Removal
  /**
   * Set if the action stops the run's cluster or loses its data. If a policy is configured, such an action requires
   * approval.
   */
  readonly harm?: Omit<Harm, 'cluster'>
  /** Finds writes that exist only in the data that the action gives up. They need approval, with or without a policy. */
  readonly givesUp?: (context: ActionContext) => Promise<OwnWrites | undefined>
  /** The cluster whose data the action copies. The engine's guard first checks that the data is correct. */
  readonly copiesData?: DataCopy
  /** Predicts the cluster state after the action succeeds. Absent if the action changes nothing in the model. */
  readonly predict?: (model: ClusterModel) => ClusterModel
  /** Set if the action makes at most one change, so a plan that lists one change is complete. */
  readonly oneChange?: true
}

export interface OwnWrites {
  /** The host of the data. */
  readonly source: string
  /** Names the data and its keys. */
  readonly why: string
}

/** A disruption that takes the member on a host out of service. */
export interface Disruption {
  readonly cluster: string
  readonly host: string
  /** True if the runbook allows a full cluster outage when this is the only voting member. */
  readonly alone?: boolean
  /** True if the cluster is out of space, and the run restarts its members to give it more. */
  readonly full?: boolean
}

/** A disruption that leaves a member temporarily unresponsive, such as defragmentation. */
export interface Pause {
  readonly cluster: string
  /** `outage`: the operator accepts losing quorum during the pause. */
  readonly pauses: { readonly member: string; readonly outage: boolean }
}

/**
 * The permanent removal of a member. `margin` is the failure tolerance required afterwards, and is ignored when
 * removing a dead member.
 */
export interface Removal {
  readonly cluster: string
  readonly removes: { readonly member: string; readonly id: string; readonly margin: number }
}

/** A full copy of a cluster's data, either from a member to a backup or from the leader to a new member. */
export interface DataCopy {
  readonly cluster: string
  readonly by: 'backup' | 'member'
}

type Derived =
  | 'input'
  | 'output'
  | 'timeoutMs'
  | 'retry'
  | 'preconditions'
  | 'names'
  | 'prepare'
  | 'bindPrecondition'

export interface Definition<In extends z.ZodObject, Out extends z.ZodObject> extends Omit<
  Action,
  Derived | 'ofUser' | 'declaresHarm'
> {
  readonly names?: Readonly<Partial<Record<keyof NoInfer<In>['shape'], NameKind>>>
  readonly input: In
  readonly output: Out
  /** Default 60 s. */
  readonly timeoutMs?: number
  /** Default: 3 attempts for a read, otherwise 1. An attempt is always repeated if its worker died. */
  readonly retry?: RetrySpec
  /** All preconditions of an action that makes changes. Only these and the engine's guards can refuse the action. */
  readonly preconditions?: readonly Precondition<NoInfer<z.output<In>>>[]
  readonly run: (input: z.output<In>, context: ActionContext) => Promise<z.output<Out>>
  readonly probe?: (input: z.output<In>, context: ActionContext) => Promise<z.output<Out> | undefined>
  readonly disrupts?: (input: z.output<In>) => Disruption | Pause | Removal | undefined
  readonly harm?: (input: z.output<In>) => Omit<Harm, 'cluster'> | undefined
  readonly givesUp?: (input: z.output<In>, context: ActionContext) => Promise<OwnWrites | undefined>
  readonly copiesData?: (input: z.output<In>) => DataCopy
  readonly predict?: (input: z.output<In>, model: ClusterModel) => ClusterModel
  readonly oneChange?: true
}

const readRetry: RetrySpec = { attempts: 3, intervalMs: 500, backoff: 2 }
const effectRetry: RetrySpec = { attempts: 1, intervalMs: 1000, backoff: 2 }

// Converting the schemas of all actions would add a tenth to a worker's start, and most are never needed.
const inputSchemaOf = cached((input: z.ZodObject) => z.toJSONSchema(input, { io: 'input' }) as JsonSchema)
const outputSchemaOf = cached((output: z.ZodObject) => z.toJSONSchema(output) as JsonSchema)

/** Defines an action. Its types, documentation and input validation are all derived from the two schemas. */
export function defineAction<In extends z.ZodObject, Out extends z.ZodObject>(
  definition: Definition<In, Out>,
): Action {
  const { name, title, doc, effect, needs, subject, example, input, output, preconditions = [] } = definition
  const { service, complete, typedByStep, names, unattended, establishes, recovery, mayDisrupt } = definition
  const { needsNoMajority, replaces, backsUp, appliesTo } = definition
  const asInput = z.custom<z.output<In>>()
  const inputOf = cached(({ inputs }: Pick<PreconditionSpec, 'inputs'>) => partOf(input, inputs))
  return Object.freeze({
    ...{ name, title, doc, effect, needs, subject, example },
    ...defined({ service, complete, typedByStep, names, unattended, establishes, recovery, mayDisrupt }),
    ...defined({ needsNoMajority, replaces, backsUp, appliesTo }),
    ...(definition.harm && { declaresHarm: true as const }),
    get input() {
      return inputSchemaOf(input)
    },
    get output() {
      return outputSchemaOf(output)
    },
    timeoutMs: definition.timeoutMs ?? 60_000,
    retry: definition.retry ?? (effect === 'read' ? readRetry : effectRetry),
    // If the step declares the output type, the step also defines what the action does.
    ...((definition.opaque ?? definition.typedByStep) && { opaque: true as const }),
    ...(preconditions.length > 0 && { preconditions: preconditions.map(specOf) }),
    prepare: (raw: unknown) => prepared(definition, raw),
    bindPrecondition: (wanted: string, raw: Values) => {
      const precondition = preconditions.find((one) => one.name === wanted)
      return precondition && bind(precondition, asInput.parse(validated(name, inputOf(precondition), raw)))
    },
  })
}

/** Marks an action as a building block of the library. See `ActionSpec.internal`. */
export function asInternal(action: Action): Action {
  // Spreading the action would convert its schemas.
  const properties = {
    ...Object.getOwnPropertyDescriptors(action),
    internal: { value: true, enumerable: true },
  }
  const copy: Action = Object.create(Object.prototype, properties)
  return Object.freeze(copy)
}

function prepared<In extends z.ZodObject, Out extends z.ZodObject>(
  definition: Definition<In, Out>,
  raw: unknown,
): PreparedAction {
  const {
    preconditions = [],
    run,
    probe,
    disrupts,
    harm,
    givesUp,
    copiesData,
    predict,
    oneChange,
  } = definition
  const input = validated(definition.name, definition.input, raw)
  const disruption = disrupts?.(input)
  return {
    preconditions: preconditions.filter(({ failsEarly }) => !failsEarly).map((one) => bind(one, input)),
    run: (context) => run(input, context),
    ...(probe && { probe: (context: ActionContext) => probe(input, context) }),
    ...(disruption && { disrupts: disruption }),
    ...defined({ harm: harm?.(input) }),
    ...(givesUp && { givesUp: (context: ActionContext) => givesUp(input, context) }),
    ...(copiesData && { copiesData: copiesData(input) }),
    ...(predict && { predict: (model: ClusterModel) => predict(input, model) }),
    ...(oneChange && { oneChange }),
  }
}

function bind<Input>({ name, check }: Precondition<Input>, input: Input): BoundPrecondition {
  return { name, check: (context) => check(input, context) }
}

function specOf(precondition: Precondition<never>): PreconditionSpec {
  const { name, requires, inputs, establishedBy = [], onAnyHost } = precondition
  return { name, requires, inputs, establishedBy, ...(onAnyHost && { onAnyHost }) }
}

/** Returns the schema of the input fields that a precondition reads. */
const partOf = ({ shape }: z.ZodObject, fields: readonly string[]): z.ZodObject =>
  z.object(Object.fromEntries(Object.entries(shape).filter(([field]) => fields.includes(field))))

/** Parses an action's input. Throws an `InputError` that lists every invalid field. */
function validated<Schema extends z.ZodObject>(name: string, schema: Schema, raw: unknown): z.output<Schema> {
  const checked = schema.safeParse(raw)
  if (checked.success) return checked.data
  const fields = checked.error.issues.map(
    ({ path, message }) => `${path.map(String).join('.') || 'input'}: ${message}`,
  )
  throw new InputError(`Invalid input for ${name}: ${fields.join('; ')}.`)
}
