import type { Client } from '@temporalio/client'
import type { Action } from '../activities/engine/action/action.ts'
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
  /** Built-in and custom actions. */
  readonly catalogue: ReadonlyMap<string, Action>
  /** Throws `InputError` if the file of one of these actions has changed in a way that needs a restart. */
  readonly refuseOutdated?: (actions: readonly string[]) => void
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
