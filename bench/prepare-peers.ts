import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import process from 'node:process'
import type { HostsLab } from '../lab/hosts/handle.ts'
import { clientPort, pkiDir } from '../lab/hosts/member.ts'
import { runCommand } from '../lab/programs/run-command.ts'
import { gate, type Link } from './link.ts'
import { runOn } from './run-on.ts'

/**
 * Sets up persistent SSH connections by host name, from this machine and between the hosts. Returns the environment
 * variables for the scripts.
 */
export async function preparePeers(
  lab: HostsLab,
  {
    directory,
    programs,
    link,
  }: { readonly directory: string; readonly programs: string; readonly link: Link },
): Promise<Readonly<Record<string, string>>> {
  const ssh = join(lab.directory, 'ssh')
  const [backups, configuration] = [join(directory, 'backups'), join(directory, 'ssh-config')]
  mkdirSync(backups)
  const jump = link === 'bastion' ? `Host * !${gate}\n  ProxyJump ${gate}\n` : ''
  writeFileSync(configuration, `${jump}${sshConfiguration(lab, ssh, directory)}`)
  for (const { name } of lab.hosts) {
    await runOn(lab, name, `install -d -m 0700 ${ROOT_SSH}`)
    await lab.writeFile(name, `${ROOT_SSH}/config`, sshConfiguration(lab, ROOT_SSH, ROOT_SSH))
    for (const file of ['id_ed25519', 'known_hosts'])
      await lab.writeFile(name, `${ROOT_SSH}/${file}`, readFileSync(join(ssh, file), 'utf8'))
    await runOn(lab, name, `chmod 0600 ${ROOT_SSH}/*`)
    await runCommand('ssh', ['-F', configuration, name, 'true'], { timeoutMs: 60_000 })
  }
  const pki = join(lab.directory, 'pki')
  const members = Object.values(lab.members).map((host) => `https://${lab.host(host).address}:${clientPort}`)
  return {
    ...Object.fromEntries(lab.hosts.map(({ name, address }) => [name, address])),
    PATH: [programs, process.env['PATH']].join(delimiter),
    SSH_CONFIG: configuration,
    BINARIES: join(lab.directory, 'binaries'),
    BACKUPS: backups,
    ETCDCTL_ENDPOINTS: members.join(','),
    ETCDCTL_CACERT: join(pki, 'ca.crt'),
    ETCDCTL_CERT: join(pki, 'client.crt'),
    ETCDCTL_KEY: join(pki, 'client.key'),
    ...(link === 'bastion' && {
      GATE: gate,
      BACKUPS: '/var/lib/bench',
      ETCDCTL_CACERT: `${pkiDir}/ca.crt`,
      ETCDCTL_CERT: `${pkiDir}/server.crt`,
      ETCDCTL_KEY: `${pkiDir}/server.key`,
    }),
  }
}

const ROOT_SSH = '/root/.ssh'

/** Overrides OpenSSH's default cipher with the fastest one on CPUs that have AES instructions. */
const sshConfiguration = (lab: HostsLab, keys: string, sockets: string): string => `Host *
  User ops
  IdentityFile ${keys}/id_ed25519
  UserKnownHostsFile ${keys}/known_hosts
  Ciphers aes128-gcm@openssh.com
  ControlMaster auto
  ControlPath ${sockets}/%h
  ControlPersist yes
  ServerAliveInterval 10
${lab.hosts.map(({ name, address }) => `Host ${name}\n  HostName ${address}\n`).join('')}`
