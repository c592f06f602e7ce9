import { networkInterfaces } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import type { Host, Inventory } from '../../../dsl/inventory/inventory.ts'
import { isLoopback, normalAddress } from '../../../dsl/util/address.ts'
import { cached } from '../../../dsl/util/cached.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { type Contender, firstReached, type Reached, type Unreached } from './race.ts'
import { inShell, shellScript } from '../../common/shell-script.ts'
import { sudo } from './sudo.ts'
import type { Connection } from './connection.ts'
import type { ConnectionPool } from './pool.ts'
import { endpointsOf } from '../../../dsl/inventory/sections.ts'
import type { MemberEndpoint } from '../../../dsl/plugin/inventory-section.ts'

/** A member's host, used as the origin of connections to that member. */
export type OwnHost = ReturnType<typeof ownHost>

/** Recent failures by address and port. Cached because callers poll and each attempt adds a line to sshd's log. */
export type RecentFailures = Map<string, { readonly untilMs: number; readonly failure: Unreached }>

const refusalKeptMs = 100
const failedLoginKeptMs = 1000
const cacheScript = shellScript('host/files/cache-file.sh')

/** Wraps a host for use as the origin of connections to its members. */
export function ownHost(pool: ConnectionPool, inventory: Inventory, host: Host, recent: RecentFailures) {
  return {
    /** True if this host is the worker's own machine, so that both share a loopback address. */
    isWorkersMachine: isThisMachine(host),
    /**
     * Waits for a login that is already in progress. Returns true if it succeeds, or if any login succeeded after
     * `sinceMs`.
     */
    finishLogin: (sinceMs: number) => pool.finishLogin(host.name, sinceMs),
    /** Reads a file into the host's page cache. This only saves time, so it never throws or waits long for a login. */
    async cacheFile(path: string, bytes: number, signal: AbortSignal | undefined): Promise<void> {
      const { read, sshCommand } = timeoutsOf(host)
      const argv = [...(host.ssh.sudo ? sudo : []), ...inShell('cache', cacheScript, path, bytes)]
      await Promise.race([pool.connection(host.name), sleep(read, undefined, { ref: false })])
        .then((connection) => connection?.run(argv, { repeatable: true, timeoutMs: sshCommand, signal }))
        .catch(() => undefined)
    },
    /** Connects from the host to a port of its member. Never throws. */
    async connect(target: MemberPort, signal: AbortSignal): Promise<Reached | Unreached> {
      const { address, port } = target
      const key = `${host.name} ${address} ${port}`
      const known = recent.get(key)
      if (known && Date.now() < known.untilMs) return known.failure
      const keep = (failure: Unreached, ms: number): Unreached => {
        if (!signal.aborted) recent.set(key, { untilMs: Date.now() + ms, failure })
        return failure
      }
      try {
        const connection = await pool.connection(host.name)
        const alone = !sharesPort(inventory, host, address, port)
        const result = await connectOn(connection, { ...target, alone }, signal)
        return 'why' in result ? keep(result, refusalKeptMs) : result
      } catch (error) {
        return keep({ silence: 'unknown', why: messageOf(error) }, failedLoginKeptMs)
      }
    },
  }
}

function isThisMachine({ address, ssh }: Host): boolean {
  // An SSH config file can map the name to any machine.
  if (ssh.via !== undefined || ssh.openssh !== undefined) return false
  if (isLoopback(address)) return true
  return Object.values(networkInterfaces()).some((all) => all?.some((own) => own.address === address))
}

/** Returns true if another member on this machine uses the same port at a different address. */
function sharesPort(inventory: Inventory, host: Host, address: string, port: number): boolean {
  return (layoutsByMachine(inventory).get(machineOf(host)) ?? []).some((layout) => {
    const own = [layout.address, layout.clientAddress].includes(address)
    return !own && [layout.clientPort, layout.peerPort].includes(port)
  })
}

const machineOf = ({ address, ssh }: Host): string =>
  `${isLoopback(address) ? 'loopback' : normalAddress(address)} ${ssh.via}`

const layoutsByMachine = cached(({ hosts, clusters }: Inventory) => {
  const layouts = new Map<string, readonly MemberEndpoint[]>()
  for (const [name, layout] of Object.values(clusters).flatMap((one) => Object.entries(endpointsOf(one)))) {
    const machine = hosts[name] && machineOf(hosts[name])
    if (machine !== undefined) layouts.set(machine, [...(layouts.get(machine) ?? []), layout])
  }
  return layouts
})

interface MemberPort {
  readonly address: string
  readonly port: number
  /** True if the caller verifies the member's certificate. */
  readonly secure: boolean
}

interface Port extends MemberPort {
  /** True if no other member in the inventory uses this port on the machine. */
  readonly alone: boolean
}

/**
 * Connects to the member's address. Falls back to loopback, because some members listen only there, but only with TLS:
 * any user of the host can listen on loopback, and only a certificate tells that process from the member.
 */
async function connectOn(
  connection: Connection,
  { address, port, secure, alone }: Port,
  outer: AbortSignal,
): Promise<Reached | Unreached> {
  const { name } = connection.host
  const failures = new Map<string, string>()
  const at =
    (each: string): Contender =>
    async (signal) => {
      const dialled = await connection.dial(each, port, AbortSignal.any([outer, signal]))
      if ('stream' in dialled) return dialled
      if ('cannot' in dialled) return { silence: 'unknown', why: dialled.cannot }
      failures.set(each, dialled.failed)
      return {
        silence: 'unknown',
        why: `${name} cannot connect to ${each} (${dialled.failed || 'no reason given'}).`,
      }
    }
  const addresses = secure && alone && !isLoopback(address) ? [address, '127.0.0.1', '::1'] : [address]
  const result = await firstReached(addresses.map(at), {
    leadMs: 500,
    timeoutMs: timeoutsOf(connection.host).patient,
  })
  const failed = failures.get(address)
  if ('stream' in result || failed === undefined || outer.aborted) return result
  // The host's own firewall can also refuse connections, so check its socket table.
  const listens = alone ? await listensOn(connection, port, outer) : 'unknown'
  if (listens === 'yes')
    return {
      ...result,
      why: `${result.why} A process is listening on port ${port}. Check its listen address and the firewall.${secure ? '' : onlyLoopback}`,
    }
  return listens === 'no' || /refused|^$/i.test(failed) ? { ...result, silence: 'refused' } : result
}

const onlyLoopback =
  ' If the member listens only on loopback, set etcd.clientAddress: 127.0.0.1. See "Set clientAddress for members that listen only on loopback" in CHANGELOG.md.'

/** Source: proc_net(5). The second field is the local address and port in hex, and the state 0A is TCP_LISTEN. */
const listensScript = String.raw`
[ -r /proc/net/tcp ] || exit 3
cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -Eq "^ *[0-9]+: [0-9A-F]+:$1 [0-9A-F]+:0000 0A "
`

async function listensOn(connection: Connection, port: number, signal: AbortSignal) {
  const hex = port.toString(16).toUpperCase().padStart(4, '0')
  const argv = ['sh', '-c', listensScript, 'quorate-listens', hex]
  const { code } = await connection.run(argv, {
    repeatable: true,
    timeoutMs: timeoutsOf(connection.host).patient,
    signal,
  })
  return code === 0 ? 'yes' : code === 1 ? 'no' : 'unknown'
}
