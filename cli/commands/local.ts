import { resolve } from 'node:path'
import { NoSuchRun } from '../../client/errors.ts'
import {
  type Command,
  type Invocation,
  type Local,
  type LocalWorkspace,
  NoAuditLog,
  NotInAuditLog,
  UsageError,
  setting,
} from '../command.ts'
import {
  flagsFor,
  localEnvironment,
  resolveLocalWorkspace,
  listLocalWorkspaces,
  readOpenRunNotes,
  findWorkspaceOfRun,
} from '../stack/local-place.ts'
import { shortId } from '../view/short-id.ts'
import { otherInventory, ownInventory, refuseOtherInventory } from '../files/inventory-file.ts'
import { joinedUp } from '../home.ts'

const localFlags = {
  local: { help: 'use a local Temporal server, worker and audit log' },
  inventory: {
    value: 'FILE',
    help: 'with --local: the inventory (default: QUORATE_INVENTORY, or inventory.yaml if unset)',
  },
}

/** Adds the inventory check to a command that has no `--local` flag but uses the worker or its audit log. */
export const withInventoryCheck = (command: Command, purpose: Local['purpose'] = 'starts'): Command => ({
  ...command,
  run(invocation) {
    checkInventory(invocation, command, purpose)
    return command.run(invocation)
  },
})

/**
 * Checks whether the command would use a different inventory from the one specified. If so, commands that make changes
 * fail and read-only commands print a warning. The check is skipped if a run or an audit log is named, unless the
 * command starts a run.
 */
function checkInventory(invocation: Invocation, command: Command, purpose: Local['purpose']): void {
  const { environment, flags, terminal } = invocation
  const record = command.flags?.['record'] && (flags.text('record') ?? setting(environment, 'QUORATE_AUDIT'))
  if (purpose === 'starts') refuseOtherInventory(environment)
  if (namedRun(invocation, command) !== undefined || record !== undefined) return
  if (purpose === 'continues') refuseOtherInventory(environment)
  const conflict = otherInventory(environment)
  if (conflict !== undefined) terminal.err(`Warning: ${conflict}`)
}

const namedRun = ({ positionals: [run], flags }: Invocation, { usage = '' }: Command): string | undefined =>
  /^\[?RUN\b/.test(usage) ? run : (flags.text('like') ?? flags.text('run'))

/** Adds the `--local` flag to a command. The flag is implied when the command refers to a local run. */
export const orLocal = (purpose: Local['purpose'], command: Command, checkedAs = purpose): Command => ({
  ...command,
  flags: { ...localFlags, ...command.flags },
  async run(invocation) {
    const { environment } = invocation
    const place = chosenPlace(invocation, command)
    if (place === undefined) {
      checkInventory(invocation, command, checkedAs)
      return command.run(invocation).catch((error: unknown) => {
        throw withLocalRuns(error, environment)
      })
    }
    return command.run({
      ...invocation,
      environment: localEnvironment(place, environment),
      local: { ...place, purpose, leave: new AbortController() },
    })
  },
})

function chosenPlace(invocation: Invocation, command: Command): LocalWorkspace | undefined {
  const { flags, environment } = invocation
  const given = flags.text('inventory')
  if (flags.on('local')) return resolveLocalWorkspace(ownInventory(given, environment), environment)
  if (given !== undefined && command.flags?.['inventory'] === undefined)
    throw new UsageError('--inventory requires --local, because other workers use their own inventory.')
  const run = namedRun(invocation, command)
  return run === undefined ? undefined : findWorkspaceOfRun(run, environment)
}

/** Adds a hint about local runs on this machine to "not found" and "unreachable" errors. */
function withLocalRuns(error: unknown, environment: NodeJS.ProcessEnv): unknown {
  if (!(error instanceof Error)) return error
  const isMissing = [NoSuchRun, NotInAuditLog, NoAuditLog].some((kind) => error instanceof kind)
  if (error.name !== 'Unreachable' && !isMissing) return error
  const named = setting(environment, 'QUORATE_INVENTORY')
  // If an inventory was specified, do not suggest the audit logs of other inventories.
  const isOther = ({ inventory }: LocalWorkspace) =>
    error instanceof NoAuditLog && named !== undefined && inventory !== resolve(named)
  for (const place of listLocalWorkspaces(environment)
    .filter((one) => !isOther(one) && one.directory !== joinedUp(environment)?.state)
    .slice(0, mostPlaces)) {
    const open = readOpenRunNotes(place).map(({ id }) => shortId(id))
    const what = open.length === 0 ? 'runs' : `active runs (${open.join(', ')})`
    error.message += `\nThere are ${what} stored locally on this machine. To access them, add: ${flagsFor(place)}`
  }
  return error
}

const mostPlaces = 10
