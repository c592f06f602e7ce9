import type { HostOfLab, HostsLab } from './handle.ts'
import { clientPort } from './member.ts'
import { hostAndPort } from './names.ts'

/** The port for clients other than Quorate. It is in no inventory and in no setting of etcd. */
const sidePort = 12_379

/**
 * Makes each data directory a mount point, and drops all packets between this machine and etcd's ports, so that a worker
 * has only SSH. Both last through a reboot. Returns the lab as the clients of tests see it: they use another port, which
 * each host redirects to its member.
 */
export async function sealHosts(lab: HostsLab): Promise<HostsLab> {
  await Promise.all(
    lab.hosts.map(async ({ name }) => {
      const { code, stderr } = await lab.run(name, ['sh', '-c', script])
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

/** The directory is mounted onto itself, so a member may run meanwhile. No rename leads into such a mount or out of it. */
const script = `set -e
install -d -m 700 -o etcd -g etcd /var/lib/etcd
install -d -m 700 /var/lib/etcd/lost+found
cat >/etc/side-port.nft <<RULES
table inet side {
  chain prerouting {
    type nat hook prerouting priority dstnat;
    tcp dport ${sidePort} redirect to :${clientPort}
  }
}
RULES
cat >/etc/systemd/system/seal.service <<UNIT
[Unit]
Before=etcd.service ssh.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mount --bind /var/lib/etcd /var/lib/etcd
ExecStart=nft -f /etc/side-port.nft
[Install]
WantedBy=multi-user.target
UNIT
systemctl --quiet enable --now seal.service
mountpoint -q /var/lib/etcd
`
