import { dirname } from 'node:path'
import type { Fault } from './entry.ts'
import { peerUrlsOf, type Place, type Setup } from './setup.ts'
import type { Site } from './site.ts'
import { parseWithIds } from './witness.ts'

/** Building blocks for faults. */

export const stop = 'systemctl stop "$unit"'
export const wipe = 'rm -rf "$data/member" "$wal"'
export const overwrite = (file: string, blocks: string): string =>
  `dd if=/dev/urandom of=${file} ${blocks} conv=notrunc,fsync status=none`
export const damageDatabase = overwrite('"$data/member/snap/db"', 'bs=4096 count=4')

/** Stops members, changes their files, and starts them. Returns when each start has failed once. */
export const breakStart = (site: Site, places: readonly Place[], script: string) =>
  site.onMembers(
    `${stop}\n${script}\nsystemctl start --no-block "$unit"
for _ in $(seq 600); do
  case $(systemctl show --value --property=SubState "$unit") in auto-restart* | failed) exit 0 ;; esac
  sleep 0.1
done
exit 1`,
    places,
  )

/** Restarts all members with settings that differ from their setup. */
export async function restartWith(site: Site, more: (place: Place) => Record<string, string>): Promise<void> {
  await site.onMembers(stop)
  for (const place of site.members) await site.configure(place, more(place))
  await site.onMembers('systemctl start --no-block "$unit"')
}

export async function switchOff(site: Site, places: readonly Place[]): Promise<void> {
  for (const { machine, host } of places) {
    // The setup of a case must be on disk, as on a host that has run for a while.
    if (site.lab.state(machine) === 'up') await site.lab.flush(machine)
    await site.lab.kill(machine)
    site.off.add(host)
  }
}

export async function switchOn({ lab, off }: Site): Promise<void> {
  await Promise.all([...off].map((host) => lab.boot(host)))
  off.clear()
}

export const signal = (name: string): string => `systemctl kill --kill-whom=main --signal=${name} "$unit"`

export function cut(verdict: string, hooks: readonly ('input' | 'output')[]): Pick<Fault, 'inject' | 'mend'> {
  return {
    inject(site) {
      const ports = `{ ${site.setup.peerPorts.join(', ')} }`
      const rule = `tcp dport ${ports} ${verdict}; tcp sport ${ports} ${verdict}`
      return site.filter(site.victim, 'fault', Object.fromEntries(hooks.map((hook) => [hook, rule])))
    },
    mend: (site) => site.shell(site.victim, 'nft delete table inet fault'),
  }
}

export const addMember = (site: Site, ...flags: readonly string[]) =>
  site.witness.insist(
    site.victim,
    ...[
      'member',
      'add',
      'newcomer',
      `--peer-urls=${peerUrlsOf(site.setup, site.spare()).join(',')}`,
      ...flags,
    ],
  )

export const certificatesOf = ({ setup, victim }: Site): string => dirname(setup.pki(victim.host).ca)

export const smallQuota = (setup: Setup) => setup.settings.push(() => ({ 'quota-backend-bytes': '4194304' }))

/** Overwrites one key until the history has filled the database. */
export async function fillDatabase({ witness, victim, members }: Site): Promise<void> {
  for (let count = 0; count < 100; count++) {
    const { stderr } = await witness.etcdctl(victim, ['put', 'large'], 'x'.repeat(400_000))
    if (!stderr.includes('database space exceeded')) continue
    // A full member raises its own alarm at its next write request, which must not fall between a plan and its run.
    for (const member of members) await witness.etcdctl(member, ['put', 'large'], 'x'.repeat(50))
    return
  }
  throw new Error('The database did not become full.')
}

/**
 * Fills the disks until etcd fails. etcd keeps running on a full disk until its database has to grow. The write that
 * triggers this still fits in the WAL, so every start retries it.
 */
export async function fillDisks(site: Site, places: readonly Place[]): Promise<void> {
  const fill = () => Promise.all(places.map(({ machine }) => site.lab.fillDisk(machine)))
  await fill()
  await site.witness.etcdctl(site.member(1), ['put', 'large'], 'x'.repeat(1_000_000))
  // Stopping etcd frees its preallocated next WAL file.
  await site.onMembers(`${stop}; rm -f "$wal"/*.tmp`, places)
  await fill()
  await breakStart(site, places, '')
}

export const freeDisks = ({ lab, machines }: Site) =>
  Promise.all(machines.map((machine) => lab.freeDisk(machine)))

/** Restores a snapshot on each host as a standalone cluster. The witness does not write to `strays`. */
export async function restoreAlone(site: Site, strays: readonly Place[], places = strays): Promise<void> {
  const { witness, setup, lab } = site
  const tool = `/opt/etcd/${lab.version}/${setup.version === '3.4' ? 'etcdctl' : 'etcdutl'}`
  for (const place of places) await witness.insist(place, 'snapshot', 'save', `/root/${place.host}.db`)
  await site.onMembers(stop, places)
  for (const place of places) {
    const urls = peerUrlsOf(setup, place)
    const alone = `--name ${place.member} --initial-advertise-peer-urls ${urls.join(',')} --initial-cluster ${urls.map((url) => `${place.member}=${url}`).join(',')}`
    const restore = `${tool} snapshot restore "/root/$host.db" --data-dir "/root/$host" ${alone}
mv "/root/$host/member" "$data/"
[ -e "$wal" ] || mv "$data/member/wal" "$wal"
chown -R "$user:$user" "$data/member" "$wal"`
    await site.shell(place, `${wipe}\n${restore}\nsystemctl start "$unit"`)
  }
  for (const place of strays) {
    const { header } = parseWithIds(await witness.insist(place, 'get', 'x')) as {
      header: { cluster_id: string }
    }
    witness.strayIds.add(header.cluster_id)
  }
}

export const othersOf = ({ members, victim }: Site) => members.filter((place) => place !== victim)

/** Points the member list at temporary addresses, removes those addresses from the hosts, and restarts all members. */
export async function changeAddresses(site: Site): Promise<void> {
  const { witness, members, setup } = site
  const { listed } = await witness.until('the membership', (sight) => sight.listed.length > 0)
  const formerOf = ({ address }: Place): string => address.replace(/\d+$/, (last) => `2${last}`)
  for (const place of members) {
    await site.shell(place, `ip address add ${formerOf(place)}/24 dev host0`)
    const id = BigInt(listed.find(({ name }) => name === place.member)?.id ?? '').toString(16)
    const urls = peerUrlsOf(setup, place, [formerOf(place)]).join(',')
    await witness.insist(place, 'member', 'update', id, `--peer-urls=${urls}`)
  }
  // A member that restarts may not know that the last entries of its log were committed.
  await witness.writeSome(6)
  await witness.until('all members to know that', ({ serving }) => serving.length === setup.size)
  await site.onMembers(stop)
  for (const place of members) await site.shell(place, `ip address del ${formerOf(place)}/24 dev host0`)
  await site.onMembers('systemctl start --no-block "$unit"')
}

/** Starts a run and terminates it at one of the steps that make changes. */
export async function terminate(site: Site, runbook: string, inputs: Record<string, unknown>): Promise<void> {
  const { operator, lab, pick, witness } = site
  const all = { cluster: lab.cluster, ...inputs }
  const { changes, why } = await operator.plan(runbook, all)
  const step = changes[pick % changes.length]
  if (step === undefined) throw new Error(`The plan of ${runbook} has no changes: ${why}`)
  await operator.terminateAt(await operator.start(runbook, all), step)
  // The step that was in progress keeps running.
  let [last, equalLooks] = ['', 0]
  await witness.settle(async (sight) => {
    const now = (await witness.footprint(sight)).join()
    equalLooks = now === last ? equalLooks + 1 : 0
    last = now
    return equalLooks === 3
  })
}
