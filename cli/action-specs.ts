import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ActionSpec, Catalogue } from '../dsl/program/action-spec.ts'
import { directoriesIn } from './files/directories-in.ts'
import { joinedUp } from './home.ts'

/** The build writes this file (`bundle.mjs`). Without a build, the actions themselves are loaded. */
const builtSpecs = join(import.meta.dirname, '..', 'catalogue.json')

let builtIn: Promise<Catalogue> | undefined

/** Returns the specs of all actions: those of Quorate, and the valid ones of the user. */
export const loadActionSpecs = async (environment: NodeJS.ProcessEnv): Promise<Catalogue> =>
  (await loadActions(environment)).catalogue

/** Also returns the files of the user that cannot be used, each with the reason. */
export async function loadActions(environment: NodeJS.ProcessEnv): Promise<{
  readonly catalogue: Catalogue
  readonly problems: readonly string[]
  /** The files of the user's valid actions, by name. */
  readonly files: ReadonlyMap<string, string>
}> {
  // Reading the built file is much faster than loading the actions.
  builtIn ??= existsSync(builtSpecs)
    ? readSpecs()
    : import('../activities/catalogue.ts').then(({ catalogue }) => catalogue)
  const catalogue = await builtIn
  const directories = actionDirectories(environment)
  if (directories.length === 0) return { catalogue, problems: [], files: new Map() }
  const { loadOwn } = await import('../worker/runbooks/own-actions.ts')
  const { actions, problems, broken } = await loadOwn(directories, catalogue)
  const specs = new Map([...catalogue, ...actions.map(({ spec }) => [spec.name, spec] as const)])
  return {
    catalogue: Object.assign(specs, { broken }),
    problems,
    files: new Map(actions.map(({ spec, file }) => [spec.name, file])),
  }
}

export const actionDirectories = (environment: NodeJS.ProcessEnv): readonly string[] =>
  directoriesIn(environment['QUORATE_ACTIONS'] ?? joinedUp(environment)?.actions ?? '')

async function readSpecs(): Promise<Catalogue> {
  const specs: readonly ActionSpec[] = JSON.parse(await readFile(builtSpecs, 'utf8'))
  return new Map(specs.map((spec) => [spec.name, spec]))
}
