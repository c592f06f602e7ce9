import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { SendHttp } from '../../common/http/client.ts'
import type { CommandObserver, Hosts } from '../../host/ssh/hosts.ts'
import type { ActionContext, RecordedRuns, SharedInventory, SystemClients } from './action.ts'
import type { ClusterKind } from './kind.ts'
import type { ChangeRecord } from './preview-context.ts'
import type { Recorder, RecordPort } from './record.ts'

/** The connections, the inventory and the record that all actions of a worker share. */
export interface Environment {
  /** Reads the inventory anew for every call, so that an edit applies at once. */
  inventory(): Promise<Inventory>
  readonly shared?: SharedInventory | undefined
  readonly runs?: RecordedRuns | undefined
  /** Redacts secrets before it writes. */
  readonly record: RecordPort
  /** The time for retries when an event cannot be written. Default 10 s. */
  readonly recordWaitMs?: number | undefined
  /** Returns the connections to the hosts of an inventory. They are reused until the hosts change. */
  hosts(inventory: Inventory): Hosts
  readonly system: BuiltInSystem
  readonly http: SendHttp
  /** The kinds of clusters that users have described, by name. Each call reads the file. Throws `InputError`. */
  readonly kinds: ReadonlyMap<string, () => ClusterKind>
  /** Closes all connections. */
  close(): Promise<void>
}

/** The system that a cluster runs if the inventory names no kind for it. The engine knows it only as this. */
export interface BuiltInSystem {
  readonly name: string
  readonly kind: ClusterKind
  /** Returns clients that record each change before they send it. */
  clients(inventory: Inventory, recorder: Recorder): SystemClients
  /** Returns clients that note changes instead of sending them. */
  previewClients(inventory: Inventory, record: ChangeRecord): SystemClients
  /**
   * Returns the observer of a host's commands, which puts on the host what a command needs, then calls `observer`. The hosts
   * of `bare` lack this observer. `at` is another address of the host.
   */
  prepareCommands(bare: ActionContext, observer?: CommandObserver): (at?: string) => CommandObserver
}
