import { quorumOf } from '../inspect/serving.ts'
import type { HostView } from '../restore/survey-view.ts'

/** How much a way to recover loses. */
export type Loss =
  | { readonly is: 'known'; readonly count: number }
  | { readonly is: 'unknown'; readonly atLeast: number; readonly why: string }

/** `why` is the reason why more may be lost, or "". */
export const lossOf = (count: number, why: string): Loss =>
  why === '' ? { is: 'known', count } : { is: 'unknown', atLeast: count, why }

/** Returns a sentence. `units` names what is counted. */
export function lossText(loss: Loss, units: string): string {
  if (loss.is === 'known') return loss.count === 0 ? 'There are none.' : `These are ${loss.count} ${units}.`
  return `Their number is unknown${loss.atLeast === 0 ? '' : `, at least ${loss.atLeast} ${units}`}. ${loss.why}`
}

/**
 * Returns why writes may have been acknowledged that no log shows, or "". Each acknowledged write is in the logs of a
 * quorum, so the logs that were read show all of them only if the others are too few for one. Pure.
 */
export function whyIndexUnknown(hosts: readonly HostView[], clusterId: string, voters: number): string {
  const members = hosts.filter(({ member }) => member !== '')
  const missing = members.filter(
    (host) => host.clusterId !== clusterId || host.index === 0 || host.lastEnd === 'damaged',
  )
  const unlisted = Math.max(0, voters - members.length)
  if (missing.length + unlisted < quorumOf(voters)) return ''
  const names = (some: readonly HostView[]) => some.map(({ host }) => host).join(' and ')
  const gone = missing.filter(({ data }) => data === 'none')
  const unread = missing.filter(({ data }) => data !== 'none')
  const facts = [
    ...(unread.length === 0 ? [] : [`of ${names(unread)} cannot be read`]),
    ...(gone.length === 0 ? [] : [`of ${names(gone)} is gone`]),
    ...(unlisted === 0 ? [] : ['of the voters that the inventory lacks was not read']),
  ]
  return `The data ${facts.join(', and that ')}, so nobody can know the last write.`
}

/** Returns why clients may have seen a higher revision than any database has, or "". Pure. */
export function whyRevisionUnknown(hosts: readonly HostView[], clusterId: string, voters: number): string {
  const why = whyIndexUnknown(hosts, clusterId, voters)
  if (why !== '') return why
  const own = hosts.filter((host) => host.member !== '' && host.clusterId === clusterId)
  const last = Math.max(...own.map(({ index }) => index))
  // etcd writes its database in batches, and the last one when it is stopped. Source: etcd, `--backend-batch-interval`.
  const isCurrent = ({ answers, readable, lastEnd, commit }: HostView) =>
    commit >= last && (answers || (readable && lastEnd === 'stopped'))
  return own.some(isCurrent) ? '' : 'The logs may have later writes than the databases.'
}
