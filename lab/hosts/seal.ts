import { sidePorts } from './company.ts'
import type { HostOfLab, HostsLab } from './handle.ts'
import { clientPort } from './member.ts'
import { hostAndPort } from './names.ts'
import { readLabScript } from '../script.ts'

const sidePort = sidePorts.etcd

/**
 * Makes each data directory a mount point and blocks traffic between this machine and etcd's ports, so that a worker
 * can only use SSH. Both persist across reboots. Returns the lab as seen by test clients, which use an alternate port
 * that each host redirects to its member.
 */
export async function sealHosts(lab: HostsLab): Promise<HostsLab> {
  const argv = ['sh', '-c', readLabScript('hosts/seal.sh'), 'seal', `${sidePort}`, `${clientPort}`]
  await Promise.all(
    lab.hosts.map(async ({ name }) => {
      const { code, stderr } = await lab.run(name, argv)
      if (code !== 0) throw new Error(`Lab host ${name} could not be sealed: ${stderr.trim()}`)
    }),
  )
  for (const { name } of lab.hosts)
    await lab.cutOff(name, { from: ['worker'], ports: [clientPort, clientPort + 1] })
  const aside = (host: HostOfLab): HostOfLab => ({
    ...host,
    clientPort: sidePort,
    endpoint: hostAndPort(host.address, sidePort),
  })
  const hosts = lab.hosts.map(aside)
  return {
    ...lab,
    hosts,
    endpoints: hosts.map(({ endpoint }) => endpoint),
    host: (name) => aside(lab.host(name)),
  }
}
