import { resolve } from 'node:path'
import { NoSuchRun } from '../../client/errors.ts'
import {
  type Command,
  type Invocation,
  type Local,
  type LocalPlace,
  NoRecord,
  NotOnRecord,
  UsageError,
} from '../command.ts'
import {
  flagsFor,
  localEnvironment,
  localPlace,
  localPlaces,
  notedOpen,
  placeOfRun,
} from '../stack/local-place.ts'
import { setting } from '../setting.ts'
import { shortId } from '../view/short-id.ts'
import { otherInventory, refuseOtherInventory } from '../files/inventory-file.ts'

const localFlags: Command['flags'] = {
  local: { type: 'boolean', help: "use this machine's own Temporal server, worker and record" },
  inventory: {
    type: 'string',
    value: 'FILE',
    help: 'for --local: the inventory (default: QUORATE_INVENTORY, else inventory.yaml)',
  },
}

/** For a command without `--local` that uses the worker or its audit log. */
export const onOwnInventory = (command: Command, purpose: Local['purpose'] = 'starts'): Command => ({
  ...command,
  run(invocation) {
    checkInventory(invocation, command, purpose)
    return command.run(invocation)
  },
})

/** Refuses a change, and warns of a listing, that concerns another inventory. A named run or audit log is unambiguous. */
function checkInventory(invocation: Invocation, command: Command, purpose: Local['purpose']): void {
  const { environment, flags, terminal } = invocation
  const record = command.flags['record'] && (flags.text('record') ?? setting(environment, 'QUORATE_AUDIT'))
  if (purpose === 'starts') refuseOtherInventory(environment)
  if (namedRun(invocation, command) !== undefined || record !== undefined) return
  if (purpose === 'continues') refuseOtherInventory(environment)
  const conflict = otherInventory(environment)
  if (conflict !== undefined) terminal.err(`Warning: ${conflict}`)
}

const namedRun = ({ positionals: [run] }: Invocation, { usage }: Command): string | undefined =>
  /^\[?RUN\b/.test(usage) ? run : undefined

/** Gives a command the flag `--local`. A command that names a local run needs no flag. */
export const orLocal = (purpose: Local['purpose'], command: Command): Command => ({
  ...command,
  flags: { ...localFlags, ...command.flags },
  async run(invocation) {
    const { environment } = invocation
    const place = chosenPlace(invocation, command)
    if (place === undefined) checkInventory(invocation, command, purpose)
    if (place === undefined)
      return command.run(invocation).catch((error: unknown) => {
        throw withLocalRuns(error, environment)
      })
    return command.run({
      ...invocation,
      environment: localEnvironment(place, environment),
      local: { ...place, purpose, leave: new AbortController() },
    })
  },
})

function chosenPlace(invocation: Invocation, command: Command): LocalPlace | undefined {
  const { flags, environment } = invocation
  const given = flags.text('inventory')
  if (flags.on('local'))
    return localPlace(given ?? setting(environment, 'QUORATE_INVENTORY') ?? 'inventory.yaml', environment)
  if (given !== undefined && command.flags['inventory'] === undefined)
    throw new UsageError('--inventory needs --local, because every other worker has its own inventory.')
  const run = namedRun(invocation, command)
  return run === undefined ? undefined : placeOfRun(run, environment)
}

/** Tells a person who has looked in vain that this machine has runs of its own. */
function withLocalRuns(error: unknown, environment: NodeJS.ProcessEnv): unknown {
  if (!(error instanceof Error)) return error
  const isMissing = [NoSuchRun, NotOnRecord, NoRecord].some((kind) => error instanceof kind)
  if (error.name !== 'Unreachable' && !isMissing) return error
  const named = setting(environment, 'QUORATE_INVENTORY')
  // The record of another inventory has nothing about the named one.
  const isOther = ({ inventory }: LocalPlace) =>
    error instanceof NoRecord && named !== undefined && inventory !== resolve(named)
  for (const place of localPlaces(environment)
    .filter((one) => !isOther(one))
    .slice(0, mostPlaces)) {
    const open = notedOpen(place).map(({ id }) => shortId(id))
    const what = open.length === 0 ? 'runs' : `open runs (${open.join(', ')})`
    error.message += `\nThis machine has ${what} of its own. To reach them, add: ${flagsFor(place)}`
  }
  return error
}

const mostPlaces = 10
