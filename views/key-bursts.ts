import { isRecord, recordOf } from '../dsl/util/json.ts'
import { countOf, filled } from '../dsl/util/text.ts'
import type { KeyBurst } from './key-history.ts'

/** Workflows show outputs too, and have no schemas. */
export function isKeyBurst(value: unknown): value is KeyBurst {
  const { firstRevision, keys, kinds, command } = recordOf(value)
  return (
    typeof firstRevision === 'number' && Array.isArray(keys) && isRecord(kinds) && typeof command === 'string'
  )
}

export const revisionsText = ({ firstRevision: first, lastRevision: last }: KeyBurst): string =>
  first === last ? `revision ${first}` : `revisions ${first} to ${last}`

/** "at 2027-03-01T02:00:30Z (revisions 5 to 9)", or "at revision 5". */
export const burstMoment = (burst: KeyBurst): string =>
  burst.time === '' ? `at ${revisionsText(burst)}` : `at ${burst.time} (${revisionsText(burst)})`

export const burstCounts = ({ namespace, deleted, changed, created }: KeyBurst): string =>
  filled([
    namespace !== '' && `namespace ${namespace}`,
    deleted > 0 && `${deleted} deleted`,
    changed > 0 && `${changed} changed`,
    created > 0 && `${created} created`,
  ]).join(', ')

export function kindsText({ kinds }: KeyBurst, most = 6): string {
  const all = Object.entries(kinds).map(([kind, count]) => `${kind} (${count})`)
  return filled([...all.slice(0, most), all.length > most && countOf(all.length - most, 'more kind')]).join(
    ', ',
  )
}

export const burstLine = (burst: KeyBurst): string =>
  filled([
    `${burst.time} ${revisionsText(burst)}: ${burstCounts(burst)}.`.trim(),
    kindsText(burst) && `By kind: ${kindsText(burst)}.`,
    `Keys: ${burst.keys.slice(0, 3).join(', ')}${burst.keys.length > 3 ? ', …' : '.'}`,
    burst.caveat,
  ]).join(' ')
