import { isUtf8 } from 'node:buffer'
import { commandText } from '../../../../dsl/program/named-command.ts'
import { listed } from '../../../../dsl/util/near.ts'
import { countOf, isoTime, filled } from '../../../../dsl/util/text.ts'
import type { KeyBurst } from '../../../../views/key-history.ts'
import { keyText } from '../../access/client/key-names.ts'
import { everyKey, type KeySelection } from './selection.ts'
import { type Burst, isTimed, changesIn } from './bursts.ts'
import type { KeySurvey } from './survey.ts'

export const restoreKeysRunbook = 'etcd-restore-keys'

const bytesOf = (key: string): Buffer => Buffer.from(key, 'latin1')

/** Returns a key or prefix as the text of an input, if it can be typed. */
const typed = (key: string): string | undefined => {
  const text = bytesOf(key).toString()
  return key.length <= 4096 && isUtf8(bytesOf(key)) && !/\p{C}/u.test(text) && text === text.trim()
    ? text || undefined
    : undefined
}

/** Returns the narrowest selection that has all keys of a burst, so that a restore revives no others. */
function narrowed({ namespace, names, shared }: Burst, selection: KeySelection): KeySelection['inputs'] {
  if (namespace !== undefined) return { namespace }
  if (selection !== everyKey && !('prefix' in selection.inputs)) return selection.inputs
  const key = names.length === 1 ? typed(shared) : undefined
  if (key !== undefined) return { key }
  const own = selection.inputs['prefix'] ?? ''
  const directories = [...shared.matchAll(/\//g)].map(({ index }) => shared.slice(0, index + 1)).toReversed()
  const prefix = [...directories, shared].map(typed).find((one) => one !== undefined) ?? ''
  return prefix.length > own.length ? { prefix } : selection.inputs
}

/** Such writes may be the keys' last values, or only marks for their deletion. */
export const overwriteBefore = ({ overwritten, deleted, first }: Burst) =>
  overwritten && overwritten.count >= Math.max(2, deleted / 2) && overwritten.revision < first.revision
    ? overwritten
    : undefined

function caveatOf(burst: Burst, inputs: Readonly<Record<string, string>>): string {
  const before = overwriteBefore(burst)
  return filled([
    burst.isCut && burst.deleted > 0 && 'It may have begun before the history that is left.',
    before &&
      `Most keys were overwritten just before; revision ${before.revision - 1} has their earlier values.`,
    'everything' in inputs && 'No prefix selects these keys, so the command applies to all keys.',
  ]).join(' ')
}

export function burstView(
  burst: Burst,
  cluster: string,
  selection: KeySelection,
  survey: KeySurvey,
): KeyBurst {
  const { first, last, created, changed, deleted, names, kinds } = burst
  const isGone = changed + deleted > 0 && !survey.canRestore(first.revision - 1)
  const inputs: Record<string, string> =
    changed + deleted === 0 || isGone
      ? {}
      : {
          ...narrowed(burst, selection),
          revision: String(first.revision - 1),
          ...(changed > 10 * deleted && burst.namespace === undefined && { overwrite: 'true' }),
        }
  const command = 'revision' in inputs ? commandText({ runbook: restoreKeysRunbook, cluster, inputs }) : ''
  return {
    time: isTimed(first) ? isoTime(first.beforeMs) : '',
    until: isTimed(last) ? isoTime(last.beforeMs) : '',
    firstRevision: first.revision,
    lastRevision: last.revision,
    created,
    changed,
    deleted,
    keys: names.slice(0, 5).map((name) => keyText(bytesOf(name))),
    kinds: Object.fromEntries([...(kinds ?? [])].toSorted((a, b) => b[1] - a[1]).slice(0, 20)),
    namespace: burst.namespace ?? '',
    inputs,
    command: command.slice(1, -1),
    caveat: isGone ? 'Neither etcd nor the backups have the state before it.' : caveatOf(burst, inputs),
  }
}

const mostShown = 20

/** Returns the bursts to show, latest first: the largest deletions, the largest others, and the latest. */
export function shownBursts(bursts: readonly Burst[]): readonly Burst[] {
  const latest = bursts.toReversed()
  const largest = (size: (burst: Burst) => number, most: number) =>
    latest
      .filter((burst) => size(burst) > 0)
      .toSorted((a, b) => size(b) - size(a))
      .slice(0, most)
  const some = [
    ...largest(({ deleted }) => deleted, 8),
    ...largest(changesIn, 6),
    ...latest.slice(0, mostShown),
  ]
  return [...new Set(some)].slice(0, mostShown).toSorted((a, b) => b.first.revision - a.first.revision)
}

/** Describes the revisions and files that could not be read. */
export function unreadTexts({ gaps, beginsLate }: KeySurvey, problems: readonly string[]): readonly string[] {
  const holes = gaps.slice(Number(beginsLate))
  const named = holes.map(([from, last]) =>
    from === last ? `revision ${from}` : `revisions ${from} to ${last}`,
  )
  return filled([
    beginsLate &&
      `The history begins after revision ${gaps[0]?.[1]}. Earlier changes were compacted, or precede a restore of the whole cluster, which raises the revision.`,
    holes.length > 0 && `Neither etcd's history nor the backups provided the changes of ${listed(named, 5)}.`,
    ...problems.slice(0, 5),
    problems.length > 5 && `${countOf(problems.length - 5, 'more file')} could not be read.`,
  ])
}
