// Simulates the network between this machine and the hosts. The measuring clients bypass the simulation through a
// separate port, as if they were close to the cluster.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseDocument } from 'yaml'
import { sidePorts } from '../lab/hosts/company.ts'
import type { HostsLab } from '../lab/hosts/handle.ts'
import { clientPort } from '../lab/hosts/member.ts'
import { labNetwork } from '../lab/hosts/names.ts'
import { packageRoot } from '../lab/layout.ts'
import { runOn } from './run-on.ts'

/** `far`: 50 ms round-trip time. `bastion`: only the SSH server on `gate` is reachable from this machine. */
export type Link = 'near' | 'far' | 'bastion'

export const gate = 'h6'

/**
 * Installs the firewall rules on the hosts, so that they disappear with the lab. Returns the lab with the endpoints for
 * the measuring clients.
 */
export async function connectBy(link: Link, lab: HostsLab): Promise<HostsLab> {
  if (link === 'near') return lab
  const from = `-s ${labNetwork({ number: lab.number, ipv6: false }).gateway} -p tcp`
  const delay = readFileSync(join(packageRoot(), 'bench', 'delay.py'), 'utf8')
  for (const { name } of lab.hosts.filter((host) => host.name !== gate)) {
    await lab.writeFile(name, '/root/delay.py', delay)
    await runOn(
      lab,
      name,
      `${link === 'far' ? 'systemd-run --quiet python3 /root/delay.py 7 50' : ''}
      iptables -t nat -A PREROUTING ${from} --dport ${sidePorts.etcd} -j REDIRECT --to-ports ${clientPort}
      for port in 22 ${clientPort}; do
        iptables -A INPUT ${from} --dport $port -m conntrack ! --ctstate DNAT -j ${link === 'far' ? 'NFQUEUE --queue-num 7' : 'DROP'}
      done`,
    )
  }
  if (link === 'bastion') goThroughGate(lab)
  const aside = (endpoint: string): string => endpoint.replace(/\d+$/, String(sidePorts.etcd))
  return {
    ...lab,
    endpoints: lab.endpoints.map(aside),
    host: (name) => ({ ...lab.host(name), endpoint: aside(lab.host(name).endpoint) }),
  }
}

function goThroughGate({ inventory, cluster, hosts, spares }: HostsLab): void {
  const document = parseDocument(readFileSync(inventory, 'utf8'))
  for (const { name } of hosts) if (name !== gate) document.setIn(['hosts', name, 'ssh', 'via'], gate)
  document.setIn(
    ['clusters', cluster, 'spares'],
    spares.filter((name) => name !== gate),
  )
  writeFileSync(inventory, document.toString())
}
