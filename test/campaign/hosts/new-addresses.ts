import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { hostAndPort, labNetwork } from '../../../lab/hosts/names.ts'
import { authorityIn } from '../../../lab/hosts/pki.ts'
import { type HostsWorld, shell } from '../../hosts/world.ts'
import type { ClusterAccess } from '../../support/world.ts'

/** A network for the member hosts. Each is a subnet of a lab network, so this machine can reach it too. */
export interface Net {
  /** The variable part of the address that precedes the first host's address. */
  readonly before: number
  readonly length: number
  readonly ipv6?: true
}

export const nets = {
  first: { before: 10, length: 24 },
  second: { before: 130, length: 25 },
  third: { before: 70, length: 26 },
} as const satisfies Readonly<Record<string, Net>>

const hostsOf = ({ lab }: HostsWorld): readonly string[] => Object.values(lab.members)

/** Returns the addresses of the hosts in a network, in order. */
export const addressesIn = (world: HostsWorld, { before, ipv6 }: Net): readonly string[] =>
  hostsOf(world).map((_, index) =>
    ipv6
      ? labNetwork({ number: world.lab.number, ipv6 }).network.replace(/::.*/, `:${before}::${index + 1}`)
      : `10.87.${world.lab.number}.${before + index + 1}`,
  )

/** Returns the `addresses` input for etcd-readdress. */
export const givenIn = (world: HostsWorld, net: Net): readonly string[] =>
  addressesIn(world, net).map((address, index) => `${hostsOf(world)[index]}=${address}`)

/** Gives each host an additional address in a network. */
export async function receive(world: HostsWorld, net: Net): Promise<void> {
  // The hosts of a lab with IPv4 have no route to this machine's IPv6 address.
  const { network } = labNetwork({ number: world.lab.number, ipv6: true })
  const more = net.ipv6 ? ` nodad && ip route replace ${network} dev host0` : ''
  for (const [index, address] of addressesIn(world, net).entries())
    await shell(
      world.lab,
      hostsOf(world)[index] ?? '',
      `ip address replace ${address}/${net.length} dev host0${more}`,
    )
}

/** Removes the hosts' addresses in `net`. The hosts then reach this machine from their addresses in `to`. */
export async function leave(world: HostsWorld, net: Net, to: Net): Promise<void> {
  const [former, next] = [addressesIn(world, net), addressesIn(world, to)]
  const { network } = labNetwork({ number: world.lab.number, ipv6: to.ipv6 ?? false })
  for (const [index, host] of hostsOf(world).entries())
    await shell(
      world.lab,
      host,
      `ip address delete ${former[index]}/${net.length} dev host0 && ip route replace ${network} dev host0 src ${next[index]}`,
    )
}

/** Returns access to the members at all their addresses. */
export const everywhere = (
  world: HostsWorld,
  among: readonly Net[] = Object.values(nets),
): ClusterAccess => ({
  endpoints: among.flatMap((net) => addressesIn(world, net).map((address) => hostAndPort(address, 2379))),
  ...(world.tls && { tls: world.tls }),
})

/** Issues certificates that cover the hosts' addresses in the given networks, and returns their directory. */
export async function certificatesFor(world: HostsWorld, ...named: readonly Net[]): Promise<string> {
  const directory = join(world.directory, `certificates-${named.map(({ before }) => before).join('-')}`)
  const authority = authorityIn(join(world.lab.directory, 'pki'))
  for (const [index, host] of hostsOf(world).entries()) {
    mkdirSync(join(directory, host), { recursive: true })
    const own = named.flatMap((net) => addressesIn(world, net)[index] ?? [])
    for (const use of ['server', 'peer'])
      await authority.issue(join(directory, host, use), {
        commonName: host,
        names: [...own, host, 'localhost', '127.0.0.1'],
      })
  }
  return directory
}
