import type { Host } from '../../../dsl/inventory/inventory.ts'
import { certificateDirectories } from './client-certificate.ts'
import type { AskedHost } from './clusters.ts'
import { type EtcdOnHost, etcdsOn } from './etcd-on-host.ts'
import { type HostLook, hostLook, partsOf } from './host-look.ts'
import type { LoggedIn } from './log-in.ts'
import { type FoundMembership, membershipIn, membersQuestion } from './membership.ts'
import { rancherEtcds } from './rancher.ts'
import { shellScript } from '../../common/shell-script.ts'

/** A host that has answered, and its open connection. */
export interface Answered extends Omit<AskedHost, 'name'> {
  readonly host: Host
  readonly session: LoggedIn
}

/** Looks at a host, and asks the members that run there for the membership. Changes nothing. */
export async function askHost(session: LoggedIn): Promise<Answered> {
  const parts = partsOf(await session.read(lookScript))
  const first = allEtcds(hostLook(parts))
  const wanted = first.flatMap((etcd) => etcd.wanted)
  const more = wanted.length === 0 ? [] : partsOf(await session.read(moreScript, ...wanted.flat()))
  const second = allEtcds(hostLook([...parts, ...more]))
  const directories = second.flatMap(certificateDirectories)
  const certificates =
    directories.length === 0 ? [] : partsOf(await session.read(moreScript, ...directories.flat()))
  const look: HostLook = hostLook([...parts, ...more, ...certificates])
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

const allEtcds = (look: HostLook): readonly EtcdOnHost[] => [...etcdsOn(look), ...rancherEtcds(look)]

async function membershipsFrom(
  { read }: LoggedIn,
  etcds: readonly EtcdOnHost[],
): Promise<ReadonlyMap<EtcdOnHost, FoundMembership>> {
  const answers = await Promise.all(
    etcds.map(async (etcd) => {
      if (etcd.process === undefined) return []
      const told = membershipIn(await read(membersScript, ...membersQuestion(etcd)))
      return told === undefined ? [] : [[etcd, told] as const]
    }),
  )
  return new Map(answers.flat())
}

const lookScript = shellScript('etcd/discover/look.sh')
const moreScript = shellScript('etcd/discover/look-more.sh')
const membersScript = shellScript('etcd/discover/ask-members.sh')
