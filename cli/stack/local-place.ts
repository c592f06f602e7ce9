import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { argvText } from '../../dsl/util/argv-text.ts'
import { type LocalPlace, UsageError } from '../command.ts'
import { homeDirectory } from '../home.ts'
import { shortId } from '../view/short-id.ts'

/**
 * The files of `--local`. Each inventory has a directory of its own below `local/` in the home, so that a run never goes
 * on with the hosts of another inventory. Beside Temporal's database, the record and the logs it has:
 *
 *   inventory   the path of the inventory
 *   owner.pem   the key with which this user signs starts
 *   runs/ID     a note for each run: what started it while it may be open, and nothing once it has ended
 */

/** Throws `UsageError` if the inventory does not exist. */
export function localPlace(given: string, environment: NodeJS.ProcessEnv): LocalPlace {
  const inventory = resolve(given)
  if (!existsSync(inventory))
    throw new UsageError(
      `There is no inventory ${inventory}. Name yours with --inventory FILE, or write it with \`quorate inventory discover HOST\`.`,
    )
  const name = createHash('sha256').update(realpathSync(inventory)).digest('hex').slice(0, 12)
  return { inventory, directory: join(homeDirectory(environment), 'local', name) }
}

export function preparePlace({ directory, inventory }: LocalPlace): void {
  mkdirSync(join(directory, 'runs'), { recursive: true, mode: 0o700 })
  writeFileSync(join(directory, 'inventory'), inventory)
}

/** The places of all inventories that were used with `--local`. */
export function localPlaces(environment: NodeJS.ProcessEnv): readonly LocalPlace[] {
  const all = join(homeDirectory(environment), 'local')
  return namesIn(all)
    .map((name) => join(all, name))
    .filter((directory) => existsSync(join(directory, 'inventory')))
    .map((directory) => ({ directory, inventory: readFileSync(join(directory, 'inventory'), 'utf8') }))
}

/** Finds the place of a run by its ID, or by the letters at its end that commands print. */
export const placeOfRun = (run: string, environment: NodeJS.ProcessEnv): LocalPlace | undefined =>
  localPlaces(environment).find((place) => notedRuns(place).some((id) => id === run || shortId(id) === run))

/** The runs that may be open, each with the digest of the request that started it. */
export const notedOpen = (place: LocalPlace): readonly { readonly id: string; readonly request: string }[] =>
  notedRuns(place)
    .map((id) => ({ id, request: readFileSync(noteOf(place, id), 'utf8') }))
    .filter(({ request }) => request !== '')

export const noteOpen = (place: LocalPlace, id: string, request: string): void =>
  writeFileSync(noteOf(place, id), request, { flush: true })

export const noteEnded = (place: LocalPlace, id: string): void => writeFileSync(noteOf(place, id), '')

/** The flags with which a command reaches a place from any directory. */
export const flagsFor = ({ inventory }: Pick<LocalPlace, 'inventory'>): string =>
  `--local --inventory ${argvText([inventory])}`

/** The settings of a company's installation, which may be as dead as the cluster. */
const ofInstallation =
  /^(TEMPORAL_.*|QUORATE_(AUDIT|AUDIT_KEY|AUDIT_URL|ANCHORS|LISTEN|LOG|TASK_QUEUE|TEMPORAL_UI))$/

/** Returns the settings with which commands and the worker use a place and nothing else. */
export const localEnvironment = (place: LocalPlace, environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv => ({
  ...Object.fromEntries(Object.entries(environment).filter(([name]) => !ofInstallation.test(name))),
  TEMPORAL_CONFIG_FILE: '/nonexistent/temporal.toml',
  QUORATE_HOME: place.directory,
  QUORATE_STATE: place.directory,
  QUORATE_INVENTORY: place.inventory,
})

const noteOf = ({ directory }: LocalPlace, id: string): string =>
  join(directory, 'runs', encodeURIComponent(id))

const notedRuns = ({ directory }: LocalPlace): readonly string[] =>
  namesIn(join(directory, 'runs')).map(decodeURIComponent)

const namesIn = (directory: string): readonly string[] =>
  existsSync(directory) ? readdirSync(directory) : []
