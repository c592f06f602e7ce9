import { stop } from '../../odd/injections.ts'
import type { Place } from '../../odd/setup.ts'
import type { Site } from '../../odd/site.ts'
import { thatAreOn } from './hosts.ts'

/** Faults that only a person can repair. Each leaves its mark on the host, so that the repair can find it. */

const [journal, cutMark] = ['/usr/bin/journalctl', '/root/cut-off']

export const hideJournal = `chmod a-x ${journal}`

export async function cutOffFromPeers(site: Site, place: Place): Promise<void> {
  const from = site.machines.filter((machine) => machine !== place.machine)
  await site.shell(place, `touch ${cutMark}`)
  await site.lab.cutOff(place.machine, { from })
}

export const unmountDisk = `[ -d /srv/disk ] || { install -d -o "$user" -g "$user" -m 700 /srv/disk
[ ! -d "$data/member" ] || mv "$data/member" /srv/disk; echo "/srv/disk $data none bind,nofail 0 0" >>/etc/fstab; }`

/** Returns false if all of these hosts had their data disks mounted. */
export async function mountDisks(site: Site, places: readonly Place[]): Promise<boolean> {
  const script = `if [ -d /srv/disk ] && ! mountpoint -q "$data"; then ${stop}; mount "$data"; systemctl daemon-reload; echo mounted; fi`
  return (await site.onMembers(script, thatAreOn(site, places))).includes('mounted')
}

/** Repairs the network and the permissions. Returns false if none of these hosts needed that. */
export async function clearObstacles(site: Site, places: readonly Place[]): Promise<boolean> {
  const script = `if [ -e ${cutMark} ] || [ ! -x ${journal} ]; then rm -f ${cutMark}; chmod a+x ${journal}; echo cleared; fi`
  const on = thatAreOn(site, places)
  for (const { machine } of on) await site.lab.heal(machine)
  if (!(await site.onMembers(script, on)).includes('cleared')) return false
  // Peers dial again only after their connections have timed out. Source: etcd, `ConnReadTimeout` in rafthttp.
  await site.witness.settle(({ others }) => others.length === 0)
  return true
}
