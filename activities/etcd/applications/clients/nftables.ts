/** Access rules for etcd's ports on one host. */
export interface PortRules {
  readonly cluster: string
  readonly clientPort: number
  readonly peerPort: number
  /** IP addresses of the peers. Hostnames are not allowed, because nftables resolves them only once. */
  readonly peers: readonly string[]
  /** IP addresses or networks (`10.0.0.0/8`) of clients. Peers can reach the client port as well. */
  readonly clients: readonly string[]
  /** False on a host without a member. In that case peers can reach only the peer port, and clients are blocked. */
  readonly serves: boolean
}

/**
 * Returns an nftables file that replaces one table in a single transaction. It does not affect other tables and never
 * allows traffic that they drop.
 *
 * Connection tracking redirects connections for a published port to the container before the input hook. The
 * `published` chain exempts blocked connections from connection tracking so that they reach the `input` chain.
 * Source: nft(8), "inet" tables, sets with intervals, `ct state`, `fib`, `notrack`; Docker's documentation, "Packet
 * filtering and firewalls".
 */
export function portRules(rules: PortRules): string {
  const table = `inet ${tableName(rules.cluster)}`
  const { clientPort, peerPort, serves } = rules
  const peers = sets('peers', rules.peers)
  const clients = sets('clients', serves ? rules.clients : [])
  const ports = `tcp dport { ${[clientPort, peerPort].toSorted((a, b) => a - b).join(', ')} }`
  const allowed = (port: number, names: readonly SetOf[]) =>
    names.map(({ name, family }) => `    tcp dport ${port} ${family} saddr @${name} accept`)
  return [
    `# Who reaches the ports of etcd (${rules.cluster}) on this host. Written by Quorate, which replaces all of it`,
    `# whenever the membership changes; who the clients are is said in its inventory.`,
    `table ${table}`,
    `delete table ${table}`,
    `table ${table} {`,
    ...[...peers, ...clients].map(setText),
    `  chain allowed {`,
    `    iif "lo" accept`,
    ...allowed(peerPort, peers),
    ...(serves ? allowed(clientPort, [...peers, ...clients]) : []),
    `  }`,
    `  chain published {`,
    `    type filter hook prerouting priority raw; policy accept;`,
    `    fib daddr type != local accept`,
    `    jump allowed`,
    `    ${ports} tcp flags & (syn | ack) == syn notrack`,
    `  }`,
    `  chain input {`,
    `    type filter hook input priority filter - 5; policy accept;`,
    `    ct state established,related accept`,
    `    jump allowed`,
    `    ${ports} reject with tcp reset`,
    `  }`,
    `}`,
    ``,
  ].join('\n')
}

/** Returns an nftables file that removes the table. */
export function noRules(cluster: string): string {
  const table = `inet ${tableName(cluster)}`
  return `# Written by Quorate: no rules for etcd (${cluster}) on this host.\ntable ${table}\ndelete table ${table}\n`
}

/** Returns the name of a cluster's table. Encodes characters that nftables does not allow, so that names stay unique. */
export function tableName(cluster: string): string {
  return `quorate_${cluster.replace(/[^A-Za-z0-9]/g, (one) => `_${one.charCodeAt(0).toString(16)}_`)}`
}

interface SetOf {
  readonly name: string
  readonly family: 'ip' | 'ip6'
  readonly elements: readonly string[]
}

function sets(name: string, elements: readonly string[]): readonly SetOf[] {
  const each = [...new Set(elements)].toSorted()
  const all = [
    { name: `${name}4`, family: 'ip', elements: each.filter((element) => !element.includes(':')) },
    { name: `${name}6`, family: 'ip6', elements: each.filter((element) => element.includes(':')) },
  ] as const
  return all.filter((set) => set.elements.length > 0)
}

function setText({ name, family, elements }: SetOf): string {
  const type = family === 'ip' ? 'ipv4_addr' : 'ipv6_addr'
  return `  set ${name} {\n    type ${type}; flags interval; auto-merge;\n    elements = { ${elements.join(', ')} }\n  }`
}
