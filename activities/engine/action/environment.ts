import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { SendHttp } from '../../common/http/client.ts'
import type { CommandObserver, Hosts } from '../../host/ssh/hosts.ts'
import type { ActionContext, RecordedRuns, SharedInventory, SystemClients } from './action.ts'
import type { ClusterKind } from './kind.ts'
import type { ChangeRecord } from './preview-context.ts'
import type { Recorder, RecordPort } from './record.ts'

/** The connections, inventory and audit log shared by all actions in a worker. */
export interface Environment {
  /** Rereads the inventory on every call, so that edits take effect immediately. */
  inventory(): Promise<Inventory>
  readonly shared?: SharedInventory | undefined
  readonly runs?: RecordedRuns | undefined
  /** Redacts secrets before writing. */
  readonly record: RecordPort
  /** How long a step waits while the audit log is unavailable. Default 5 min. */
  readonly recordWaitMs?: number | undefined
  /** Returns the connections to an inventory's hosts. Connections are reused until the host settings change. */
  hosts(inventory: Inventory): Hosts
  readonly system: BuiltInSystem
  readonly http: SendHttp
  /** Custom cluster kinds by name. Each call rereads the file. Throws `InputError`. */
  readonly kinds: ReadonlyMap<string, () => ClusterKind>
  /** Closes all connections. */
  close(): Promise<void>
}

/**
 * The system (etcd) that a cluster runs if the inventory specifies no kind. The engine depends only on this interface.
 */
export interface BuiltInSystem {
  readonly name: string
  readonly kind: ClusterKind
  /** Returns clients that record each change before sending it. */
  clients(inventory: Inventory, recorder: Recorder): SystemClients
  /** Returns clients that collect changes instead of sending them. */
  previewClients(inventory: Inventory, record: ChangeRecord): SystemClients
  /**
   * Returns a command observer that copies whatever a command needs to the host and then calls `observer`. The hosts in
   * `bare` do not have this observer. `at` is an alternative address of the host.
   */
  prepareCommands(bare: ActionContext, observer?: CommandObserver): (at?: string) => CommandObserver
}
