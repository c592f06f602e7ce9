import type { Command } from './command.ts'

/** The command-line part of a plugin. Every command loads it, so it imports its code on demand. */
export interface CliPlugin {
  /** Includes discovery, if the system has it. */
  readonly commands?: readonly Command[]
  /** The runbook that `quorate new` writes, and its tests. */
  readonly starter?: (name: string, title: string) => readonly StarterFile[]
}

/** A file that `quorate new` writes. */
export interface StarterFile {
  readonly name: string
  readonly schema: 'runbook' | 'runbook-test' | 'action' | 'kind' | 'alerts'
  /** Starts with a newline, because it follows the comment that names the schema. */
  readonly text: string
}
