import { recordOf } from '../../dsl/util/json.ts'
import type { AuditEvent } from './event.ts'

/** Returns searchable copies of an event's fields. Verification compares them with the event's text. */
export function columnsOf(event: AuditEvent) {
  const { run, seq, id, workflow, name, at } = event
  const { person, runbook, cluster, outcome, words } = searchable(event)
  const searchText = words?.filter((word) => word !== undefined).join('\n')
  return {
    run: plain(run),
    seq,
    id: plain(id),
    workflow: plain(workflow),
    name,
    at: plain(at),
    person: plainOrNull(person),
    runbook: plainOrNull(runbook),
    cluster: plainOrNull(cluster),
    outcome: plainOrNull(outcome),
    // Lowercase text for full-text search. Set only for events that appear in the run list.
    words: plainOrNull(searchText?.toLowerCase()),
  }
}

/** Returns the digests of the blobs that an event references, without duplicates. */
export function blobsOf(event: AuditEvent): string[] {
  return [...new Set(digests(event).filter((digest) => digest !== undefined))]
}

function digests(event: AuditEvent): readonly (string | undefined)[] {
  if (event.name === 'run.began' || event.name === 'run.reloaded') return [event.data.program]
  if (event.name === 'history.copied') return event.data.executions.map(({ blob }) => blob)
  if ('stdout' in event.data) return [event.data.stdout.blob, event.data.stderr.blob]
  return []
}

type Searchable = { readonly [Name in 'person' | 'runbook' | 'cluster' | 'outcome']?: string | undefined } & {
  readonly words?: readonly (string | undefined)[]
}

function searchable(event: AuditEvent): Searchable {
  if (event.name === 'run.began') {
    const { by, runbook, cluster, reason } = event.data
    return { person: by, runbook, cluster, words: [event.workflow, runbook, cluster, reason] }
  }
  if (event.name === 'run.refused') {
    const { by, runbook, reason } = event.data
    return { person: by, runbook, words: [event.workflow, runbook, reason] }
  }
  if (event.name === 'run.admitted') return { person: event.data.by }
  if (event.name === 'run.ended') return { outcome: event.data.outcome, words: [event.data.message] }
  if (event.name !== 'person.decided' && event.name !== 'person.refused') return {}
  const { by } = recordOf(event.data.entry)
  return typeof by === 'string' ? { person: by } : {}
}

const plainOrNull = (text: string | undefined) => (text === undefined ? null : plain(text))

/** Replaces NUL and lone surrogates, which a text column cannot hold. They are escaped in the event's own text. */
function plain(text: string): string {
  return text.replaceAll(/\p{Surrogate}/gu, '\uFFFD').replaceAll('\0', '\uFFFD')
}
