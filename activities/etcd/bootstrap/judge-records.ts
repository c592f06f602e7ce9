import { normalAddress } from '../../../dsl/util/address.ts'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { SrvAnswer } from '../../host/inspect/srv-records.ts'
import { problemsOf } from '../../common/problems.ts'

/** The answers that one host gets from DNS. */
export interface RecordsSeen {
  readonly on: string
  /** The name of the SRV records that etcd needs. */
  readonly wanted: string
  /** The other name that etcd queries, for the other scheme. It must have no records, because etcd would add them. */
  readonly other: string
  /** The answer for `wanted`. */
  readonly answer: SrvAnswer
  /** The answer for `other`. */
  readonly stray: SrvAnswer
  /** Addresses of the names in the records. */
  readonly addresses: ReadonlyMap<string, readonly string[]>
}

interface Member {
  readonly host: string
  readonly layout: EtcdLayout
}

/** Returns the differences between the SRV records and the members, one sentence each. Pure. */
export function judgeRecords(members: readonly Member[], seen: RecordsSeen): readonly string[] {
  const { on, wanted, other, answer, stray, addresses } = seen
  if (answer.kind === 'failed') return [`${on} could not look up ${wanted}: ${answer.why}.`]
  if (answer.kind === 'none') return [`${wanted} has no SRV records, asked from ${on}: create them.`]
  const expected = members.map(({ host, layout }) => ({ host, at: placeOf(layout.address, layout.peerPort) }))
  const found = answer.records.map(({ target, port }) => placeOf(target, port))
  return problemsOf(
    expected
      .filter(({ at }) => !found.includes(at))
      .map(
        ({ host, at }) =>
          `${wanted} does not name ${at} (${host}), asked from ${on}: it names ${[...found].toSorted().join(', ')}. Correct the record, or the host's etcd address in the inventory: both must be the same name.`,
      ),
    found
      .filter((at) => !expected.some((each) => each.at === at))
      .map(
        (at) =>
          `${wanted} names ${at}, asked from ${on}, which is no member in the inventory: remove the record.`,
      ),
    answer.records
      .filter(({ target }) => (addresses.get(target) ?? []).length === 0)
      .map(({ target }) => `${on} finds no address for ${target}, which ${wanted} names.`),
    stray.kind === 'records' &&
      `${other} has SRV records as well, asked from ${on}, and etcd would add them: remove them.`,
    stray.kind === 'failed' &&
      `${on} could not look up ${other}: ${stray.why}. It is unknown whether etcd would add its records.`,
  )
}

function placeOf(name: string, port: number): string {
  return `${normalAddress(name)}:${port}`
}
