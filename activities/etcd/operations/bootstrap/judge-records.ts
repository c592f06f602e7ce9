import { normalAddress } from '../../../../dsl/util/address.ts'
import type { SrvAnswer } from '../../../host/inspect/srv-records.ts'
import { problemsOf } from '../../../common/problems.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'

/** The DNS responses that one host receives. */
export interface RecordsSeen {
  readonly on: string
  /** The name of the SRV records that etcd needs. */
  readonly wanted: string
  /**
   * The SRV name for the other URL scheme, which etcd also queries. It must have no records, because etcd would add
   * their targets as peers.
   */
  readonly other: string
  /** The response for `wanted`. */
  readonly answer: SrvAnswer
  /** The response for `other`. */
  readonly stray: SrvAnswer
  /** The addresses that the record targets resolve to. */
  readonly addresses: ReadonlyMap<string, readonly string[]>
}

type Member = Pick<EtcdHost, 'name' | 'layout'>

/** Returns the mismatches between the SRV records and the members, one sentence per mismatch. */
export function judgeRecords(members: readonly Member[], seen: RecordsSeen): readonly string[] {
  const { on, wanted, other, answer, stray, addresses } = seen
  if (answer.kind === 'failed') return [`${on} could not look up ${wanted}: ${answer.why}.`]
  if (answer.kind === 'none') return [`${wanted} has no SRV records (queried from ${on}). Create them.`]
  const expected = members.map(({ name, layout }) => ({
    name,
    at: recordTarget(layout.address, layout.peerPort),
  }))
  const found = answer.records.map(({ target, port }) => recordTarget(target, port))
  return problemsOf(
    expected
      .filter(({ at }) => !found.includes(at))
      .map(
        ({ name, at }) =>
          `${wanted} does not list ${at} (${name}). When queried from ${on}, it returns ${[...found].toSorted().join(', ')}. Correct the record or the host's etcd address in the inventory, so that both use the same name.`,
      ),
    found
      .filter((at) => !expected.some((each) => each.at === at))
      .map(
        (at) =>
          `${wanted} (queried from ${on}) lists ${at}, which is not a member in the inventory. Remove the record.`,
      ),
    answer.records
      .filter(({ target }) => (addresses.get(target) ?? []).length === 0)
      .map(({ target }) => `${on} cannot resolve ${target}, which is listed in ${wanted}.`),
    stray.kind === 'records' &&
      `${other} also has SRV records (queried from ${on}), which etcd would add as peers. Remove them.`,
    stray.kind === 'failed' &&
      `${on} could not look up ${other}: ${stray.why}. If it has records, etcd would add them as peers.`,
  )
}

function recordTarget(name: string, port: number): string {
  return `${normalAddress(name)}:${port}`
}
