import { suggest } from '../dsl/util/near.ts'
import type { ExitCode } from './exit-codes.ts'
import type { Terminal } from './view/terminal.ts'

export interface FlagSpec {
  readonly type: 'string' | 'boolean'
  /** The flag can be repeated. */
  readonly multiple?: boolean
  readonly short?: string
  /** The placeholder for the value in help output, such as `FILE`. */
  readonly value?: string
  readonly help: string
}

export interface Command {
  readonly name: string
  /** The arguments after the name: `RUNBOOK --cluster C`. */
  readonly usage: string
  readonly summary: string
  /** Longer description for `help NAME`. A blank line ends a paragraph. Indented lines are printed as is. */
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
  /** Set by `--local`. `environment` then holds the settings of the local installation. */
  readonly local?: Local
}

/** An inventory and the directory that holds its Temporal database and audit log. Both paths are absolute. */
export interface LocalWorkspace {
  readonly inventory: string
  readonly directory: string
}

export interface Local extends LocalWorkspace {
  /** What the command does with runs. Determines whether an interrupted run is resumed. */
  readonly purpose: 'lists' | 'shows' | 'starts' | 'continues' | 'keeps'
  /** Aborts on Ctrl-C, or when the command that started the local servers exits. The abort reason is the exit code. */
  readonly leave: AbortController
}

export interface Flags {
  text(name: string): string | undefined
  texts(name: string): readonly string[]
  on(name: string): boolean
}

/** The command line or an input is invalid, and nothing was started. The message explains how to fix it. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

/** The run is not in the audit log. */
export class NotInAuditLog extends UsageError {}

/** There is no audit log at the given location. */
export class NoAuditLog extends UsageError {}

/** Creates the error for an unknown name, suggesting the closest match or listing the available names. */
export const unknownName = (kind: string, name: string, names: readonly string[]): UsageError =>
  new UsageError(`Unknown ${kind} "${name}". ${suggest(name, names) ?? ''}`.trim())

/** Flags that every command accepts. */
export const commonFlags: Readonly<Record<string, FlagSpec>> = {
  json: { type: 'boolean', help: 'print JSON' },
  help: { type: 'boolean', short: 'h', help: 'print this help' },
}
