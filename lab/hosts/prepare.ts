import { appendFileSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { EtcdBinaries } from '../programs/binaries.ts'
import { createKeyPair, makeIdentity } from '../ssh-host/host-key.ts'
import { createCompanyFiles, makeCompanyLogin } from './company.ts'
import { machinePaths, makeDisks, makeSystemDisk } from './disks.ts'
import { writeHostFiles, writeInto } from './host-files.ts'
import { hostsInventory } from './inventory.ts'
import { type KubernetesParts, writeControlPlane } from './kubeadm/control-plane.ts'
import { environmentFile, environmentText, type EtcdFlags, memberSettings } from './member.ts'
import { makeNetwork } from './network.ts'
import { createAuthority } from './pki.ts'
import type { HostsLabRecord, RecordedHost } from './record.ts'
import { etcdUserId } from './root-file-system.ts'
import { offerBinaries } from '../layout.ts'

/**
 * Creates everything that the hosts of a lab need to boot: its network, disks, keys, certificates and files. `binaries`
 * go in the inventory's `binaries` directory, and `etcdFlags` are additional flags for each member.
 */
export async function prepareLab(
  lab: HostsLabRecord,
  binaries: readonly EtcdBinaries[],
  etcdFlags: EtcdFlags,
  kubernetes: KubernetesParts | undefined,
): Promise<void> {
  clear(lab.directory)
  for (const { name } of lab.hosts) mkdirSync(machinePaths(lab.directory, name).root, { recursive: true })
  await Promise.all([
    makeNetwork(lab),
    makeTrustAndFiles(lab, etcdFlags),
    ...lab.hosts.map((host) => makeDisks(lab, host)),
  ])
  if (kubernetes !== undefined) await writeControlPlane(lab, kubernetes, etcdFlags)
  await Promise.all(lab.hosts.map((host) => makeSystemDisk(lab, host)))
  offerBinaries(lab.directory, binaries)
  writeFileSync(join(lab.directory, 'inventory.yaml'), hostsInventory(lab))
}

/** Removes the files of a previous lab. Throws if the directory contains anything else. */
function clear(directory: string): void {
  const mark = join(directory, 'quorate-lab')
  const found = readdirSync(directory)
  if (found.length > 0 && !existsSync(mark))
    throw new Error(
      `${directory} contains files that do not belong to a lab (${found.slice(0, 3).join(', ')}). Choose another directory.`,
    )
  writeFileSync(
    mark,
    'This directory belongs to a Quorate hosts lab. Each new lab deletes the files of the previous one.\n',
  )
  for (const name of [
    'hosts',
    'ssh',
    'pki',
    'kubernetes',
    'admin.conf',
    'binaries',
    'cuts.json',
    'inventory.yaml',
  ])
    rmSync(join(directory, name), { recursive: true, force: true })
}

async function makeTrustAndFiles(lab: HostsLabRecord, etcdFlags: EtcdFlags): Promise<void> {
  const ssh = join(lab.directory, 'ssh')
  const own = makeIdentity(join(ssh, 'id_ed25519'), `quorate-lab-${lab.number}`)
  // In a `company` lab, hosts only accept the key together with its certificate.
  const authorized = lab.company ? '' : own
  if (lab.company) await makeCompanyLogin(lab, ssh)
  const pki = lab.tls && lab.kubernetes === undefined ? await makeCertificates(lab) : undefined
  for (const host of lab.hosts) {
    const pair = createKeyPair(host.name)
    const publicKey = pair.public.split(' ').slice(0, 2).join(' ')
    writeHostFiles(lab, host, { hostKey: pair.private, authorized, ...(pki !== undefined && { pki }) })
    if (lab.company)
      for (const file of await createCompanyFiles(lab, host, ssh, publicKey))
        writeInto(machinePaths(lab.directory, host.name).upper, file)
    else appendFileSync(join(ssh, 'known_hosts'), `${host.address} ${publicKey}\n`)
  }
  if (lab.kubernetes !== undefined) return
  for (const [member, host] of Object.entries(lab.members)) {
    const text = environmentText({ ...memberSettings(lab, member, host), ...etcdFlags })
    const { upper } = machinePaths(lab.directory, host)
    writeInto(upper, { path: environmentFile.slice(1), text, owner: etcdUserId })
  }
}

async function makeCertificates(lab: HostsLabRecord): Promise<string> {
  const pki = join(lab.directory, 'pki')
  const authority = await createAuthority(pki, `lab ${lab.number}`)
  const local = ['localhost', '127.0.0.1', '::1']
  const forHost = ({ name, address }: RecordedHost) =>
    ['server', 'peer'].map((use) =>
      authority.issue(join(pki, `${name}-${use}`), { commonName: name, names: [address, name, ...local] }),
    )
  await Promise.all([
    authority.issue(join(pki, 'client'), { commonName: 'quorate', names: [] }),
    ...lab.hosts.flatMap(forHost),
  ])
  return pki
}
