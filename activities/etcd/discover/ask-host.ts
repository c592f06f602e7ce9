import type { Host } from '../../../dsl/inventory/inventory.ts'
import { certificateDirectories } from './client-certificate.ts'
import type { ScannedHost } from './clusters.ts'
import { type EtcdOnHost, etcdsOn } from './etcd-on-host.ts'
import { type HostScan, parseHostScan, partsOf } from './host-look.ts'
import type { LoggedIn } from './log-in.ts'
import { type FoundMembership, membershipIn, memberListArguments } from './membership.ts'
import { rancherEtcds } from './rancher.ts'
import { shellScript } from '../../common/shell-script.ts'

/** A host that responded, with its open connection. */
export interface Answered extends Omit<ScannedHost, 'name'> {
  readonly host: Host
  readonly session: LoggedIn
}

/** Inspects a host and queries the members running on it for the member list. Read-only. */
export async function scanHost(session: LoggedIn): Promise<Answered> {
  const parts = partsOf(await session.read(lookScript))
  const first = allEtcds(parseHostScan(parts))
  const wanted = first.flatMap((etcd) => etcd.wanted)
  const more = wanted.length === 0 ? [] : partsOf(await session.read(moreScript, ...wanted.flat()))
  const second = allEtcds(parseHostScan([...parts, ...more]))
  const directories = second.flatMap(certificateDirectories)
  const certificates =
    directories.length === 0 ? [] : partsOf(await session.read(moreScript, ...directories.flat()))
  const look: HostScan = parseHostScan([...parts, ...more, ...certificates])
  const etcds = allEtcds(look)
  return {
    address: session.host.address,
    host: session.host,
    session,
    look,
    etcds,
    told: await membershipsFrom(session, etcds),
  }
}

const allEtcds = (look: HostScan): readonly EtcdOnHost[] => [...etcdsOn(look), ...rancherEtcds(look)]

async function membershipsFrom(
  { read }: LoggedIn,
  etcds: readonly EtcdOnHost[],
): Promise<ReadonlyMap<EtcdOnHost, FoundMembership>> {
  const answers = await Promise.all(
    etcds.map(async (etcd) => {
      if (etcd.process === undefined) return []
      const told = membershipIn(await read(membersScript, ...memberListArguments(etcd)))
      return told === undefined ? [] : [[etcd, told] as const]
    }),
  )
  return new Map(answers.flat())
}

const lookScript = shellScript('etcd/discover/look.sh')
const moreScript = shellScript('etcd/discover/look-more.sh')
const membersScript = shellScript('etcd/discover/ask-members.sh')
