import type { Host } from '../../../../dsl/inventory/inventory.ts'
import { certificateDirectories } from './client-certificate.ts'
import type { ScannedHost } from './clusters.ts'
import { type EtcdOnHost, etcdsOn } from './etcd-on-host.ts'
import { type HostScan, parseHostScan, outputSections } from './host-look.ts'
import type { LoggedIn } from './log-in.ts'
import { type FoundMembership, membershipIn, memberListArguments } from './membership.ts'
import { rancherEtcds } from './rancher.ts'
import { shellScript } from '../../../common/shell-script.ts'

/** A host that responded, with its open connection. */
export interface Answered extends Omit<ScannedHost, 'name' | 'named'> {
  readonly host: Host
  readonly session: LoggedIn
}

/** Inspects a host and queries the members running on it for the member list. Read-only. */
export async function scanHost(session: LoggedIn): Promise<Answered> {
  const parts = [...outputSections(await session.read(lookScript))]
  // The configuration files must be read first, because they specify where the certificates are.
  for (const wantedBy of [(etcd: EtcdOnHost) => etcd.wanted, certificateDirectories]) {
    const words = allEtcds(parseHostScan(parts)).flatMap(wantedBy)
    if (words.length > 0) parts.push(...outputSections(await session.read(moreScript, ...words)))
  }
  const look = parseHostScan(parts)
  const etcds = allEtcds(look)
  const told = new Map<EtcdOnHost, FoundMembership>()
  const askForMembers = async (etcd: EtcdOnHost) => {
    const membership = membershipIn(await session.read(membersScript, ...memberListArguments(etcd)))
    if (membership) told.set(etcd, membership)
  }
  await Promise.all(etcds.filter(({ process }) => process !== undefined).map(askForMembers))
  return { address: session.host.address, host: session.host, session, look, etcds, told }
}

const allEtcds = (look: HostScan): readonly EtcdOnHost[] => [...etcdsOn(look), ...rancherEtcds(look)]

const lookScript = shellScript('etcd/diagnosis/discover/look.sh')
const moreScript = shellScript('etcd/diagnosis/discover/look-more.sh')
const membersScript = shellScript('etcd/diagnosis/discover/ask-members.sh')
