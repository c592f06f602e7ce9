import { existsSync, realpathSync } from 'node:fs'
import { resolve } from 'node:path'
import { argvText } from '../../dsl/util/argv-text.ts'
import { UsageError, setting } from '../command.ts'
import { joinedUp } from '../home.ts'

/** Returns the inventory specified by the environment or found in the current directory. */
const namedInventory = (environment: NodeJS.ProcessEnv): string | undefined =>
  setting(environment, 'QUORATE_INVENTORY') ?? ['inventory.yaml'].find((file) => existsSync(file))

/** Returns the first available of: `given`, `$QUORATE_INVENTORY`, `inventory.yaml`, the inventory of `quorate up`. */
export const inventoryFile = (given: string | undefined, environment: NodeJS.ProcessEnv): string =>
  resolve(given ?? namedInventory(environment) ?? joinedUp(environment)?.inventory ?? 'inventory.yaml')

/** Like `inventoryFile`, but never falls back to the inventory of `quorate up`, which may belong to a lab. */
export const ownInventory = (given: string | undefined, environment: NodeJS.ProcessEnv): string =>
  resolve(given ?? namedInventory(environment) ?? 'inventory.yaml')

/** The flag that selects the inventory. */
export const inventoryFlag = {
  value: 'FILE',
  help: 'the inventory (default: QUORATE_INVENTORY, or inventory.yaml if unset)',
}

/** Describes the conflict if commands would go to a running `quorate up` that uses a different inventory. */
export function otherInventory(environment: NodeJS.ProcessEnv): string | undefined {
  const [named, up] = [namedInventory(environment), joinedUp(environment)]
  if (named === undefined || up === undefined || realPath(named) === realPath(up.inventory)) return undefined
  const here = `${resolve(named)}${existsSync(named) ? '' : ' (which does not exist)'}`
  return `The current inventory is ${here}, but this command would go to \`quorate up\`, which uses ${up.inventory}.
To use the current inventory, add --local if the command supports it. To use the other one, run: export QUORATE_INVENTORY=${argvText([up.inventory])}`
}

/** Throws `UsageError` to prevent changes being made against a different inventory. */
export function refuseOtherInventory(environment: NodeJS.ProcessEnv): void {
  const conflict = otherInventory(environment)
  if (conflict !== undefined) throw new UsageError(`Nothing was changed. ${conflict}`)
}

const realPath = (path: string): string => (existsSync(path) ? realpathSync(path) : resolve(path))
