/** Returns the names of a lab's resources on this machine. Interface names are limited to 15 characters. */
export function labNames(number: number) {
  return {
    bridge: `quorate-${number}`,
    /** The nftables table. */
    table: `quorate-${number}`,
    group: `quorate-${number}`,
    machinePrefix: `q${number}-`,
    machine: (host: string) => `q${number}-${host}`,
    linkPrefix: `vb-q${number}-`,
    /** The name that systemd-nspawn gives to the outer end of a host's veth pair. */
    link: (host: string) => `vb-q${number}-${host}`,
  }
}

/**
 * Returns the private network of a lab. The IPv6 network has unique local addresses (RFC 4193), which routers do not
 * forward.
 */
export function labNetwork({ number, ipv6 }: { readonly number: number; readonly ipv6: boolean }) {
  const prefix = ipv6 ? `fd87:5c1e:94b0:${number}::` : `10.87.${number}.`
  return {
    network: ipv6 ? `${prefix}/64` : `${prefix}0/24`,
    length: ipv6 ? 64 : 24,
    /** The address of this machine. */
    gateway: `${prefix}1`,
    address: (last: number) => `${prefix}${last}`,
  }
}

/** Returns `10.87.1.11:2379` or `[fd87:5c1e:94b0:1::11]:2379`. */
export const hostAndPort = (address: string, port: number): string =>
  `${address.includes(':') ? `[${address}]` : address}:${port}`
