import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { Program } from '../../dsl/program/program.ts'

/** The files that the gateway shares with the workers. They are reread for each request. */
export interface GatewayFiles {
  /** The valid runbooks, by name. */
  programs(): Promise<ReadonlyMap<string, Program>>
  /** The file paths of the runbooks that have errors, by runbook name. */
  broken(): Promise<ReadonlyMap<string, string>>
  /** Undefined if the gateway has no inventory, in which case only the worker validates names. */
  inventory(): Promise<Pick<Inventory, 'clusters' | 'groups' | 'hosts'> | undefined>
  /** Throws if the policy cannot be read, which causes the request to be refused. */
  policy(): Promise<Policy>
}

export const brokenText = (name: string, file: string): string =>
  `Runbook "${name}" has errors. Run "quorate lint ${file}" to list them.`
