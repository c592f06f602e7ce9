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
import type { LocalUse } from '../stack/local-default.ts'
import { shortId } from '../view/short-id.ts'
import { otherInventory, ownInventory, refuseOtherInventory } from '../files/inventory-file.ts'
import { joinedUp } from '../home.ts'

const localFlags = {
  local: { help: 'run on this machine even if there is an installation, without its audit log' },
  inventory: {
    value: 'FILE',
    help: 'for local runs: the inventory (default: QUORATE_INVENTORY, or inventory.yaml if unset)',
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

/**
 * Lets a command run locally: with `--local`, if it names a local run, or if there is no sign of an installation. With
 * `use` unset, the last does not apply.
 */
export const orLocal = (
  purpose: Local['purpose'],
  command: Command,
  use?: LocalUse,
  checkedAs = purpose,
): Command => ({
  ...command,
  flags: { ...localFlags, ...command.flags },
  async run(invocation) {
    const { environment, flags, terminal } = invocation
    const named = namedPlace(invocation, command)
    const mayDefault = named === undefined && use !== undefined && !namesOtherLog(invocation, command)
    const chosen = mayDefault
      ? await (
          await import('../stack/local-default.ts')
        ).chooseLocalDefault(invocation, use, command.name === 'plan')
      : {}
    const place = 'place' in chosen ? chosen.place : named
    if (place === undefined) {
      if (flags.on('inventory') && command.flags?.['inventory'] === undefined)
        throw new UsageError('--inventory requires --local, because other workers use their own inventory.')
      checkInventory(invocation, command, checkedAs)
      return command.run(invocation).catch((error: unknown) => {
        const advice = 'advice' in chosen ? chosen.advice : undefined
        if (advice && error instanceof Error && error.name === 'Unreachable') error.message += `\n${advice}`
        throw withLocalRuns(error, environment)
      })
    }
    if (named === undefined) terminal.err(`Running locally, with the audit log in ${place.directory}.`)
    return command.run({
      ...invocation,
      environment: localEnvironment(place, environment),
      local: { ...place, purpose, leave: new AbortController(), isDefault: named === undefined },
    })
  },
})

/** True if the command line names an audit log or a bundle. */
const namesOtherLog = ({ flags, positionals }: Invocation, { usage = '' }: Command): boolean =>
  flags.on('record') || (/^\[?(BUNDLE|URL)\b/.test(usage) && positionals.length > 0)

function namedPlace(invocation: Invocation, command: Command): LocalWorkspace | undefined {
  const { flags, environment } = invocation
  if (flags.on('local'))
    return resolveLocalWorkspace(ownInventory(flags.text('inventory'), environment), environment)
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
