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
    obstacle: isGone ? 'Neither etcd nor the backups have the state before it.' : '',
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

/** Says what a survey could not read. */
export const unreadTexts = (
  { gaps, beginsLate }: KeySurvey,
  problems: readonly string[],
): readonly string[] =>
  filled([
    gaps.length > 0 &&
      `Neither etcd's history nor the backups provided the changes of ${listed(
        gaps.map(([from, last], at) =>
          at === 0 && beginsLate
            ? `the revisions up to ${last}`
            : from === last
              ? `revision ${from}`
              : `revisions ${from} to ${last}`,
        ),
        5,
      )}.`,
    ...problems.slice(0, 5),
    problems.length > 5 && `${countOf(problems.length - 5, 'more file')} could not be read.`,
  ])
