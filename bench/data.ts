import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { createEtcdClient, type LabMemberStatus } from '../lab/etcd-client.ts'
import type { HostsLab } from '../lab/hosts/handle.ts'
import { pkiDir } from '../lab/hosts/member.ts'
import { runOn } from './run-on.ts'

/** The path of the cluster snapshot on h1. */
export const snapshot = '/var/lib/bench/snapshot.db'

/** Gives the lab cluster the same data, hosts and leader before each measurement. */
export interface BenchData {
  /**
   * Undoes all changes to the hosts and the inventory, then starts the cluster with the saved data and h2 as the
   * leader.
   */
  reset(minor: Minor): Promise<void>
  /** Resets the cluster, then deletes the data on h2 and h3 so that h1 loses quorum. */
  loseQuorum(backUp?: () => Promise<unknown>): Promise<void>
  /** How long an approver takes to answer. */
  readonly readingMs: number
}

export type Minor = '3.5' | '3.6'

/**
 * Creates the benchmark data. The first reset to a version fills the cluster until each database is `times` × 309 MB
 * and saves a copy of the data on the hosts. If `times` is above 1, only one version's copy is kept at a time.
 */
export function createData(lab: HostsLab, times: number, say: (line: string) => void): BenchData {
  const members = Object.values(lab.members)
  const inventory = readFileSync(lab.inventory, 'utf8')
  const onAll = (hosts: readonly string[], script: string) =>
    Promise.all(hosts.map((host) => runOn(lab, host, script)))
  const clean = (version: string) =>
    onAll(
      lab.hosts.map(({ name }) => name),
      `${cleanScript}\nln -sfn ${version} /opt/etcd/current`,
    )
  const filled = new Set<Minor>()
  const fillFirst = async (minor: Minor, version: string): Promise<void> => {
    say(`filling an etcd ${version} cluster`)
    await clean(version)
    const start = minor === '3.5' ? startCountingKeys : 'systemctl start etcd'
    await onAll(members, `install -d -m 0700 -o etcd -g etcd ${DATA}\n${start}`)
    if (times > 1) {
      await onAll(members, `rm -rf ${SAVED}/3.*\nfstrim /var/lib`)
      filled.clear()
    }
    await fill(lab, times * TRANSACTIONS)
    await onAll(members, `systemctl stop etcd\nmv ${DATA} ${SAVED}/${version}`)
    const { stdout } = await lab.run('h1', ['du', '-sm', `${SAVED}/${version}`])
    say(`each member has ${stdout.split('\t')[0]} MB`)
    filled.add(minor)
  }
  const reset = async (minor: Minor): Promise<void> => {
    const version = versionOf(lab, minor)
    if (!filled.has(minor)) await fillFirst(minor, version)
    writeFileSync(lab.inventory, inventory)
    await clean(version)
    await onAll(members, `cp -a ${SAVED}/${version} ${DATA}\nsync -f ${DATA}`)
    // The start blocks until there is quorum; systemd times it out after 90 s.
    await onAll(members, 'systemctl start etcd')
    await lead(lab, 'h2')
  }
  return {
    reset,
    readingMs: times > 1 ? 120_000 : 30_000,
    async loseQuorum(backUp) {
      await reset('3.6')
      await (backUp?.() ?? runOn(lab, 'h1', `${ETCDCTL} snapshot save ${snapshot}\nsync -f ${snapshot}`))
      await onAll(['h2', 'h3'], `systemctl stop etcd\nrm -r ${DATA}`)
      while ((await statusOf(lab, 'h1')).leader !== '0') await sleep(50)
    },
  }
}

const DATA = '/var/lib/etcd'
const SAVED = '/var/lib/bench'
const ETCDCTL = `/opt/etcd/current/etcdctl --endpoints=https://$(hostname -I | cut -d " " -f 1):2379 --cacert=${pkiDir}/ca.crt --cert=${pkiDir}/server.crt --key=${pkiDir}/server.key`

/**
 * Saves the host's configuration on the first call and restores it on later calls. Finished Quorate jobs are kept
 * because the worker expects their directory to exist.
 */
const cleanScript = `systemctl stop etcd
if [ ! -e ${SAVED} ]; then
  mkdir ${SAVED}
  cp -a /etc/etcd /etc/systemd/system ${SAVED}
fi
rm -rf ${DATA} ${DATA}.* ${SAVED}/*.db /etc/etcd /etc/systemd/system /run/systemd/system/etcd.service
cp -a ${SAVED}/etcd /etc
cp -a ${SAVED}/system /etc/systemd
[ ! -e /var/lib/quorate ] || find /var/lib/quorate -mindepth 1 -maxdepth 1 ! -name jobs -exec rm -r {} +
systemctl daemon-reload
sync -f /var/lib
fstrim /var/lib`

/** Returns the lab's full etcd version for a minor version. */
export function versionOf({ versions }: HostsLab, minor: Minor): string {
  const version = versions.find((each) => each.startsWith(`${minor}.`))
  if (version === undefined) throw new Error(`The lab has no etcd ${minor}, only ${versions.join(', ')}.`)
  return version
}

async function fill(lab: HostsLab, transactions: number): Promise<void> {
  let next = 0
  const work = async (host: string): Promise<void> => {
    const client = createEtcdClient(lab.host(host).endpoint, lab.tls)
    try {
      while (next < transactions) {
        const number = next++
        const text = randomBytes(KEYS * 3072).toString('base64')
        const entry = (key: number) =>
          [`objects/${number}/${key}`, text.slice(key * 4096, (key + 1) * 4096)] as const
        await client.putAll(Array.from({ length: KEYS }, (_, key) => entry(key)))
      }
    } finally {
      client.close()
    }
  }
  await Promise.all(Object.values(lab.members).flatMap((host) => [work(host), work(host), work(host)]))
}

/** This many transactions write 200 MB of random values. */
const TRANSACTIONS = 1600
/** Keys per transaction. */
const KEYS = 32

/**
 * etcd 3.5 truncates its log every 100,000 requests (`--snapshot-count`). Filling uses a few large requests, which
 * would leave gigabytes of log to be read on every start. While filling, truncate every 100,000 keys instead.
 */
const startCountingKeys = `systemctl set-environment ETCD_SNAPSHOT_COUNT=${100_000 / KEYS}
systemctl start etcd
systemctl unset-environment ETCD_SNAPSHOT_COUNT`

async function lead(lab: HostsLab, host: string): Promise<void> {
  for (;;) {
    const { memberId, leader } = await statusOf(lab, host)
    if (leader === memberId) return
    for (const other of Object.values(lab.members))
      if ((await statusOf(lab, other)).memberId === leader) await lab.etcdctl(other, 'move-leader', memberId)
  }
}

async function statusOf(lab: HostsLab, host: string): Promise<LabMemberStatus> {
  const client = createEtcdClient(lab.host(host).endpoint, lab.tls)
  try {
    return await client.status()
  } finally {
    client.close()
  }
}
