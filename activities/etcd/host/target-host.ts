import { type ClockOffset, type HostFacts, measureClockOffset, readHostFacts } from './facts.ts'
import { type DataDirectories, readDataDirectories } from './data-directories.ts'
import type { EtcdHost } from './etcd-host.ts'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { type PortState, probePorts } from '../../host/inspect/ports.ts'
import { problemsOf } from '../../common/problems.ts'

/** A host that is to get a member, of a new cluster or of a running one. The rules below are pure. */
export interface TargetHost {
  readonly host: string
  readonly layout: EtcdLayout
  readonly facts: HostFacts
  readonly dirs: DataDirectories
  /** The states of the client port and the peer port, tried from the host itself. */
  readonly ports: readonly PortState[]
  readonly clock: ClockOffset
}

export async function readTargetHost({ name: host, remote, layout }: EtcdHost): Promise<TargetHost> {
  const { address, clientAddress = address, clientPort, peerPort } = layout
  const [facts, dirs, ports, clock] = await Promise.all([
    readHostFacts(remote, layout),
    readDataDirectories(remote, layout),
    probePorts(remote, [
      { address: clientAddress, port: clientPort },
      { address, port: peerPort },
    ]),
    measureClockOffset(remote),
  ])
  return { host, layout, facts, dirs, ports, clock }
}

export function whyPortsTaken({
  host,
  layout,
  ports,
}: Pick<TargetHost, 'host' | 'layout' | 'ports'>): string[] {
  const taken = [layout.clientPort, layout.peerPort].filter((_, index) => ports[index] === 'open')
  return problemsOf(
    taken.length > 0 &&
      `A process listens on port ${taken.join(' and ')} of ${host}: stop it, or correct the ports in the inventory.`,
    ports.includes('unknown') &&
      `${host} has no program to check a port with: install bash, nc, python3 or perl.`,
  )
}

/** Judges the work directory, and the parent directory of `path`. A missing parent is left to the caller. */
export function whyUnwritable(host: string, path: string, { parent, workDir }: HostFacts): string[] {
  return problemsOf(
    parent === 'readOnly' &&
      `Quorate may not write to the parent directory of ${path} on ${host}: give its user the permission, or sudo.`,
    workDir === 'readOnly' &&
      `Quorate may not write to its work directory on ${host}: correct workDir in the inventory.`,
  )
}

export function whyTooFull(host: string, path: string, { freeBytes }: HostFacts, bytes: number): string[] {
  const mib = (size: number) => `${Math.round(size / 1024 / 1024)} MiB`
  return problemsOf(
    freeBytes < bytes &&
      `${host} has ${mib(freeBytes)} free for ${path}, and needs ${mib(bytes)}: free some disk space.`,
  )
}

type Clock = Pick<TargetHost, 'host' | 'clock'>

/** Compares the clock of a host with that of another one, within the errors of both measurements. */
export function whyClockOff({ host, clock }: Clock, other: Clock): string[] {
  const skewMs = clock.ms - other.clock.ms
  return problemsOf(
    Math.abs(skewMs) > 1000 + clock.withinMs + other.clock.withinMs &&
      `The clock of ${host} is ${Math.abs(skewMs)} ms ${skewMs > 0 ? 'ahead of' : 'behind'} that of ${other.host}, and at most 1 s is allowed: synchronize it (NTP).`,
  )
}
