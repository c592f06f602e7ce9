import { existsSync, realpathSync } from 'node:fs'
import { resolve } from 'node:path'
import { argvText } from '../../dsl/util/argv-text.ts'
import { UsageError } from '../command.ts'
import { joinedUp } from '../home.ts'
import { setting } from '../setting.ts'

/** The inventory that the environment or the current directory names. */
const namedInventory = (environment: NodeJS.ProcessEnv): string | undefined =>
  setting(environment, 'QUORATE_INVENTORY') ?? ['inventory.yaml'].find((file) => existsSync(file))

/** Returns the given inventory, `$QUORATE_INVENTORY`, `inventory.yaml` if it exists, or that of a running `quorate up`. */
export const inventoryFile = (given: string | undefined, environment: NodeJS.ProcessEnv): string =>
  resolve(given ?? namedInventory(environment) ?? joinedUp(environment)?.inventory ?? 'inventory.yaml')

/** Describes the conflict if the commands go to a running `quorate up` whose inventory is not the named one. */
export function otherInventory(environment: NodeJS.ProcessEnv): string | undefined {
  const [named, up] = [namedInventory(environment), joinedUp(environment)]
  if (named === undefined || up === undefined || realPath(named) === realPath(up.inventory)) return undefined
  const here = `${resolve(named)}${existsSync(named) ? '' : ' (which does not exist)'}`
  return `The inventory here is ${here}, but this command goes to \`quorate up\`, which runs with ${up.inventory}.
For this one, add --local where the command has it. For the other: export QUORATE_INVENTORY=${argvText([up.inventory])}`
}

/** Throws `UsageError` instead of changing something under another inventory. */
export function refuseOtherInventory(environment: NodeJS.ProcessEnv): void {
  const conflict = otherInventory(environment)
  if (conflict !== undefined) throw new UsageError(`Nothing was done. ${conflict}`)
}

const realPath = (path: string): string => (existsSync(path) ? realpathSync(path) : resolve(path))
