import { othersOf, stop, wipe } from '../injections.ts'
import { peerUrlsOf, type Place } from '../setup.ts'
import type { Site } from '../site.ts'

/** A fault, or a repair that someone tries by hand. It must cope with whatever an earlier accident left behind. */
export interface Accident {
  readonly name: string
  /** True if it leaves a healthy cluster healthy, with nothing to report. */
  readonly harmless?: true
  readonly happen: (site: Site) => Promise<unknown>
}

const halt = `systemctl kill --signal=KILL "$unit" 2>/dev/null || true; ${stop}`
const start = 'systemctl reset-failed "$unit" 2>/dev/null || true; systemctl start --no-block "$unit"'
const own = 'chown -R "$user:$user" "$data"'

/** Keeps the old state that later accidents go back to: a snapshot, and an image of each member's data. */
export async function keepOldState(site: Site): Promise<void> {
  await Promise.all(
    site.members.map((place) => site.witness.insist(place, 'snapshot', 'save', '/root/old.db')),
  )
  await site.onMembers(
    'systemctl kill -s STOP "$unit"; cp -a --sparse=always "$data/member" /root/image; systemctl kill -s CONT "$unit"',
  )
}

/** Stops all members, changes some of them, and starts only those. */
const whileDown = (script: string, some: (site: Site) => readonly Place[]) => async (site: Site) => {
  await site.onMembers(site.pick % 2 === 0 ? stop : halt)
  await site.onMembers(`${script}\n${start}`, some(site))
}
const all = ({ members }: Site) => members
const revert = `${wipe}; cp -a /root/image "$data/member"`

const unmount = `[ -d /srv/disk ] || { mkdir /srv/disk; ${own.replace('"$data"', '/srv/disk')}; chmod 700 /srv/disk
[ ! -d "$data/member" ] || mv "$data/member" /srv/disk; echo "/srv/disk $data none bind,nofail 0 0" >>/etc/fstab; }`

/** Mounts the data disks, as the advice says. Returns false if all were mounted. */
export async function mountDisks(site: Site): Promise<boolean> {
  const script = `if [ -d /srv/disk ] && ! mountpoint -q "$data"; then ${stop}; mount "$data"; systemctl daemon-reload; echo mounted; fi`
  return (await site.onMembers(script)).includes('mounted')
}

async function runToEnd({ operator, lab }: Site, runbook: string, inputs = {}): Promise<void> {
  const { end, message } = await operator.run(runbook, { cluster: lab.cluster, ...inputs })
  if (end !== 'done') throw new Error(`${runbook} failed on a healthy cluster: ${message}`)
}

export const accidents: readonly Accident[] = [
  { name: 'one-stopped', happen: (site) => site.shell(site.victim, stop) },
  { name: 'all-stopped', happen: (site) => site.onMembers(stop) },
  { name: 'all-started', happen: (site) => site.onMembers(start) },
  { name: 'one-empty', happen: (site) => site.shell(site.victim, `${stop}; ${wipe}; ${start}`) },
  { name: 'majority-empty', happen: whileDown(wipe, othersOf) },
  { name: 'all-empty', happen: whileDown(wipe, all) },
  { name: 'majority-unmounted', happen: whileDown(unmount, othersOf) },
  { name: 'majority-reverted', happen: whileDown(revert, othersOf) },
  { name: 'all-reverted', happen: whileDown(revert, all) },
  {
    name: 'restored-without-flags',
    happen: (site) =>
      whileDown(
        `${wipe}; rm -rf /root/new; ${site.setup.binDir}/etcdutl snapshot restore /root/old.db --data-dir /root/new
mv /root/new/member "$data/"; ${own}`,
        all,
      )(site),
  },
  {
    name: 'peer-copied',
    async happen(site) {
      const pack = 'cd "$data"; [ ! -d member ] || tar -cSzf - --exclude="*.tmp" member | base64 -w0'
      const stdin = await site.shell(site.member(1), pack)
      if (stdin === '') return
      await site.shell(site.victim, `${stop}; ${wipe}`)
      const { machine, dataDir } = site.victim
      await site.lab.run(machine, ['sh', '-c', 'base64 -d | tar -xzf - -C "$0"', dataDir], { stdin })
      await site.shell(site.victim, start)
    },
  },
  {
    name: 'forced-new-cluster',
    async happen(site) {
      await site.onMembers(stop)
      await site.shell(
        site.victim,
        `[ -f "$config" ] && [ -d "$wal" ] || exit 0
echo ETCD_FORCE_NEW_CLUSTER=true >>"$config"; systemctl reset-failed "$unit" || true; timeout 20 systemctl start "$unit" || true
sed -i /FORCE_NEW/d "$config"; ${stop}; ${start}`,
      )
    },
  },
  {
    name: 'removed-and-added',
    async happen(site) {
      const { witness, victim, setup } = site
      const { listed } = await witness.look()
      const id = listed.find(({ name }) => name === victim.member)?.id
      if (id === undefined) return
      await site.shell(victim, stop)
      await witness.etcdctl(site.member(1), ['member', 'remove', BigInt(id).toString(16)])
      const urls = `--peer-urls=${peerUrlsOf(setup, victim).join()}`
      await witness.etcdctl(site.member(1), ['member', 'add', victim.member ?? '', urls])
      await site.shell(victim, start)
    },
  },
  {
    name: 'reinstalled',
    happen: (site) =>
      site.onMembers(
        `${halt}; systemctl disable --quiet "$unit"; ${wipe}; rm -rf "$config" /var/lib/quorate /srv/disk; sed -i /srv.disk/d /etc/fstab || true`,
      ),
  },
  // A scheduled backup does not know about the accidents, and may fail.
  {
    name: 'backed-up',
    harmless: true,
    happen: ({ operator, lab }) => operator.run('etcd-backup', { cluster: lab.cluster }),
  },
  {
    name: 'mass-deletion',
    harmless: true,
    happen: ({ witness, victim }) => witness.insist(victim, 'del', '--prefix', 'bulk/'),
  },
  {
    name: 'compacted',
    harmless: true,
    happen: ({ witness, victim }) =>
      witness.insist(victim, 'compact', String(witness.acknowledged.at(-1)?.revision)),
  },
  {
    name: 'restored-earlier',
    harmless: true,
    async happen(site) {
      await runToEnd(site, 'etcd-stop-cluster')
      await runToEnd(site, 'etcd-restore-snapshot', { stable: '0s' })
    },
  },
]
