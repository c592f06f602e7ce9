import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import { type DataDirectories, readDataDirectories } from '../host/data-directories.ts'
import { probePorts, type PortState } from '../../host/inspect/ports.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { type ServiceState, readServiceState } from './manager.ts'

/** The signs that etcd runs on a host. There are several, because each one can be wrong. */
export interface ServiceFacts {
  readonly service: ServiceState
  readonly clientPort: PortState
  readonly peerPort: PortState
  /** `open` if a process has the database open. */
  readonly dataDir: 'open' | 'closed' | 'absent' | 'unknown'
}

/** `directories` saves a command if the caller has just read them. */
export async function readServiceFacts(
  host: RemoteHost,
  layout: EtcdLayout,
  directories?: DataDirectories,
): Promise<ServiceFacts> {
  const { address, clientAddress = address, clientPort, peerPort } = layout
  const [service, [client = 'unknown', peer = 'unknown'], { inPlace }] = await Promise.all([
    readServiceState(host, layout),
    probePorts(host, [
      { address: clientAddress, port: clientPort },
      { address, port: peerPort },
    ]),
    directories ?? readDataDirectories(host, layout),
  ])
  return { service, clientPort: client, peerPort: peer, dataDir: inPlace ? openness[inPlace.open] : 'absent' }
}

const openness = { yes: 'open', no: 'closed', unknown: 'unknown' } as const

/**
 * Answers whether etcd is stopped. The word of the service manager is not enough: the database or both ports must confirm
 * it. The reason is a clause. Pure.
 */
export function isStopped({ service, clientPort, peerPort, dataDir }: ServiceFacts): Answer {
  const signs = [
    service === 'running' && 'the service manager says that it runs',
    service === 'restarting' && 'the service manager is about to start it again',
    clientPort === 'open' && 'its client port takes connections',
    peerPort === 'open' && 'its peer port takes connections',
    dataDir === 'open' && 'a process has its database open',
  ].filter(Boolean)
  if (signs.length > 0) return no(signs.join(', '))
  if (dataDir !== 'unknown' || (clientPort === 'closed' && peerPort === 'closed')) return yes
  return unknown(
    'it is unknown whether it still runs, because neither its ports nor its database could be tested',
  )
}

/** Returns the reason why etcd is not known to be stopped, as a clause, or "". */
export function whyNotStopped(facts: ServiceFacts): string {
  const answer = isStopped(facts)
  return answer.is === 'yes' ? '' : answer.why
}
