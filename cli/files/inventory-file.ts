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

/** Throws `UsageError` if a run would go to a running `quorate up` whose inventory is not the one that is named. */
export function refuseOtherInventory(environment: NodeJS.ProcessEnv): void {
  const [named, up] = [namedInventory(environment), joinedUp(environment)]
  if (named === undefined || up === undefined || realPath(named) === realPath(up.inventory)) return
  throw new UsageError(
    `The inventory here is ${resolve(named)}, but \`quorate up\` runs with ${up.inventory}. Nothing was started.
For this one, use \`quorate run\` or \`quorate plan\` with --local. For the other: export QUORATE_INVENTORY=${argvText([up.inventory])}`,
  )
}

const realPath = (path: string): string => (existsSync(path) ? realpathSync(path) : resolve(path))
