import { setMaxListeners } from 'node:events'
import type { RunIdentity } from '../../../workflows/contract/ports.ts'
import type { ActionContext } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import {
  type ChangeRecord,
  changeRecord,
  previewElsewhere,
  previewFiles,
  previewHost,
  previewHttp,
  previewProgram,
} from '../action/preview-context.ts'
import { atAddress } from '../../host/ssh/hosts.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { runProgram } from '../../common/run-program.ts'
import { kindOf } from './kind-of.ts'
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
  const hostsAt = (name: string, at?: string) =>
    environment.hosts(at === undefined ? inventory : atAddress(inventory, name, at))
  const share = reads ? sharingReads(reads) : (host: RemoteHost) => host
  const context: ActionContext = {
    run,
    step,
    quorum,
    timeoutMs,
    inventory,
    signal,
    runs: environment.runs,
    progress: () => undefined,
    program: (program) => (program.reads ? runProgram(program, signal) : previewProgram(program, record)),
    callExternalActivity: async (call) => previewElsewhere(call, record),
    http: (asked) => (asked.reads ? environment.http(asked, signal) : previewHttp(asked, record)),
    files: previewFiles(record, environment.shared),
    host: (name, at) =>
      share(previewHost(hostsAt(name, at).host(name, { signal, onCommand: withPrograms(at) }), record)),
    ...environment.system.previewClients(inventory, record),
    rule: (name) => kindOf(environment, inventory, name).rule ?? 'majority',
    members: (name) => kindOf(environment, inventory, name).members(context, clusterNamed(inventory, name)),
  }
  const withPrograms = environment.system.prepareCommands({
    ...context,
    host: (name, at) => hostsAt(name, at).host(name, { signal }),
  })
  return context
}
