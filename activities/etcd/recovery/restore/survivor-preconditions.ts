import type { Precondition } from '../../../engine/action/action.ts'
import { no, unknown, yes } from '../../../common/answer.ts'
import { clusterNamed, memberOn } from '../../../common/look-up.ts'
import { stoppingActions } from '../../operations/data/preconditions.ts'
import { type OnHost, type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { isClosed, readDataDirectories } from '../../access/host/data-directories.ts'
import { externalWalDir } from '../../access/host/names.ts'
import { findScratch } from '../../access/host/places.ts'
import { readDiskUsage } from '../../access/host/facts.ts'
import { hasRoom, type Need, measureSize } from '../../../host/inspect/room.ts'
import { snapshotNeed } from './preconditions.ts'
import { isThrowawayNoted } from '../../access/temporary/throwaway.ts'
import { askScript } from '../../access/host/ask.ts'
import { findData } from '../../access/host/find-data.ts'

const inputs = ['cluster', 'host']

export const memberData: Precondition<OnHost> = {
  name: 'survivor-has-data',
  requires: 'The inventory has a member on the host, and its data directory contains a WAL.',
  inputs,
  establishedBy: ['dir.restore'],
  check: async (asked, context) => {
    // The temporary etcd writes its name into the member list.
    if (memberOn(clusterNamed(context.inventory, asked.cluster), asked.host) === undefined)
      return no(
        `${asked.host} has no member of ${asked.cluster} in the inventory, so Quorate cannot determine which member owns the data on that host.`,
      )
    const { dataDir, dirs } = await findData(asked, context)
    if (dirs.inPlace?.unreadable !== undefined) return unknown(dirs.inPlace.unreadable)
    return dirs.inPlace?.identity ? yes : no(`${dataDir} on ${asked.host} contains no member data.`)
  },
}

/** Any host of the cluster can have the data to try, also in a directory that was moved aside. */
export const dataToTry: Precondition<OnHost & Readonly<Record<'directory' | 'log', string>>> = {
  name: 'survivor-has-log',
  requires: 'The directory contains a WAL.',
  inputs: [...inputs, 'directory', 'log'],
  establishedBy: ['dir.restore'],
  check: async (asked, context) => {
    const data = await readSurvivor(etcdHost(asked, context), asked)
    if (data?.unreadable !== undefined) return unknown(data.unreadable)
    return data?.identity
      ? yes
      : no(`${asked.directory || 'The data directory'} on ${asked.host} contains no member data.`)
  },
}

export async function readSurvivor({ remote, layout }: EtcdHost, { directory = '', log = '' } = {}) {
  return (await readDataDirectories(remote, directory === '' ? layout : { dataDir: directory, walDir: log }))
    .inPlace
}

export const survivorStopped: Precondition<OnHost> = {
  name: 'survivor-stopped',
  requires:
    'The database lock shows that no process has the database open. This does not apply if this step has already started.',
  inputs,
  establishedBy: stoppingActions,
  check: async (asked, context) => {
    const { host, dirs } = await findData(asked, context)
    const answer = isClosed(dirs, asked.host)
    return answer.is === 'yes' || !(await isThrowawayNoted(context, host, 'force')) ? answer : yes
  },
}

/** Requires free space for a copy of the data, and for a snapshot too if `purpose` is `try`. */
export const roomForCopy = (purpose: 'try' | 'before-force'): Precondition<OnHost> => ({
  name: 'room-for-copy',
  requires: 'The data disk has enough free space for a copy of the data.',
  inputs,
  check: async (asked, context) => {
    const host = etcdHost(asked, context)
    const path = await findScratch(host.remote, host.layout, purpose, context.run)
    if ((await askScript(host.remote, '[ -d "$1" ] || [ -d "$1.part" ]', [path])).code === 0) return yes
    // recover.plan has measured a directory that was moved aside.
    if (!(await readSurvivor(host))) return yes
    const { copy, snapshot } = await measureSurvivor(host)
    return hasRoom(host.remote, purpose === 'try' ? [copy, snapshot] : [copy])
  },
})

/** Returns the space needed for a copy of a member's data, and for a snapshot of its database. */
export async function measureSurvivor(
  { remote: host, layout }: EtcdHost,
  { path, file } = { path: layout.dataDir, file: `${layout.dataDir}/member/snap/db` },
) {
  const { dataDir } = layout
  const log = path === dataDir ? externalWalDir(layout) : undefined
  const [dataBytes, logBytes, databaseBytes = 0] = await Promise.all([
    readDiskUsage(host, path),
    log === undefined ? 0 : readDiskUsage(host, log),
    measureSize(host, file),
  ])
  const bytes = dataBytes + logBytes
  const copy: Need = { directory: dataDir, asCopy: true, bytes, what: 'a copy of the data' }
  return { copy, snapshot: snapshotNeed(host, databaseBytes) }
}
