import type { Client } from '@temporalio/client'
import type { Action } from '../activities/engine/action/action.ts'
import type { Catalogue } from '../dsl/program/action-spec.ts'
import type { Policy } from '../dsl/policy/policy.ts'
import type { UiPaths } from '../views/pages/run-page.ts'
import type { Authority } from './admission/authority.ts'
import type { Gate } from './admission/gate.ts'
import type { Channels } from './notifications/channels.ts'
import type { Environment } from '../activities/engine/action/environment.ts'

/** The dependencies shared by a worker's activities and background tasks. */
export interface WorkerParts {
  readonly client: Client
  readonly taskQueue: string
  readonly environment: Environment
  /** Built-in and custom actions, as of the start of the activity. Background tasks use `readCatalogue`. */
  readonly catalogue: ReadonlyMap<string, Action> & Pick<Catalogue, 'broken'>
  /** Rereads the custom actions. Returns the same object while their files are unchanged. */
  readonly readCatalogue: () => WorkerParts['catalogue']
  /** Directories with runbooks. */
  readonly runbooks: readonly string[]
  /** Reads the policy when a run starts. Throws `InputError` if it is invalid. */
  readonly policy: () => Promise<Policy | undefined>
  readonly authority: Authority
  readonly gate: Gate
  readonly heartbeatTimeoutMs: number
  /** Returns true if the server has Quorate's search attributes. */
  readonly attributes: () => Promise<boolean>
  /** Reads the notification channels. */
  readonly channels: () => Promise<Channels>
  readonly remindAfterMs: number
  readonly ui: UiPaths
  /** The URL of `quorate audit serve`, if known. */
  readonly recordUrl?: string | undefined
  readonly consoleUrl?: string | undefined
  /** Logs a warning. */
  readonly say: (line: string) => void
}
