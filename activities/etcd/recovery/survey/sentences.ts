// Text for the approval requests and outputs of the restore runbooks.
import { quorumOf } from '../../quorum/status/serving.ts'
import type { WalEnd } from '../../access/host/wal-end.ts'

interface Seat {
  readonly member: string
  readonly host: string
}

/** Describes where the restored members will run. `left` lists the members without a host. */
export function placementSentences(seats: readonly Seat[], left: readonly string[]) {
  const members = seats.map(({ member, host }) => `${member} on ${host}`).join(', ')
  const margin = Math.max(0, seats.length - quorumOf(seats.length))
  const meaning =
    margin === 0 ? ': the cluster loses quorum again if any member fails' : ': that many members can fail'
  const outlook = `${members}. The margin is ${margin}${meaning}.`
  if (left.length === 0) return { placement: members, outlook }
  return {
    placement: `${members}; no host is left for ${left.join(', ')}`,
    outlook: `${outlook} No host is left for ${left.join(', ')}. Add members afterwards (etcd-add-member).`,
  }
}

/** Returns a warning against restoring if starting the members would be enough; "" otherwise. */
export const needlessRestore = (recommend: string, because: string): string =>
  recommend === 'start' ? `NOTHING NEEDS TO BE LOST. ${because} If you restore anyway:` : ''

/** Describes the data loss of each recovery method. `start` loses nothing. */
export const losesByWay = (survivor: string, snapshot: string) => ({ start: '', survivor, snapshot })

type Log = Pick<WalEnd, 'index' | 'commit'>

interface AllLogs {
  readonly knownIndex: number
  readonly whyIndexUnknown: string
}

/** Describes what is lost if the cluster is rebuilt from the member that has this log. */
export function survivorLoss({ index, commit }: Log, { knownIndex, whyIndexUnknown }: AllLogs) {
  const behind = Math.max(0, knownIndex - index)
  const dropped = commit > 0 ? Math.max(0, index - commit) : 0
  const sentences = [
    whyIndexUnknown !== '' && `an unknown number. ${whyIndexUnknown} Known to be lost:`,
    behind === 0
      ? "none found in any other member's log."
      : `${behind} ${behind === 1 ? 'entry' : 'entries'} of another log (up to index ${knownIndex}).`,
    dropped === 1 &&
      "The last entry in the survivor's log was not known to be committed when it stopped, so etcd discards it.",
    dropped > 1 &&
      `The last ${dropped} entries in the survivor's log were not known to be committed when it stopped, so etcd discards them.`,
  ]
  return { text: sentences.filter(Boolean).join(' '), entries: whyIndexUnknown === '' ? behind : -1, dropped }
}
