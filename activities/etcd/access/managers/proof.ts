import { type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { type DataDirectories, readDataDirectories } from '../host/data-directories.ts'
import { probePorts, type PortState } from '../../../host/inspect/ports.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { type ServiceState, readServiceState } from './manager.ts'
import { etcdPorts } from '../host/etcd-host.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** Indicators of whether etcd is running on a host. Several are used because any one of them can be wrong. */
export interface ServiceFacts {
  readonly service: ServiceState
  readonly clientPort: PortState
  readonly peerPort: PortState
  /** `open` if a process has the database open. */
  readonly dataDir: 'open' | 'closed' | 'absent' | 'unknown'
}

/** Pass `directories` if they were just read, to save a command. */
export async function readServiceFacts(
  host: RemoteHost,
  layout: EtcdLayout,
  directories?: DataDirectories,
): Promise<ServiceFacts> {
  const [service, [client = 'unknown', peer = 'unknown'], { inPlace }] = await Promise.all([
    readServiceState(host, layout),
    probePorts(host, etcdPorts(layout)),
    directories ?? readDataDirectories(host, layout),
  ])
  return { service, clientPort: client, peerPort: peer, dataDir: inPlace ? openness[inPlace.open] : 'absent' }
}

const openness = { yes: 'open', no: 'closed', unknown: 'unknown' } as const

/**
 * Determines whether etcd is stopped. The service manager's status is not enough: the database or both ports must
 * confirm it. The reason is returned as a clause.
 */
export function isStopped({ service, clientPort, peerPort, dataDir }: ServiceFacts): Answer {
  const signs = [
    service === 'running' && 'the service manager reports it as running',
    service === 'restarting' && 'the service manager is about to restart it',
    clientPort === 'open' && 'its client port accepts connections',
    peerPort === 'open' && 'its peer port accepts connections',
    dataDir === 'open' && 'a process has its database open',
  ].filter(Boolean)
  if (signs.length > 0) return no(signs.join(', '))
  if (dataDir !== 'unknown' || (clientPort === 'closed' && peerPort === 'closed')) return yes
  return unknown('it may still be running, because neither its ports nor its database could be checked')
}

/** Returns a clause explaining why etcd is not confirmed to be stopped, or "" if it is. */
export function whyNotStopped(facts: ServiceFacts): string {
  const answer = isStopped(facts)
  return answer.is === 'yes' ? '' : answer.why
}
