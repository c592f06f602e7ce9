import { suggest } from '../dsl/util/near.ts'
import { mapValues } from '../dsl/util/json.ts'
import type { Terminal } from './view/terminal.ts'

export interface FlagSpec {
  /** Defaults to `string` if the flag has a `value`, otherwise `boolean`. */
  readonly type?: 'string' | 'boolean'
  /** The flag can be repeated. */
  readonly multiple?: boolean
  readonly short?: string
  /** The placeholder for the value in help output, such as `FILE`. */
  readonly value?: string
  readonly help: string
}

export type FlagSpecs = Readonly<Record<string, FlagSpec>>

export interface Command {
  readonly name: string
  /** The arguments after the name: `RUNBOOK --cluster C`. */
  readonly usage?: string
  readonly summary: string
  /** Longer description for `help NAME`. A blank line ends a paragraph. Indented lines are printed as is. */
  readonly details?: string
  readonly flags?: FlagSpecs
  /** The number of arguments. By default, the command takes none. */
  readonly positionals?: { readonly min: number; readonly max: number }
  /** A command that returns no exit code has succeeded. */
  run(invocation: Invocation): Promise<ExitCode | void>
}

/** A command with its defaults applied. */
export type ResolvedCommand = ReturnType<typeof resolveCommand>

export const resolveCommand = ({ usage = '', flags: specs = {}, ...command }: Command) => ({
  positionals: { min: 0, max: 0 },
  ...command,
  usage,
  flags: withTypes(specs),
  async run(invocation: Omit<Invocation, 'print'>): Promise<ExitCode> {
    const { flags, terminal } = invocation
    const print: Invocation['print'] = (json, text) =>
      terminal.out(flags.on('json') ? JSON.stringify(json) : text)
    return (await command.run({ ...invocation, print })) ?? exitCodes.done
  },
})

const withTypes = (specs: FlagSpecs) =>
  mapValues(specs, (spec) => ({ type: spec.value === undefined ? 'boolean' : 'string', ...spec }) as const)

export interface Invocation {
  readonly positionals: readonly string[]
  readonly flags: Flags
  readonly terminal: Terminal
  readonly environment: NodeJS.ProcessEnv
  /** Prints the command's result: `json` on one line with `--json`, otherwise `text`. */
  print(json: unknown, text: string): void
  /** Set for a command that runs locally. `environment` then holds the settings of the local installation. */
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
  /** True if the command runs locally without having been told to, and has said so. */
  readonly isDefault?: boolean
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
export const commonFlags = withTypes({
  json: { help: 'print JSON' },
  help: { short: 'h', help: 'print this help' },
})

/** The exit codes of all commands. */
export const exitCodes = {
  done: 0,
  /** The run failed, was rolled back, aborted or cancelled, or the command itself failed. */
  failed: 1,
  /** The usage or an input is invalid. Nothing was started or changed. */
  usage: 2,
  /** The run is waiting for a decision. */
  waiting: 3,
  /** Temporal or a worker is not responding. */
  unreachable: 4,
  /** Another run holds the cluster's lock. */
  locked: 5,
  /** Interrupted by Ctrl-C. Shells use the same code. */
  interrupted: 130,
} as const

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes]

/** Returns the value of an environment variable. An empty variable counts as unset. */
export const setting = (environment: NodeJS.ProcessEnv, name: string): string | undefined =>
  environment[name] || undefined
