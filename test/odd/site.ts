import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { HostsLab } from '../../lab/hosts/handle.ts'
import { startHostsLab } from '../../lab/hosts/lab.ts'
import { labNetwork } from '../../lab/hosts/names.ts'
import { versionOf } from '../hosts/world.ts'
import { filesOf, inventoryOf, settingsOf } from './files.ts'
import type { Operator } from './operator.ts'
import { type Place, placesOf, type Setup } from './setup.ts'
import { password, Witness, witnessFiles } from './witness.ts'

/** The hosts of one case, with a cluster on them. */
export class Site {
  readonly lab: HostsLab
  readonly setup: Setup
  readonly operator: Operator
  /** The number from which a case derives its remaining choices. */
  readonly pick: number
  readonly places: readonly Place[]
  readonly members: readonly Place[]
  /** The machines that the inventory hosts are on. */
  readonly machines: readonly string[]
  readonly workerAddress: string
  readonly witness: Witness
  /** The member that the fault and the runbook target. */
  readonly victim: Place
  /** The victim, plus as many other members as it takes to lose quorum. */
  readonly majority: readonly Place[]
  /** Hosts that a fault has powered off. The operator knows this and confirms it. */
  readonly off = new Set<string>()

  constructor(lab: HostsLab, setup: Setup, operator: Operator, pick: number) {
    this.lab = lab
    this.setup = setup
    this.operator = operator
    this.pick = pick
    this.places = placesOf(setup, (machine) => lab.host(machine).address)
    this.members = this.places.slice(0, setup.size)
    this.machines = [...new Set(this.places.map(({ machine }) => machine))]
    this.workerAddress = labNetwork({ number: lab.number, ipv6: setup.ipv6 }).gateway
    this.witness = new Witness(lab, setup, this.places)
    this.victim = this.member(0)
    this.majority = Array.from({ length: Math.ceil(setup.size / 2) }, (_, index) => this.member(index))
  }

  /** Returns the member that comes `offset` after the victim. */
  member(offset: number): Place {
    return this.#place((this.pick + offset) % this.setup.size)
  }

  spare(index = 0): Place {
    return this.#place(this.setup.size + index)
  }

  /** Runs a script as root, with `$data`, `$wal`, `$unit`, `$config`, `$user` and `$host` set for the host. */
  async shell(place: Place, script: string): Promise<string> {
    const { dataDir: data, walDir: wal = `${data}/member/wal`, unit, configPath: config, host } = place
    const variables = Object.entries({ data, wal, unit, config, host, user: this.setup.user })
    const argv = ['env', ...variables.map((pair) => pair.join('=')), 'sh', '-ec', script]
    const { code, stdout, stderr } = await this.lab.run(place.machine, argv, { timeoutMs: 120_000 })
    if (code !== 0) throw new Error(`${script.slice(-200)} ended with ${code} on ${host}: ${stderr}`)
    return stdout.trim()
  }

  onMembers(script: string, places = this.members): Promise<string[]> {
    return Promise.all(places.map((place) => this.shell(place, script)))
  }

  /** Returns false if etcd is stopped on a member's host and systemd is not restarting it. */
  async allStart(): Promise<boolean> {
    const up = this.members.filter(({ host }) => !this.off.has(host))
    const states = await this.onMembers('systemctl is-active "$unit" || true', up)
    return states.every((state) => state.startsWith('activ'))
  }

  /** Adds an nftables table to a machine, with one rule per hook. */
  filter(place: Place, table: string, rules: { input?: string; output?: string }): Promise<string> {
    const chains = Object.entries(rules).map(
      ([hook, rule]) => `chain ${hook} { type filter hook ${hook} priority 0; ${rule}; }`,
    )
    return this.shell(place, `nft -f - <<'END'\ntable inet ${table} {\n${chains.join('\n')}\n}\nEND`)
  }

  /** Rewrites a host's files with additional settings. A running etcd is not affected. */
  configure(place: Place, more: Readonly<Record<string, string>> = {}): Promise<string> {
    const settings = { ...settingsOf(this.setup, place, this.places), ...more }
    return this.shell(place, `${writing(filesOf(this.setup, place, settings))}\nsystemctl daemon-reload`)
  }

  writeInventory(setup = this.setup): void {
    const { cluster, directory, hosts } = this.lab
    const bastionAddress = setup.ssh.bastion ? hosts.at(-1)?.address : undefined
    const text = inventoryOf(setup, this.places, { cluster, directory, bastionAddress })
    writeFileSync(this.operator.inventory, text)
  }

  #place(index: number): Place {
    const place = this.places[index]
    if (place === undefined) throw new Error(`The set-up has no place ${index + 1}.`)
    return place
  }
}

/** Boots empty hosts for a setup. */
export function bootHosts(setup: Setup, directory: string, cluster: string): Promise<HostsLab> {
  const { version, spareVersion, moreVersions, ipv6 } = setup
  const machines = (setup.oneMachine ? 1 : setup.size + setup.spares) + (setup.ssh.bastion ? 1 : 0)
  const versions = [...(spareVersion === undefined ? [] : [spareVersion]), ...moreVersions]
  return startHostsLab({
    directory,
    cluster,
    version,
    versions,
    ipv6,
    members: machines,
    spares: 0,
    start: false,
  })
}

/** Installs and starts the cluster according to the setup. */
export async function installCluster(site: Site): Promise<void> {
  const { lab, setup, places, witness } = site
  await Promise.all(
    site.machines.map(async (machine) => {
      const own = places.filter((place) => place.machine === machine)
      for (const place of own) await site.shell(place, installScript(site, place))
    }),
  )
  await site.onMembers('systemctl enable --quiet "$unit"; systemctl start --no-block "$unit"')
  await witness.until('the new cluster to serve', ({ serving }) => serving.length === setup.size)
  await witness.enableAuth()
  writeFileSync(join(lab.directory, 'password'), password, { mode: 0o600 })
  const knownHosts = join(lab.directory, 'ssh/known_hosts')
  if (setup.ssh.port !== 22)
    appendFileSync(knownHosts, readFileSync(knownHosts, 'utf8').replace(/^\S+/gm, `[$&]:${setup.ssh.port}`))
  for (const step of setup.afterwards) await step(site)
}

function installScript({ lab, setup, places }: Site, place: Place): string {
  const pem = (name: string): string => readFileSync(join(lab.directory, 'pki', name), 'utf8')
  const { ca, cert, key, peerCert, peerKey } = setup.pki(place.host)
  const certificates = {
    [ca]: pem('ca.crt'),
    [peerCert]: pem(`${place.machine}-peer.crt`),
    [peerKey]: pem(`${place.machine}-peer.key`),
    [cert]: pem(`${place.machine}-server.crt`),
    [key]: pem(`${place.machine}-server.key`),
  }
  const minor = place.member === undefined ? (setup.spareVersion ?? setup.version) : setup.version
  const version = versionOf(lab, minor)
  const programs = {
    link: `ln -s ${version} ${setup.binDir}`,
    links: `mkdir -p ${setup.binDir}; ln -sf /opt/etcd/${version}/* ${setup.binDir}/`,
    files: `[ -e ${setup.binDir}/etcd ] || cp /opt/etcd/${version}/* ${setup.binDir}/`,
  }[setup.programs]
  const directories = [place.dataDir, ...(place.walDir === undefined ? [] : [dirname(place.walDir)])]
  return [
    'umask 022',
    `rm -f /opt/etcd/current${place.number === 1 || !setup.oneMachine ? ' /usr/lib/systemd/system/etcd.service' : ''}`,
    programs,
    ...setup.scripts,
    writing({
      ...filesOf(setup, place, settingsOf(setup, place, places)),
      ...certificates,
      [witnessFiles.ca]: pem('ca.crt'),
      [witnessFiles.cert]: pem('client.crt'),
      [witnessFiles.key]: pem('client.key'),
    }),
    `chown "$user:$user" ${Object.keys(certificates).join(' ')}; chmod 600 ${key} ${peerKey}`,
    ...directories.map((path) => `mkdir -p ${path}; chown "$user:$user" ${path}/; chmod 700 ${path}/`),
    ...(place.member === undefined ? ['systemctl daemon-reload'] : []),
  ].join('\n')
}

const writing = (files: Readonly<Record<string, string>>): string =>
  Object.entries(files)
    .map(([path, text]) => `mkdir -p ${dirname(path)}\ncat >${path} <<'END'\n${text}END`)
    .join('\n')
