import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { workerBackups } from '../../dsl/inventory/workers-machine.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { type LocalWorkspace, UsageError } from '../command.ts'
import { homeDirectory, stateDirectory } from '../home.ts'
import { shortId } from '../view/short-id.ts'
import { isDraft, makeDirectory, replaceFile } from '../../disk/durable.ts'

/**
 * The files of local runs. Each inventory has its own directory under `local/` in the home directory, so that a run
 * never continues against the hosts of a different inventory. Besides the Temporal database, the audit log and the
 * logs, the directory contains:
 *
 *   inventory   the path of the inventory
 *   owner.pem   the key that signs this user's start requests and decisions
 *   runs/ID     one note per run: the request digest while the run may be active, empty once it has finished
 */

/** Returns the `--local` directory for an inventory. Throws `UsageError` if the inventory does not exist. */
export function resolveLocalWorkspace(given: string, environment: NodeJS.ProcessEnv): LocalWorkspace {
  const inventory = resolve(given)
  if (!existsSync(inventory))
    throw new UsageError(
      `Inventory ${inventory} not found. Specify one with --inventory FILE, or generate one with \`quorate inventory discover HOST\`.`,
    )
  const name = createHash('sha256').update(realpathSync(inventory)).digest('hex').slice(0, 12)
  return { inventory, directory: join(homeDirectory(environment), 'local', name) }
}

export function prepareWorkspace({ directory, inventory }: LocalWorkspace): void {
  makeDirectory(join(directory, 'runs'), 0o700)
  replaceFile(join(directory, 'inventory'), inventory)
}

/** Returns the directories of all inventories that have been used with `--local`. */
export function listLocalWorkspaces(environment: NodeJS.ProcessEnv): readonly LocalWorkspace[] {
  const all = join(homeDirectory(environment), 'local')
  return namesIn(all)
    .map((name) => join(all, name))
    .filter((directory) => existsSync(join(directory, 'inventory')))
    .map((directory) => ({ directory, inventory: readFileSync(join(directory, 'inventory'), 'utf8') }))
}

/** Returns the state directory whose copies of backups belong to an inventory: a worker's, or else that of `--local`. */
export function workerState(inventory: string, environment: NodeJS.ProcessEnv): string {
  const local = listLocalWorkspaces(environment).filter((place) => place.inventory === resolve(inventory))
  const usual = stateDirectory(environment)
  return (
    [usual, ...local.map(({ directory }) => directory)].find((one) => existsSync(workerBackups(one))) ?? usual
  )
}

/** Finds a run's directory by its ID or by the short ID that commands print. */
export const findWorkspaceOfRun = (run: string, environment: NodeJS.ProcessEnv): LocalWorkspace | undefined =>
  listLocalWorkspaces(environment).find((place) =>
    notedRuns(place).some((id) => id === run || shortId(id) === run),
  )

/** Returns the runs that may be active, each with the digest of its start request. */
export const readOpenRunNotes = (place: LocalWorkspace) =>
  notedRuns(place)
    .map((id) => ({ id, request: readFileSync(noteOf(place, id), 'utf8') }))
    .filter(({ request }) => request !== '')

export const noteOpen = (place: LocalWorkspace, id: string, request: string): void =>
  replaceFile(noteOf(place, id), request)

export const noteEnded = (place: LocalWorkspace, id: string): void => replaceFile(noteOf(place, id), '')

/** Returns the flags that select this inventory from any working directory. */
export const flagsFor = ({ inventory }: Pick<LocalWorkspace, 'inventory'>): string =>
  `--local --inventory ${argvText([inventory])}`

/** Environment variables that point to a shared Quorate installation, which may be down along with the cluster. */
const ofInstallation =
  /^(TEMPORAL_.*|QUORATE_(AUDIT|AUDIT_KEY|AUDIT_URL|ANCHORS|LISTEN|LOG|TASK_QUEUE|TEMPORAL_UI))$/

/** Returns an environment that confines commands and the worker to the given `--local` directory. */
export const localEnvironment = (
  place: LocalWorkspace,
  environment: NodeJS.ProcessEnv,
): NodeJS.ProcessEnv => ({
  ...Object.fromEntries(Object.entries(environment).filter(([name]) => !ofInstallation.test(name))),
  TEMPORAL_CONFIG_FILE: '/nonexistent/temporal.toml',
  QUORATE_HOME: place.directory,
  QUORATE_STATE: place.directory,
  QUORATE_INVENTORY: place.inventory,
})

const noteOf = ({ directory }: LocalWorkspace, id: string): string =>
  join(directory, 'runs', encodeURIComponent(id))

export const notedRuns = ({ directory }: LocalWorkspace): readonly string[] =>
  namesIn(join(directory, 'runs'))
    .filter((name) => !isDraft(name))
    .map(decodeURIComponent)

const namesIn = (directory: string): readonly string[] =>
  existsSync(directory) ? readdirSync(directory) : []
