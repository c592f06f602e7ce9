import { setMaxListeners } from 'node:events'
import type { RunIdentity } from '../../../workflows/contract/ports.ts'
import type { ActionContext } from '../action/action.ts'
import { type Environment, mergePluginParts } from '../action/environment.ts'
import {
  type ChangeRecord,
  changeRecord,
  commandChange,
  httpChange,
  previewFiles,
  previewHost,
  stopAt,
} from '../action/preview-context.ts'
import { runProgram } from '../../common/run-program.ts'
import { completeContexts, type OwnParts } from './context.ts'
import { type SharedReads, sharingReads } from './shared-reads.ts'

export interface Reading {
  readonly run: RunIdentity
  readonly step?: string
  readonly quorum?: 'kept' | 'lost'
  readonly timeoutMs?: number
  /** Collects the changes that would have been made. */
  readonly record?: ChangeRecord
  readonly reads?: SharedReads
}

/**
 * Returns a read-only action context. An attempted change is listed and stops the action. The only exception is that
 * binaries needed for reading may be copied to a host's work directory.
 */
export async function createReadingContext(
  environment: Environment,
  { run, step = '', quorum = 'kept', timeoutMs = 15_000, record = changeRecord(), reads }: Reading,
  signal: AbortSignal,
): Promise<ActionContext> {
  // Every call to a host or a member adds a listener.
  setMaxListeners(0, signal)
  const inventory = await environment.inventory()
  const own: OwnParts = {
    run,
    step,
    quorum,
    timeoutMs,
    inventory,
    signal,
    isReadOnly: true,
    progress: () => undefined,
    program: async (program) =>
      program.reads
        ? runProgram(program, signal)
        : stopAt(record, commandChange('the worker machine', program)),
    callExternalActivity: async ({ queue, activity, input }) =>
      stopAt(record, { kind: 'call', host: `task queue ${queue}`, call: activity, request: input }),
    http: async (asked) =>
      asked.reads ? environment.http(asked, signal) : stopAt(record, httpChange(asked)),
    files: previewFiles(record, environment.shared),
    ...mergePluginParts(environment.connections.map((one) => one.previewClients(inventory, record))),
  }
  const create = completeContexts(environment, own, { signal }, (host) => previewHost(host, record))
  return create(reads && sharingReads(reads))
}
