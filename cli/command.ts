import { suggest } from '../dsl/util/near.ts'
import type { ExitCode } from './exit-codes.ts'
import type { Terminal } from './view/terminal.ts'

export interface FlagSpec {
  readonly type: 'string' | 'boolean'
  /** The flag may be repeated. */
  readonly multiple?: boolean
  readonly short?: string
  /** The name of its value in the help, such as `FILE`. */
  readonly value?: string
  readonly help: string
}

export interface Command {
  readonly name: string
  /** The arguments after the name: `RUNBOOK --cluster C`. */
  readonly usage: string
  readonly summary: string
  /** More text for `help NAME`. A blank line ends a paragraph, and indented lines stay as they are. */
  readonly details?: string
  readonly flags: Readonly<Record<string, FlagSpec>>
  readonly positionals: { readonly min: number; readonly max: number }
  run(invocation: Invocation): Promise<ExitCode>
}

export interface Invocation {
  readonly positionals: readonly string[]
  readonly flags: Flags
  readonly terminal: Terminal
  readonly environment: NodeJS.ProcessEnv
  /** Set with `--local`. `environment` then has the settings of that place. */
  readonly local?: Local
}

/** An inventory, and the directory with its own Temporal database and record. Both paths are absolute. */
export interface LocalPlace {
  readonly inventory: string
  readonly directory: string
}

export interface Local extends LocalPlace {
  /** What the command does with runs. It decides whether an interrupted run goes on. */
  readonly purpose: 'lists' | 'shows' | 'starts' | 'continues' | 'keeps'
  /** Aborts on Ctrl-C, or when the command whose servers this one uses has ended. The reason is the exit code. */
  readonly leave: AbortController
}

export interface Flags {
  text(name: string): string | undefined
  texts(name: string): readonly string[]
  on(name: string): boolean
}

/** The command line or an input is invalid, and nothing was started. The message says what to write instead. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

/** The audit log lacks a run. */
export class NotOnRecord extends UsageError {}

/** There is no audit log at the given place. */
export class NoRecord extends UsageError {}

/** Makes the error for an unknown name. It suggests the closest name, or lists the available ones. */
export const unknownName = (kind: string, name: string, names: readonly string[]): UsageError =>
  new UsageError(`There is no ${kind} "${name}". ${suggest(name, names) ?? ''}`.trim())

/** The flags of every command. */
export const commonFlags: Readonly<Record<string, FlagSpec>> = {
  json: { type: 'boolean', help: 'print JSON' },
  help: { type: 'boolean', short: 'h', help: 'print this help' },
}
