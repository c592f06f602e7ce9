import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { type DataDirectories, dataDirectories } from '../../host/files/data-directories.ts'
import { portsSeenFrom, type PortState } from '../../host/look/ports.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { type ServiceState, serviceState } from './manager.ts'

/** The signs that etcd runs on a host. There are several, because each one can be wrong. */
export interface ServiceFacts {
  readonly service: ServiceState
  readonly clientPort: PortState
  readonly peerPort: PortState
  /** `open` if a process has the database open. */
  readonly dataDir: 'open' | 'closed' | 'absent' | 'unknown'
}

/** `directories` saves a command if the caller has just read them. */
export async function serviceFacts(
  host: RemoteHost,
  layout: EtcdLayout,
  directories?: DataDirectories,
): Promise<ServiceFacts> {
  const { address, clientPort, peerPort } = layout
  const [service, [client = 'unknown', peer = 'unknown'], { inPlace }] = await Promise.all([
    serviceState(host, layout),
    portsSeenFrom(host, [
      { address, port: clientPort },
      { address, port: peerPort },
    ]),
    directories ?? dataDirectories(host, layout),
  ])
  return { service, clientPort: client, peerPort: peer, dataDir: inPlace ? openness[inPlace.open] : 'absent' }
}

const openness = { yes: 'open', no: 'closed', unknown: 'unknown' } as const

/** Returns the signs that etcd still runs, as a list for a sentence, or "" if there are none. */
export function whyNotStopped({ service, clientPort, peerPort, dataDir }: ServiceFacts): string {
  const signs = [
    service === 'running' && 'the service manager says that it runs',
    service === 'restarting' && 'the service manager is about to start it again',
    clientPort === 'open' && 'its client port takes connections',
    peerPort === 'open' && 'its peer port takes connections',
    dataDir === 'open' && 'a process has its database open',
  ]
  return signs.filter(Boolean).join(', ')
}
