import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { isAbsolute, join } from 'node:path'
import { isAlive } from '../lab/lock.ts'
import { UsageError } from './command.ts'
import { setting } from './setting.ts'

/** Returns the state directory of Quorate: `$QUORATE_HOME`, `$XDG_STATE_HOME/quorate` or `~/.quorate`. */
export function homeDirectory(environment: NodeJS.ProcessEnv = process.env): string {
  const own = setting(environment, 'QUORATE_HOME')
  if (own !== undefined) {
    if (isAbsolute(own)) return own
    throw new UsageError(
      `QUORATE_HOME is "${own}", but must be an absolute path: set it to one, or unset it.`,
    )
  }
  const { XDG_STATE_HOME: xdg } = environment
  return xdg !== undefined && isAbsolute(xdg) ? join(xdg, 'quorate') : join(homedir(), '.quorate')
}

/**
 * A running `quorate up`, `demo --keep` or command with `--local`. It writes this to a file, so that other commands need
 * no settings.
 */
export interface Up {
  readonly pid: number
  /** `local` has a real inventory and no lab. */
  readonly command: 'up' | 'demo' | 'local'
  /** ISO time in UTC. */
  readonly since: string
  readonly address: string
  readonly namespace: string
  readonly uiUrl: string
  readonly inventory: string
  /** The state directory of its worker. */
  readonly state: string
  /** The version of etcd in its lab. */
  readonly etcd?: string
  /** A later version, whose programs the worker has. */
  readonly upgrade?: string
  /** The QUORATE_RUNBOOKS of its worker. */
  readonly runbooks?: string
  /** The QUORATE_ACTIONS of its worker. */
  readonly actions?: string
  /** The pages of its record. */
  readonly recordUrl?: string
  readonly consoleUrl?: string
  /** The same with its token. */
  readonly consoleLogin?: string
  readonly chat?: UpChat
  /** All clusters except that of `next`. */
  readonly others?: readonly string[]
  /** A move of a member that the person can try. */
  readonly next?: { readonly cluster: string; readonly member: string; readonly to: string }
}

/** The Matrix server of `quorate up --chat`. */
export interface UpChat {
  readonly server: string
  /** The IDs of the room and of the bot's account. */
  readonly room: string
  readonly bot: string
  /** Contains the policy, the store and the log of the bot. */
  readonly state: string
  readonly people: Readonly<
    Record<string, { readonly userId: string; readonly token: string; readonly password?: string }>
  >
}

/** Returns the running `quorate up`. Undefined if none runs, even if a killed one left its file. */
export function readUp(home: string): Up | undefined {
  try {
    const up: unknown = JSON.parse(readFileSync(upFile(home), 'utf8'))
    return isUp(up) && isAlive(up.pid) ? up : undefined
  } catch {
    return undefined
  }
}

/**
 * Returns the running `quorate up` if the commands use its Temporal server: TEMPORAL_ADDRESS is unset, or has its
 * address.
 */
export function joinedUp(environment: NodeJS.ProcessEnv): Up | undefined {
  const up = readUp(homeDirectory(environment))
  const { TEMPORAL_ADDRESS: address } = environment
  return address === undefined || address === up?.address ? up : undefined
}

/** Returns the state directory of the local worker: that of a running `quorate up`, else `lastingDirectory`. */
export const stateDirectory = (environment: NodeJS.ProcessEnv): string =>
  readUp(homeDirectory(environment))?.state ?? lastingDirectory(environment)

/** Returns `$QUORATE_STATE`, else the home. It is the same with and without a running `quorate up`. */
export const lastingDirectory = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_STATE') ?? homeDirectory(environment)

/** Writes the file for the other commands. Returns a function that removes it. */
export function announceUp(home: string, up: Up): () => void {
  mkdirSync(home, { recursive: true })
  const file = upFile(home)
  writeFileSync(`${file}.new`, `${JSON.stringify(up, null, 2)}\n`, { mode: 0o600 })
  renameSync(`${file}.new`, file)
  return () => {
    if (readUp(home)?.pid === up.pid) rmSync(file, { force: true })
  }
}

const upFile = (home: string): string => join(home, 'up.json')

function isUp(value: unknown): value is Up {
  if (typeof value !== 'object' || value === null) return false
  const texts = ['command', 'since', 'address', 'namespace', 'uiUrl', 'inventory', 'state']
  return (
    'pid' in value &&
    typeof value.pid === 'number' &&
    texts.every((key) => typeof Reflect.get(value, key) === 'string')
  )
}
