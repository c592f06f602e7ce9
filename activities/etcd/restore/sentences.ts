// Sentences for the questions and outputs of the runbooks that restore a cluster. All functions are pure.
import { quorumOf } from '../inspect/serving.ts'

interface Seat {
  readonly member: string
  readonly host: string
}

/** Says where the restored members run. `left` names those without a host. */
export function placementSentences(seats: readonly Seat[], left: readonly string[]) {
  const members = seats.map(({ member, host }) => `${member} on ${host}`).join(', ')
  const margin = Math.max(0, seats.length - quorumOf(seats.length))
  const meaning = margin === 0 ? 'etcd stops again if any of them fails' : 'so many of them may fail'
  const outlook = `${members}. The margin is ${margin}: ${meaning}.`
  if (left.length === 0) return { placement: members, outlook }
  return {
    placement: `${members}; no host is left for ${left.join(', ')}`,
    outlook: `${outlook} No host is left for ${left.join(', ')}: add members afterwards (etcd-add-member).`,
  }
}

/** Warns of a restore if a start would do; "" otherwise. */
export const needlessRestore = (recommend: string, because: string): string =>
  recommend === 'start' ? `NOTHING NEEDS TO BE LOST. ${because} If you restore anyway:` : ''

/** Says what each way to recover loses. A start loses nothing. */
export const losesByWay = (survivor: string, snapshot: string) => ({ start: '', survivor, snapshot })

interface Log {
  readonly index: number
  readonly commit: number
}

interface AllLogs {
  readonly knownIndex: number
  readonly whyIndexUnknown: string
}

/** Says what is lost if the cluster is made from the data with this log. */
export function survivorLoss({ index, commit }: Log, { knownIndex, whyIndexUnknown }: AllLogs) {
  const behind = knownIndex - index
  const dropped = commit > 0 ? Math.max(0, index - commit) : 0
  const sentences = [
    whyIndexUnknown !== '' && `an unknown number. ${whyIndexUnknown} Known to be lost:`,
    behind === 0
      ? 'none that another log shows.'
      : `${behind} entries of another log (up to index ${knownIndex}).`,
    dropped > 0 &&
      `The last ${dropped} entries of its own log were not known to be committed when it stopped, so etcd drops them.`,
  ]
  return { text: sentences.filter(Boolean).join(' '), entries: whyIndexUnknown === '' ? behind : -1, dropped }
}
