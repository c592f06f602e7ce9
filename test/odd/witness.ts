import { setTimeout as sleep } from 'node:timers/promises'
import type { HostsLab } from '../../lab/hosts/handle.ts'
import type { LabCommandResult } from '../../lab/hosts/machine.ts'
import { type Place, type Setup, urlOf } from './setup.ts'

/** The witness queries each member with etcdctl on the member's host. It uses neither Quorate nor its inventory. */

export const password = 'odd-Passw0rd'
export const witnessFiles = { ca: '/root/w/ca.crt', cert: '/root/w/client.crt', key: '/root/w/client.key' }

/** An etcd process that responds. */
export interface Answering {
  readonly host: string
  readonly clusterId: string
  readonly id: string
  readonly version: string
  readonly pid: string
  /** The witness's keys, from a linearizable read. Undefined if that read failed. */
  readonly keys: readonly string[] | undefined
}

export interface Listed {
  readonly id: string
  /** Empty until the member has started. */
  readonly name: string
  readonly learner: boolean
  readonly peerUrls: readonly string[]
}

export interface Sight {
  /** The voting members that serve linearizable reads. Empty if there is no quorum. */
  readonly serving: readonly Answering[]
  /** The etcd processes that respond but are not serving as part of the cluster. */
  readonly others: readonly Answering[]
  /** The member list, as reported by a serving member. */
  readonly listed: readonly Listed[]
  readonly alarms: readonly string[]
}

export interface Write {
  readonly key: string
  readonly revision: number
}

interface Header {
  readonly cluster_id: string | number
  readonly member_id: string | number
  readonly revision: number
}

export class Witness {
  readonly lab: HostsLab
  readonly setup: Setup
  readonly places: readonly Place[]
  readonly acknowledged: Write[] = []
  /** The IDs of clusters created by a fault. Writes that their members acknowledge do not count. */
  readonly strayIds = new Set<string>()
  #authenticates = false
  #writes = 0

  constructor(lab: HostsLab, setup: Setup, places: readonly Place[]) {
    this.lab = lab
    this.setup = setup
    this.places = places
  }

  /** Runs etcdctl against the member on a host. Exits with code 1 immediately if nothing is listening. */
  async etcdctl(place: Place, args: readonly string[], stdin = ''): Promise<LabCommandResult> {
    if (this.lab.state(place.machine) !== 'up') return { code: 1, stdout: '', stderr: 'the host is down' }
    const { clientTls, auth } = this.setup
    const { ca, cert, key } = witnessFiles
    const argv = [
      'sh',
      '-c',
      '[ -n "$(ss -Hltn "sport = :$0")" ] && GOMAXPROCS=1 exec "$@"',
      String(place.clientPort),
      `/opt/etcd/${this.lab.version}/etcdctl`,
      `--endpoints=${urlOf(clientTls, place.address, place.clientPort)}`,
      '--dial-timeout=3s',
      '--command-timeout=3s',
      '--write-out=json',
      ...(clientTls === 'none' ? [] : [`--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`]),
      ...(this.#authenticates && auth === 'password' ? [`--user=root:${password}`] : []),
    ]
    return this.lab.run(place.machine, [...argv, ...args], { stdin })
  }

  /** Repeats a command until etcd accepts it, and returns its output. */
  async insist(place: Place, ...args: readonly string[]): Promise<string> {
    const deadline = Date.now() + 60_000
    for (;;) {
      const { code, stdout, stderr } = await this.etcdctl(place, args)
      if (code === 0) return stdout
      if (Date.now() > deadline) throw new Error(`etcdctl ${args.join(' ')} on ${place.host}: ${stderr}`)
      await sleep(500)
    }
  }

  async enableAuth(): Promise<void> {
    const [place] = this.places
    if (this.setup.auth === 'none' || place === undefined) return
    for (const user of ['root', ...(this.setup.auth === 'certificate' ? ['quorate'] : [])]) {
      await this.insist(place, 'user', 'add', `${user}:${password}`)
      await this.insist(place, 'user', 'grant-role', user, 'root')
    }
    await this.insist(place, 'auth', 'enable')
    this.#authenticates = true
  }

  /** Attempts one write via the next host. Returns true if the cluster acknowledged it. */
  async write(): Promise<boolean> {
    const key = `witness/${++this.#writes}`
    const place = this.places[this.#writes % this.places.length]
    const answer = place && (await this.#ask<{ header: Header }>(place, 'put', key, 'x'))
    if (answer === undefined || this.strayIds.has(String(answer.header.cluster_id))) return false
    this.acknowledged.push({ key, revision: answer.header.revision })
    return true
  }

  /** Writes until the cluster has acknowledged `count` writes. Returns false if it does not. */
  async writeSome(count: number): Promise<boolean> {
    let left = count
    for (let tries = 3 * count * this.places.length; tries > 0 && left > 0; tries--)
      if (await this.write()) left--
    return left === 0
  }

  async whileWriting<Result>(work: () => Promise<Result>): Promise<Result> {
    const ended = new AbortController()
    const writing = (async () => {
      while (!ended.signal.aborted) await Promise.all([this.write(), sleep(1500)])
    })()
    // The error is thrown below.
    writing.catch(() => undefined)
    try {
      return await work()
    } finally {
      ended.abort()
      await writing
    }
  }

  async look(): Promise<Sight> {
    const all = (await Promise.all(this.places.map((place) => this.#lookAt(place)))).flat()
    const serving = all.filter(({ keys, clusterId }) => keys !== undefined && !this.strayIds.has(clusterId))
    const others = all.filter((one) => !serving.includes(one))
    const place = this.places.find(({ host }) => host === serving[0]?.host)
    if (place === undefined) return { serving, others, listed: [], alarms: [] }
    const [list, alarms] = await Promise.all([
      this.#ask<{ members: ListedByEtcd[] }>(place, 'member', 'list'),
      this.#ask<{ alarms?: { alarm: number }[] }>(place, 'alarm', 'list'),
    ])
    return {
      serving,
      others,
      listed: (list?.members ?? []).map(({ ID, name = '', isLearner = false, peerURLs }) => ({
        id: String(ID),
        name,
        learner: isLearner,
        peerUrls: peerURLs,
      })),
      alarms:
        alarms === undefined
          ? ['unknown']
          : (alarms.alarms ?? []).map(({ alarm }) => alarmNames[alarm] ?? ''),
    }
  }

  /** Returns true if a member that is not serving now has logged since `sinceMs` that it was ready to serve. */
  async servedBriefly(sinceMs: number, { serving }: Sight): Promise<boolean> {
    const down = this.places.filter(
      ({ host, machine }) => this.lab.state(machine) === 'up' && !serving.some((one) => one.host === host),
    )
    const since = `--since=@${Math.floor(sinceMs / 1000)}`
    const logs = await Promise.all(
      down.map(({ machine, unit }) =>
        this.lab.run(machine, ['journalctl', '--output=cat', since, '-u', unit]),
      ),
    )
    return logs.some(({ stdout }) => stdout.includes('ready to serve client requests'))
  }

  /** Polls until `holds` returns true or the timeout expires. Returns the last observation. */
  async settle(holds: (sight: Sight) => boolean | Promise<boolean>, timeoutMs = 30_000): Promise<Sight> {
    const deadline = Date.now() + timeoutMs
    for (;;) {
      const sight = await this.look()
      if ((await holds(sight)) || Date.now() > deadline) return sight
      await sleep(500)
    }
  }

  async until(what: string, holds: (sight: Sight) => boolean): Promise<Sight> {
    const sight = await this.settle(holds, 90_000)
    if (holds(sight)) return sight
    const log = await this.lab.run(
      this.places.find(({ machine }) => this.lab.state(machine) === 'up')?.machine ?? '',
      ['journalctl', '--lines=6', '--no-pager', '--output=cat'],
    )
    throw new Error(
      `The witness waited for ${what}, and sees ${sightText(sight)}. ${log.stdout.slice(-1500)}`,
    )
  }

  /** Returns lines that describe everything a run can change on the hosts, except backups and job files. */
  async footprint({ serving, others, listed }: Sight): Promise<string[]> {
    const up = this.places.filter(({ machine }) => this.lab.state(machine) === 'up')
    const files = await Promise.all(
      up.map(async ({ machine, host, dataDir, walDir = dataDir, unit, configPath }) => {
        const words = [dataDir, walDir, unit, configPath, this.setup.binDir]
        const { stdout } = await this.lab.run(machine, ['sh', '-c', footprintScript, 'footprint', ...words])
        return stdout.split('\n').map((line) => `${host}: ${line}`)
      }),
    )
    return [
      // In a one-way partition, the same process serves only intermittently.
      ...[...serving, ...others].map(({ host, pid }) => `${host}: process ${pid} answers`).toSorted(),
      ...listed.map((member) => JSON.stringify(member)),
      ...files.flat(),
    ]
  }

  async #lookAt(place: Place): Promise<Answering[]> {
    type Status = [{ Status: { header: Header; version: string; leader?: string | number } }]
    const status = (await this.#ask<Status>(place, 'endpoint', 'status'))?.[0].Status
    if (status === undefined) return []
    const [read, pid] = await Promise.all([
      status.leader === undefined
        ? undefined
        : this.#ask<{ kvs?: { key: string }[] }>(place, 'get', '--prefix', '--keys-only', 'witness/'),
      this.lab.run(place.machine, ['systemctl', 'show', '--value', '--property=MainPID', place.unit]),
    ])
    const keys = read && (read.kvs ?? []).map(({ key }) => Buffer.from(key, 'base64').toString())
    const [clusterId, id] = [String(status.header.cluster_id), String(status.header.member_id)]
    return [{ host: place.host, clusterId, id, version: status.version, pid: pid.stdout.trim(), keys }]
  }

  async #ask<Answer>(place: Place, ...args: readonly string[]): Promise<Answer | undefined> {
    const { code, stdout } = await this.etcdctl(place, args)
    return code === 0 ? (parseWithIds(stdout) as Answer) : undefined
  }
}

interface ListedByEtcd {
  readonly ID: string | number
  readonly name?: string
  readonly isLearner?: boolean
  readonly peerURLs: string[]
}

const alarmNames = ['NONE', 'NOSPACE', 'CORRUPT']

/** Parses JSON, converting IDs to strings because they have 64 bits. */
export const parseWithIds = (json: string): unknown => JSON.parse(json.replace(/(?<=":)\d{15,}/g, '"$&"'))

export function sightText({ serving, others, listed, alarms }: Sight): string {
  const hosts = (some: readonly Answering[]): string => some.map(({ host }) => host).join(' ') || 'none'
  const names = listed.map(({ name, learner }) => `${name || '(not started)'}${learner ? ' (learner)' : ''}`)
  return `serving: ${hosts(serving)}; answering besides: ${hosts(others)}; members: ${names.join(' ') || 'unknown'}; alarms: ${alarms.join(' ') || 'none'}`
}

/** Lists only the file names in the data directories, because a running member changes their contents. */
const footprintScript = `exec 2>/dev/null
stat -c '%n %U %a' "$1"* "$2"* "$1"/member "$1"/.[!.]*
ls -d /opt/etcd/* /etc/systemd/system/"$3"* /etc/systemd/system/*.wants/"$3"
readlink -f "$5/etcd"
cksum "$4" /etc/systemd/system/"$3".d/* /home/ops/.ssh/authorized_keys /etc/etcd/pki/* /etc/ssl/etcd/*`
