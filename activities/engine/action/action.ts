import { z } from 'zod'
import type { ActionSpec, JsonSchema, PreconditionSpec } from '../../../dsl/program/action-spec.ts'
import type { ClusterModel } from '../../../dsl/inventory/cluster-model.ts'
import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { InventoryText } from '../../../dsl/inventory/inventory-parts.ts'
import type { MemberStatus } from '../../../dsl/inventory/member-status.ts'
import type { SafetyRule } from '../../../dsl/inventory/safety-rule.ts'
import type { Harm } from '../../../dsl/program/harm.ts'
import type { Effect, Json, RetrySpec } from '../../../dsl/program/program.ts'
import type { Values } from '../../../dsl/util/json.ts'
import type { ElsewhereRequest, Override, RunIdentity } from '../../../workflows/contract/ports.ts'
import type { Answer } from '../../common/answer.ts'
import { InputError } from '../../common/failure.ts'
import type { HttpAnswer, HttpRequest } from '../../common/http/client.ts'
import type { ProgramResult, LocalCommand } from '../../common/run-program.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'

/** The clients that the built-in system adds to every context. It declares them itself, by merging into this interface. */
// oxlint-disable-next-line typescript/no-empty-object-type, typescript/no-empty-interface -- see above
export interface SystemClients {}

export type TryPlan = (
  runbook: string,
  inputs: Readonly<Record<string, string>>,
) => Promise<string | undefined>

/** Other runs by their keys, as the audit log has them. */
export interface RecordedRuns {
  /** The runs whose end is not recorded. */
  open(): Promise<readonly string[]>
  idOf(key: string): Promise<string | undefined>
  /** The actions that a run has completed. */
  actionsOf(key: string): Promise<readonly { readonly action: string; readonly output: unknown }[]>
}

/** The context that an action's code gets beside its input. */
export interface ActionContext extends SystemClients {
  readonly run: RunIdentity
  /** The path of the step in this run, with iterations: `move[etcd-1]/stop`. */
  readonly step: string
  /** The state that the runbook expects of the cluster's quorum. */
  readonly quorum: 'kept' | 'lost'
  /** Guards that a person has overridden for this one call. */
  readonly overrides?: readonly Override[]
  /** The timeout of this attempt. */
  readonly timeoutMs: number
  readonly inventory: Inventory
  /**
   * Returns a host of the inventory, which connects on first use. `at` is another address of the host, where it must show
   * the same key. Throws `InputError` for an unknown name.
   */
  host(name: string, at?: string): RemoteHost
  /** Returns the state of every member of a cluster, whatever it runs. */
  members(cluster: string): Promise<readonly MemberStatus[]>
  /** Returns the rule that keeps a cluster safe. */
  rule(cluster: string): SafetyRule
  /** Sends an HTTP request from the worker. */
  http(request: HttpRequest): Promise<HttpAnswer>
  /** Runs an activity of other workers, once for each key, and returns its result. */
  callExternalActivity(call: ExternalActivityCall): Promise<Json>
  /** Plans a runbook. Returns why it would be refused, or `undefined`. Only a worker has the runbooks for that. */
  readonly tryPlan?: TryPlan
  /** Missing outside of a worker. */
  readonly runs?: RecordedRuns | undefined
  /** The worker of an earlier attempt at this step has died. */
  readonly isRepeated?: boolean
  /** Runs a program on the worker's machine. */
  program(program: LocalCommand): Promise<ProgramResult>
  /** Writes files of the worker, such as the inventory. */
  readonly files: WorkerFiles
  /** Aborts when the run is cancelled, the worker stops or the attempt times out. */
  readonly signal: AbortSignal
  /** Shows the progress of a long action to the person who watches. */
  progress(progress: Progress): void
}

/** The input of the workflow `quorateActivity`, with the key of the job. */
export type ExternalActivityCall = ElsewhereRequest & { readonly key: string }

export interface WorkerFiles {
  /** Replaces the text of a file. Links, owner and mode stay. Copies the former file to `copy`, unless that exists. */
  replace(file: string, text: string, copy: string): Promise<void>
  /** Missing outside of a worker. */
  readonly shared?: SharedInventory | undefined
}

/** The changes of the inventory that the record keeps for all workers. */
export interface SharedInventory {
  /** Returns the files of the inventory with these changes. */
  texts(): Promise<readonly InventoryText[]>
  canKeep(): Promise<Answer>
  keep(edit: SharedEdit): Promise<void>
  /** Notes that the files have the changes of this run. Never throws. */
  noteWritten(run: string): Promise<void>
}

export interface SharedEdit {
  readonly cluster: string
  readonly run: string
  /** For people: "etcd-1 is on h4". */
  readonly says: string
  /** All files of the inventory. */
  readonly before: readonly InventoryText[]
  readonly after: readonly InventoryText[]
  /** The files of this worker get the change too. */
  readonly isWritten: boolean
}

export interface Progress {
  readonly text: string
  /** Set while the condition of a gate is true. */
  readonly holds?: true
  readonly done?: number
  readonly total?: number
  readonly unit?: 'bytes' | 'members' | 'entries'
  /** The latest state of the members. */
  readonly members?: readonly MemberStatus[]
  /** The time of that state, in milliseconds since 1970. */
  readonly atMs?: number
}

/**
 * A typed function of the catalogue. Temporal runs it as an activity of the same name.
 * An action may run twice, because a worker can die after it acted and before it reported. The second run must reach
 * the same state: through `probe`, through a remote job, or because the action is idempotent.
 */
export interface Action extends ActionSpec {
  /** An example input. A test checks it, and the reference shows it. */
  readonly example: Readonly<Record<string, Json>>
  /**
   * Completes the partial output that a runbook's test gives. Needed where fields of the output depend on each other, or on the input.
   */
  readonly complete?: (given: Values, input?: Values) => Json
  /** A user has described it in a file. */
  readonly ofUser?: true
  /** For an action of the user's: the inputs whose values are checked at the start of a run. */
  readonly names?: Readonly<Record<string, NameKind>>
  /** Checks an input. Throws an `InputError` that names every invalid field. */
  readonly prepare: (raw: unknown) => PreparedAction
  /** Binds one precondition to the fields that it reads. Throws an `InputError` if one of them is invalid. */
  readonly bindPrecondition?: (
    name: string,
    raw: Readonly<Record<string, Json>>,
  ) => BoundPrecondition | undefined
}

/**
 * Something that a changing action needs. The plan, the start of a run and the action itself evaluate the same check.
 * `Input` has only the fields that the check reads, so that it can run before the other inputs are known.
 */
export interface Precondition<Input> {
  /** Unique in the catalogue, such as `data-directory-free`. */
  readonly name: string
  /** A sentence for the reference: "The host has no data directory." */
  readonly requires: string
  /** The fields of `Input`. */
  readonly inputs: readonly string[]
  /**
   * Actions that can make the check true. After such a step on the same host, or on no certain host, the check is left
   * to the action itself, because the answer at the start of the run would be out of date.
   */
  readonly establishedBy?: readonly string[]
  /** Set if those actions can make the check true from another host too. */
  readonly onAnyHost?: true
  /** Set if the action fails without any effect where this is false. It then saves the round trip of the check. */
  readonly failsEarly?: true
  /**
   * Only reads. An action may run twice, so the check must also pass when the action is half done, and when it is done
   * unless its `probe` sees that. Anything but `yes` refuses the action.
   */
  readonly check: (input: Input, context: ActionContext) => Promise<Answer>
}

/** A precondition with its input. */
export interface BoundPrecondition {
  readonly name: string
  readonly check: (context: ActionContext) => Promise<Answer>
}

/** An action bound to a valid input. */
export type NameKind = 'host' | 'cluster' | 'member' | 'secret'

export interface PreparedAction {
  readonly preconditions?: readonly BoundPrecondition[]
  readonly run: (context: ActionContext) => Promise<unknown>
  /** Returns the output if the effect already exists, else undefined. Called before every attempt. */
  readonly probe?: (context: ActionContext) => Promise<unknown>
  /** The member that a `disrupt` action takes out of service. The engine's guard checks it first. */
  readonly disrupts?: Disruption | Pause | Removal
  /** Set if the action stops the run's cluster or loses its data. Under a policy it needs an approval of that. */
  readonly harm?: Omit<Harm, 'cluster'>
  /** The cluster whose data the action copies. The engine's guard first checks that the data is right. */
  readonly copiesData?: DataCopy
  /** Predicts the cluster after the action succeeded. Missing if the action changes nothing that the model contains. */
  readonly predict?: (model: ClusterModel) => ClusterModel
  /** The action makes at most one change, so a plan that shows one is complete. */
  readonly oneChange?: true
}

/** The member on a host goes out of service. */
export interface Disruption {
  readonly cluster: string
  readonly host: string
  /** The runbook allows an outage of the whole cluster if this is its only voter. */
  readonly alone?: boolean
}

/** A member stops answering for a while, for example during a defragmentation. */
export interface Pause {
  readonly cluster: string
  /** `outage`: the person accepts that the quorum is lost during the pause. */
  readonly pauses: { readonly member: string; readonly outage: boolean }
}

/** A member leaves for good. `margin` voters must be able to fail afterwards; it does not apply to a dead member. */
export interface Removal {
  readonly cluster: string
  readonly removes: { readonly member: string; readonly id: string; readonly margin: number }
}

/** The action copies all data of a cluster: from one of its members to a backup, or from the leader to a new member. */
export interface DataCopy {
  readonly cluster: string
  readonly by: 'backup' | 'member'
}

export interface Definition<In extends z.ZodObject, Out extends z.ZodObject> {
  readonly name: string
  readonly title: string
  readonly doc: string
  readonly effect: Effect
  readonly subject: readonly string[]
  readonly input: In
  readonly output: Out
  readonly example: Readonly<Record<string, Json>>
  /** Default 60 s. */
  readonly timeoutMs?: number
  /** Default: 3 attempts for a read, else 1. An attempt whose worker died is always repeated. */
  readonly retry?: RetrySpec
  /** Every reason for which a changing action refuses, other than the engine's guards. */
  readonly preconditions?: readonly Precondition<NoInfer<z.output<In>>>[]
  readonly run: (input: z.output<In>, context: ActionContext) => Promise<z.output<Out>>
  readonly probe?: (input: z.output<In>, context: ActionContext) => Promise<z.output<Out> | undefined>
  readonly disrupts?: (input: z.output<In>) => Disruption | Pause | Removal | undefined
  readonly harm?: (input: z.output<In>) => Omit<Harm, 'cluster'>
  readonly copiesData?: (input: z.output<In>) => DataCopy
  readonly complete?: (given: Values, input?: Values) => Json
  readonly typedByStep?: true
  readonly opaque?: true
  readonly predict?: (input: z.output<In>, model: ClusterModel) => ClusterModel
  readonly oneChange?: true
}

const readRetry: RetrySpec = { attempts: 3, intervalMs: 500, backoff: 2 }
const effectRetry: RetrySpec = { attempts: 1, intervalMs: 1000, backoff: 2 }

/** Makes an action. Its types, documentation and input check all come from the two schemas. */
export function defineAction<In extends z.ZodObject, Out extends z.ZodObject>(
  definition: Definition<In, Out>,
): Action {
  const { name, title, doc, effect, subject, example, input, output, preconditions = [] } = definition
  return Object.freeze({
    name,
    title,
    doc,
    effect,
    subject,
    example,
    input: z.toJSONSchema(input, { io: 'input' }) as JsonSchema,
    output: z.toJSONSchema(output) as JsonSchema,
    timeoutMs: definition.timeoutMs ?? 60_000,
    retry: definition.retry ?? (effect === 'read' ? readRetry : effectRetry),
    ...(definition.complete && { complete: definition.complete }),
    ...(definition.typedByStep && { typedByStep: definition.typedByStep }),
    // A step that declares the output also says what is done.
    ...((definition.opaque ?? definition.typedByStep) && { opaque: true as const }),
    ...(preconditions.length > 0 && { preconditions: preconditions.map(specOf) }),
    prepare: (raw: unknown) => prepared(definition, raw),
    bindPrecondition: (wanted: string, raw: Readonly<Record<string, Json>>) => {
      const precondition = preconditions.find((one) => one.name === wanted)
      return precondition && bind(precondition, partOfInput(definition, precondition.inputs, raw))
    },
  })
}

function prepared<In extends z.ZodObject, Out extends z.ZodObject>(
  {
    name,
    input: schema,
    preconditions = [],
    run,
    probe,
    disrupts,
    harm,
    copiesData,
    predict,
    oneChange,
  }: Definition<In, Out>,
  raw: unknown,
): PreparedAction {
  const checked = schema.safeParse(raw)
  if (!checked.success)
    throw new InputError(`${name} cannot run with this input: ${invalidFields(checked.error)}.`)
  const input = checked.data
  const disruption = disrupts?.(input)
  return {
    preconditions: preconditions.filter(({ failsEarly }) => !failsEarly).map((one) => bind(one, input)),
    run: (context) => run(input, context),
    ...(probe && { probe: (context: ActionContext) => probe(input, context) }),
    ...(disruption && { disrupts: disruption }),
    ...(harm && { harm: harm(input) }),
    ...(copiesData && { copiesData: copiesData(input) }),
    ...(predict && { predict: (model: ClusterModel) => predict(input, model) }),
    ...(oneChange && { oneChange }),
  }
}

function bind<Input>({ name, check }: Precondition<Input>, input: Input): BoundPrecondition {
  return { name, check: (context) => check(input, context) }
}

function specOf({
  name,
  requires,
  inputs,
  establishedBy = [],
  onAnyHost,
}: Precondition<never>): PreconditionSpec {
  return { name, requires, inputs, establishedBy, ...(onAnyHost && { onAnyHost }) }
}

/** Checks some fields of an input, and fills in their defaults. A precondition reads no others. */
function partOfInput<In extends z.ZodObject>(
  { name, input }: { readonly name: string; readonly input: In },
  fields: readonly string[],
  raw: Readonly<Record<string, Json>>,
): z.output<In> {
  const shape = Object.fromEntries(Object.entries(input.shape).filter(([field]) => fields.includes(field)))
  const checked = z.object(shape).safeParse(raw)
  if (checked.success) return z.custom<z.output<In>>().parse(checked.data)
  throw new InputError(`${name} cannot run with this input: ${invalidFields(checked.error)}.`)
}

function invalidFields({ issues }: z.ZodError): string {
  return issues.map(({ path, message }) => `${path.map(String).join('.') || 'input'}: ${message}`).join('; ')
}
