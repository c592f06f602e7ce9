import { quorumOf } from '../../quorum/status/serving.ts'
import type { HostView } from './survey-view.ts'

/**
 * Describes a loss in a sentence. `amount` is `count` with its unit. `why` explains why more may be lost; "" means
 * the count is exact.
 */
export function lossSentence(count: number, amount: string, why: string): string {
  if (why === '') return count === 0 ? 'There are none.' : `That amounts to ${amount}.`
  return `The number is unknown${count === 0 ? '' : ` (at least ${amount})`}. ${why}`
}

/**
 * Returns why some acknowledged writes may be missing from the logs that were read, or "" if that is impossible. Every
 * acknowledged write is in a quorum of logs, so a write can be missed only if the members not read form a quorum.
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
    ...(unread.length === 0 ? [] : [`on ${names(unread)} cannot be read`]),
    ...(gone.length === 0 ? [] : [`on ${names(gone)} is gone`]),
    ...(unlisted === 0 ? [] : ['of voting members missing from the inventory was not read']),
  ]
  return `The data ${facts.join(', and the data ')}, so the last write cannot be determined.`
}

/** Returns why clients may have seen a higher revision than any database contains. Returns "" if that is impossible. */
export function whyRevisionUnknown(hosts: readonly HostView[], clusterId: string, voters: number): string {
  const why = whyIndexUnknown(hosts, clusterId, voters)
  if (why !== '') return why
  const own = hosts.filter((host) => host.member !== '' && host.clusterId === clusterId)
  const last = Math.max(...own.map(({ index }) => index))
  // etcd commits to its database in batches and flushes the last batch on shutdown.
  // Source: etcd, `--backend-batch-interval`.
  const isCurrent = ({ answers, readable, lastEnd, commit }: HostView) =>
    commit >= last && (answers || (readable && lastEnd === 'stopped'))
  return own.some(isCurrent) ? '' : 'The logs may contain newer writes than the databases.'
}
