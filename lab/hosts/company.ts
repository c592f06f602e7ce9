// Simulates a corporate network and SSH setup in a hosts lab.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runCommand } from '../programs/run-command.ts'
import { createKeyPair } from '../ssh-host/host-key.ts'
import type { LabHostFile } from './host-file.ts'
import { clientPort } from './member.ts'
import { labNetwork } from './names.ts'
import type { HostsLabRecord, RecordedHost } from './record.ts'
import { opsUserId } from './root-file-system.ts'

/** The only host whose SSH server is reachable from this machine. It is not listed in the inventory. */
export const bastion = { name: 'gate', kind: 'bastion' } as const

/**
 * The ports that the lab and test clients use to get through the firewall. Each host redirects them to the real ports.
 * They do not appear in the inventory or in etcd's configuration.
 */
export const sidePorts = { ssh: 10_022, etcd: 12_379 } as const

export const firewallUnit = '/etc/systemd/system/firewall.service'

/**
 * Creates an SSH CA in the `ssh` directory, a certificate for the key in that directory, and the config and
 * known_hosts files that `ssh` needs to reach all hosts.
 */
export async function makeCompanyLogin(lab: HostsLabRecord, ssh: string): Promise<void> {
  const authority = createKeyPair('authority')
  writeFileSync(join(ssh, 'authority'), authority.private, { mode: 0o600 })
  writeFileSync(join(ssh, 'authority.pub'), `${authority.public}\n`)
  writeFileSync(join(ssh, 'known_hosts'), `@cert-authority * ${authority.public}\n`)
  const gate = lab.hosts.find(({ kind }) => kind === 'bastion')?.address
  const path = (name: string): string => `"${join(ssh, name).replaceAll('%', '%%')}"`
  const config = `Host ${bastion.name}
  HostName ${gate}
Host * !${bastion.name}
  ProxyJump ${bastion.name}
Host *
  User ops
  IdentityFile ${path('id_ed25519')}
  IdentitiesOnly yes
  UserKnownHostsFile ${path('known_hosts')}
`
  writeFileSync(join(ssh, 'config'), config)
  await sign(ssh, 'id_ed25519', ['-n', 'ops'])
}

/** Source: ssh-keygen(1), CERTIFICATES. */
async function sign(ssh: string, key: string, words: readonly string[]): Promise<string> {
  const signing = ['-q', '-s', join(ssh, 'authority'), '-I', key, ...words, join(ssh, `${key}.pub`)]
  await runCommand('ssh-keygen', signing, { timeoutMs: 60_000 })
  return readFileSync(join(ssh, `${key}-cert.pub`), 'utf8')
}

/** Returns a host's files: its certificate, firewall rules, and a banner and login script that print messages. */
export async function createCompanyFiles(
  lab: HostsLabRecord,
  host: RecordedHost,
  ssh: string,
  publicKey: string,
): Promise<readonly LabHostFile[]> {
  writeFileSync(join(ssh, `${host.name}.pub`), `${publicKey}\n`)
  const certificate = await sign(ssh, host.name, ['-h', '-n', host.address])
  return [
    { path: 'etc/ssh/ssh_host_ed25519_key.pub', text: `${publicKey}\n` },
    { path: 'etc/ssh/ssh_host_ed25519_key-cert.pub', text: certificate },
    { path: 'etc/ssh/authority.pub', text: readFileSync(join(ssh, 'authority.pub'), 'utf8') },
    { path: 'etc/ssh/sshd_config.d/company.conf', text: sshdSettings },
    { path: 'etc/ssh/banner', text: 'For the staff of the company only.\n' },
    { path: 'home/ops/.bashrc', text: loginScript, owner: opsUserId },
    { path: 'etc/firewall.nft', text: firewall(lab, host) },
    { path: firewallUnit.slice(1), text: unit },
  ]
}

const sshdSettings = `HostCertificate /etc/ssh/ssh_host_ed25519_key-cert.pub
TrustedUserCAKeys /etc/ssh/authority.pub
Banner /etc/ssh/banner
`

const loginScript = `echo "Welcome to $HOSTNAME."
echo 'Your commands are logged.' >&2
`

const unit = `[Unit]
Before=etcd.service ssh.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=nft -f /etc/firewall.nft

[Install]
WantedBy=multi-user.target
`

function firewall(lab: HostsLabRecord, host: RecordedHost): string {
  const from = (address: string | undefined): string => `${lab.ipv6 ? 'ip6' : 'ip'} saddr ${address}`
  const worker = from(labNetwork(lab).gateway)
  const gate = from(lab.hosts.find(({ kind }) => kind === 'bastion')?.address)
  return `table inet company {
  chain prerouting {
    type nat hook prerouting priority dstnat;
    ${worker} tcp dport ${sidePorts.ssh} redirect to :22
    ${worker} tcp dport ${sidePorts.etcd} redirect to :${clientPort}
  }
  chain input {
    type filter hook input priority filter;
    ct status dnat accept
    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
    ${host.kind === 'bastion' ? worker : gate} tcp dport 22 accept
    tcp dport 22 drop
    ${worker} drop
  }
}
`
}
