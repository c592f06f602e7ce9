import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { SendHttp } from '../../common/http/client.ts'
import type { CommandObserver, Hosts } from '../../host/ssh/hosts.ts'
import type { ActionContext, RecordedRuns, SharedInventory, SystemClients } from './action.ts'
import type { ClusterKind } from './kind.ts'
import type { ChangeRecord } from './preview-context.ts'
import type { Recorder, RecordPort } from './record.ts'

/** The connections that plugins add for their work outside actions, using TypeScript declaration merging. */
// oxlint-disable-next-line typescript/no-empty-object-type, typescript/no-empty-interface -- see above
export interface SystemPools {}

/** The connections, inventory and audit log shared by all actions in a worker. */
export interface Environment extends SystemPools {
  /** Rereads the inventory on every call, so that edits take effect immediately. */
  inventory(): Promise<Inventory>
  readonly shared?: SharedInventory | undefined
  readonly runs?: RecordedRuns | undefined
  readonly stateDirectory?: string | undefined
  readonly isWorkerTemporary?: boolean | undefined
  /** Redacts secrets before writing. */
  readonly record: RecordPort
  /** How long a step waits while the audit log is unavailable. Default 5 min. */
  readonly recordWaitMs?: number | undefined
  /** Returns the connections to an inventory's hosts. Connections are reused until the host settings change. */
  hosts(inventory: Inventory): Hosts
  readonly connections: readonly SystemConnections[]
  readonly http: SendHttp
  /** Returns the current cluster kinds by name. A kind whose file is invalid throws `InputError`. */
  readonly kinds: () => ReadonlyMap<string, () => ClusterKind>
  /** Closes all connections. */
  close(): Promise<void>
}

export interface SystemConnections {
  readonly pools: Partial<SystemPools>
  /** Returns clients that record each change before sending it. */
  clients(inventory: Inventory, recorder: Recorder): Partial<SystemClients>
  /** Returns clients that collect changes instead of sending them. */
  previewClients(inventory: Inventory, record: ChangeRecord): Partial<SystemClients>
  /**
   * Returns a command observer that copies whatever a command needs to the host and then calls `observer`. The hosts in
   * `bare` do not have this observer.
   */
  prepareCommands(bare: ActionContext, observer: ObserverAt): ObserverAt
  close(): void
}

/** `at` is an alternative address of the host. */
export type ObserverAt = (at?: string) => CommandObserver | undefined

/** Joins the parts that the plugins have added to an interface. */
export const mergePluginParts = <Whole>(parts: readonly Partial<Whole>[]): Whole =>
  Object.assign({}, ...parts)
