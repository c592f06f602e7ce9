import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { Program } from '../../dsl/program/program.ts'

/** The files that the workers also read. The gateway reads them again for each request. */
export interface GatewayFiles {
  /** The runbooks without errors, by name. */
  programs(): Promise<ReadonlyMap<string, Program>>
  /** The files of the runbooks with errors, by the name of the runbook. */
  broken(): Promise<ReadonlyMap<string, string>>
  /** Undefined when the gateway has no inventory. Then only the worker checks names. */
  inventory(): Promise<Pick<Inventory, 'clusters' | 'groups' | 'hosts'> | undefined>
  /** Throws when the policy cannot be read, and the request is refused. */
  policy(): Promise<Policy>
}

export const brokenText = (name: string, file: string): string =>
  `The runbook "${name}" has errors, which "quorate lint ${file}" lists.`
