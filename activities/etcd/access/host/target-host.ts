import { type HostFacts, measureClockOffset, readHostFacts } from './facts.ts'
import { readDataDirectories } from './data-directories.ts'
import { type EtcdHost, etcdPorts } from './etcd-host.ts'
import { endEarlierListeners } from './listener.ts'
import { probePorts } from '../../../host/inspect/ports.ts'
import { problemsOf } from '../../../common/problems.ts'

/** A host that will receive a member of a new or running cluster. The checks below are pure functions. */
export type TargetHost = Readonly<Awaited<ReturnType<typeof readTargetHost>>>

/** `ports` has the states of the client and peer ports, probed from the host itself. */
export async function readTargetHost(target: EtcdHost) {
  const { name: host, remote, layout } = target
  await endEarlierListeners(target)
  const [facts, dirs, ports, clock] = await Promise.all([
    readHostFacts(remote, layout),
    readDataDirectories(remote, layout),
    probePorts(remote, etcdPorts(layout)),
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
      `A process is already listening on port ${taken.join(' and port ')} on ${host}. Stop it, or correct the ports in the inventory.`,
    ports.includes('unknown') && `${host} has no tool for checking ports. Install bash, nc, python3 or perl.`,
  )
}

/** Checks that the work directory and the parent of `path` are writable. The caller handles a missing parent. */
export function whyUnwritable(host: string, path: string, { parent, workDir }: HostFacts): string[] {
  return problemsOf(
    parent === 'readOnly' &&
      `Quorate cannot write to the parent directory of ${path} on ${host}. Give the SSH user write permission or sudo access.`,
    workDir === 'readOnly' &&
      `Quorate cannot write to its work directory on ${host}. Correct workDir in the inventory.`,
  )
}

export function whyTooFull(host: string, path: string, { freeBytes }: HostFacts, bytes: number): string[] {
  const mib = (size: number) => `${Math.round(size / 1024 / 1024)} MiB`
  return problemsOf(
    freeBytes < bytes &&
      `${host} has ${mib(freeBytes)} free for ${path} but needs ${mib(bytes)}. Free up some disk space.`,
  )
}

type Clock = Pick<TargetHost, 'host' | 'clock'>

/** etcd warns about a clock difference above 1 s. Source: server/etcdserver/api/rafthttp/probing_status.go. */
export const areClocksApart = (skewMs: number, errorMs: number): boolean => Math.abs(skewMs) - errorMs >= 1000

/** Compares the clocks of two hosts, allowing for the error of both measurements. */
export function whyClockOff({ host, clock }: Clock, other: Clock): string[] {
  const skewMs = clock.ms - other.clock.ms
  return problemsOf(
    areClocksApart(skewMs, clock.withinMs + other.clock.withinMs) &&
      `The clock on ${host} is ${Math.abs(skewMs)} ms ${skewMs > 0 ? 'ahead of' : 'behind'} the clock on ${other.host}, but the maximum allowed skew is 1 s. Synchronize the clocks with NTP.`,
  )
}
