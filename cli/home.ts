import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import { readRunningUp, type RunningUp, unlessElsewhere, upFile } from '../client/running-up.ts'
import { quorateHome } from '../disk/home.ts'
import { startedTicks } from '../disk/process.ts'
import { UsageError, setting } from './command.ts'
import { recordOf } from '../dsl/util/json.ts'

/** Returns `quorateHome`. Throws `UsageError` for a relative path. */
export function homeDirectory(environment: NodeJS.ProcessEnv): string {
  const own = setting(environment, 'QUORATE_HOME')
  if (own !== undefined && !isAbsolute(own))
    throw new UsageError(`QUORATE_HOME is "${own}", but must be an absolute path. Correct it or unset it.`)
  return quorateHome(environment)
}

/**
 * Describes a running `quorate up`, `demo --keep` or `--local` command. Other commands read this description from a
 * file, so they need no configuration.
 */
export interface Up extends RunningUp {
  /** `local` uses a real inventory and no lab. */
  readonly command: 'up' | 'demo' | 'local'
  /** ISO 8601 time in UTC. */
  readonly since: string
  readonly uiUrl: string
  readonly inventory: string
  /** The etcd version in the lab. */
  readonly etcd?: string
  /** A newer etcd version whose binaries are available to the worker. */
  readonly upgrade?: string | undefined
  /** The worker's QUORATE_RUNBOOKS. */
  readonly runbooks?: string
  /** The worker's QUORATE_ACTIONS. */
  readonly actions?: string
  /** URL of the audit log pages. */
  readonly recordUrl?: string
  readonly consoleUrl?: string
  /** The console URL, including the login token. */
  readonly consoleLogin?: string
  /** Set if the Temporal UI and the audit log pages require the console's token too. */
  readonly token?: string
  readonly chat?: UpChat | undefined
  /** All clusters except the one in `next`. */
  readonly others?: readonly string[]
  /** A member move to suggest to the user. */
  readonly next?: { readonly cluster: string; readonly member: string; readonly to: string }
}

/** Adds the token to a link if it leads to one of these servers and they require it. Never log the result. */
export function loginLink({ token, uiUrl, recordUrl = '', consoleUrl = '' }: Up, link: string): string {
  const url = URL.parse(link)
  const isOwn = [uiUrl, recordUrl, consoleUrl].some((site) => URL.parse(site)?.origin === url?.origin)
  return token !== undefined && url && isOwn ? `${link}${url.search === '' ? '?' : '&'}token=${token}` : link
}

/** The Matrix server of `quorate up --chat`. */
export interface UpChat {
  readonly server: string
  /** The room ID and the bot's user ID. */
  readonly room: string
  readonly bot: string
  /** Directory with the bot's policy, store and log. */
  readonly state: string
  readonly people: Readonly<
    Record<string, { readonly userId: string; readonly token: string; readonly password?: string }>
  >
}

/** Returns the running `quorate up`, or undefined if there is none. Ignores a file left behind by a killed process. */
export function readUp(home: string): Up | undefined {
  const up = readRunningUp(home)
  return up && isUp(up) ? up : undefined
}

/** Returns the running `quorate up`, unless TEMPORAL_ADDRESS points to a different Temporal server. */
export const joinedUp = (environment: NodeJS.ProcessEnv): Up | undefined =>
  unlessElsewhere(readUp(homeDirectory(environment)), environment)

/** Returns the state directory of the running `quorate up`, or `persistentStateDirectory` if none is running. */
export const stateDirectory = (environment: NodeJS.ProcessEnv): string =>
  readUp(homeDirectory(environment))?.state ?? persistentStateDirectory(environment)

/** Returns `$QUORATE_STATE` or the home directory, regardless of whether `quorate up` is running. */
export const persistentStateDirectory = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_STATE') ?? homeDirectory(environment)

/** Writes `up.json` for other commands to read. Returns a function that removes it. */
export function announceUp(home: string, up: Up): () => void {
  mkdirSync(home, { recursive: true })
  const file = upFile(home)
  const noted = { ...up, startedTicks: startedTicks(up.pid) }
  writeFileSync(`${file}.new`, `${JSON.stringify(noted, null, 2)}\n`, { mode: 0o600 })
  renameSync(`${file}.new`, file)
  return () => {
    if (readUp(home)?.pid === up.pid) rmSync(file, { force: true })
  }
}

const isUp = (up: RunningUp): up is Up =>
  ['command', 'since', 'uiUrl', 'inventory'].every((key) => typeof recordOf(up)[key] === 'string')
