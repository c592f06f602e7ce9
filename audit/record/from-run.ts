import { orElse } from '../../dsl/util/attempt.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { render } from '../../dsl/expression/expression.ts'
import type { Json } from '../../dsl/program/program.ts'
import { defined } from '../../dsl/util/json.ts'
import type { LoadedRun } from '../../workflows/contract/run-api.ts'
import type { EvidenceEntry } from '../../workflows/contract/evidence-entry.ts'
import type { RunIdentity } from '../../workflows/contract/ports.ts'
import type { EventName, NewEvent } from './event.ts'

/**
 * Events derived from a run's own data. The worker writes them during the run, and the collector writes them from
 * Temporal's history. Both use the same IDs, so the store keeps each event only once.
 */

export type RunRef = Pick<RunIdentity, 'id' | 'key'>

/** Returns the fields that identify an event of a run. */
export function eventHeader(run: RunRef, id: string, at = new Date().toISOString()) {
  return { run: run.key, workflow: run.id, id, at }
}

export interface RunStart {
  readonly whose: RunRef
  readonly loaded: Pick<
    LoadedRun,
    | 'program'
    | 'inputs'
    | 'inventory'
    | 'hash'
    | 'by'
    | 'signer'
    | 'policy'
    | 'recovers'
    | 'lock'
    | 'alerts'
    | 'scheduled'
  >
  /** Digest of the blob with `programBlob`. */
  readonly program: string
  readonly at: string
  readonly reason?: string | undefined
  readonly via?: 'assistant' | undefined
}

/** Returns the content of the blob that `run.began` references. */
export function programBlob({ program }: Pick<LoadedRun, 'program'>): Uint8Array {
  return Buffer.from(canonicalText(program), 'utf8')
}

export function runBegan({ whose, loaded, program, at, reason, via }: RunStart): NewEvent {
  const { inputs, inventory, hash, by, signer, policy, alerts, scheduled } = loaded
  const { name: runbook, title } = loaded.program
  const cluster = clusterOf(loaded)
  const { digest: _digest, ...lock } = loaded.lock ?? {}
  return {
    ...eventHeader(whose, 'run.began', at),
    name: 'run.began',
    data: {
      runbook,
      title,
      hash,
      program,
      inputs,
      by,
      ...defined({ inventory, signer, reason: reason || undefined, via, cluster, alerts, scheduled }),
      ...(loaded.lock && { lock }),
      ...(policy !== undefined && { policy: toStoredJson(policy) }),
      ...(loaded.recovers && { recovers: true }),
    },
  }
}

/** Creates the event for a question, a decision or a cancellation. Entries are numbered within the run. */
export function evidenceEvent(run: RunRef, entry: EvidenceEntry): NewEvent {
  return {
    ...eventHeader(run, `said/${entry.number}`, entry.at),
    name: nameOf(entry),
    ...('step' in entry && entry.step !== undefined ? { step: entry.step } : {}),
    data: { entry: toStoredJson(entry) },
  }
}

function nameOf(entry: EvidenceEntry): Extract<EventName, `person.${string}` | 'run.cancelAsked'> {
  switch (entry.kind) {
    case 'asked':
      return 'person.asked'
    case 'decision':
      return entry.outcome === 'accepted' ? 'person.decided' : 'person.refused'
    case 'expired':
      return 'person.unanswered'
    case 'cancel':
      return 'run.cancelAsked'
  }
}

/** Returns the name of the run's cluster by evaluating the runbook's `cluster` expression with the run's inputs. */
export function clusterOf({ program, inputs }: Pick<LoadedRun, 'program' | 'inputs'>): string | undefined {
  const { cluster } = program
  const name = cluster && orElse(() => render(cluster, { inputs, vars: {}, steps: {} }))
  return typeof name === 'string' && name !== '' ? name : undefined
}

/** Drops undefined fields, which JSON cannot represent. */
// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the result of JSON.parse is JSON
export const toStoredJson = (value: unknown): Json => JSON.parse(JSON.stringify(value)) as Json
