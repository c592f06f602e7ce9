import type { ByPlugin } from '../dsl/plugins.ts'
import { backups } from './etcd/backups.ts'
import { inventoryDiscover } from './etcd/inventory-discover.ts'
import { newRunbookFiles } from './etcd/new-runbook.ts'
import type { CliPlugin } from './plugin.ts'

export const cliPlugins: ByPlugin<CliPlugin> = {
  etcd: { commands: [backups, inventoryDiscover], starter: newRunbookFiles },
  kubernetes: {},
}
