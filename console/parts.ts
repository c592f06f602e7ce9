import type { Archive } from '../audit/record/archive.ts'
import type { SiteOptions } from '../audit/site/site.ts'
import type { TemporalConnection } from '../client/connection.ts'
import type { Inventory } from '../dsl/inventory/inventory.ts'
import type { Policy } from '../dsl/policy/policy.ts'
import type { Program } from '../dsl/program/program.ts'
import type { ConsoleLogin } from './login.ts'

/** The console's dependencies. The console is stateless and rereads the files on every request. */
export interface ConsoleParts extends Pick<SiteOptions, 'ui' | 'verify' | 'log'> {
  readonly connection: TemporalConnection
  readonly store: Archive
  readonly login: ConsoleLogin
  readonly files: {
    /** The runbooks without errors, by name. */
    programs(): Promise<ReadonlyMap<string, Program>>
    inventory(): Promise<Inventory>
    policy(): Promise<Policy | undefined>
  }
}
