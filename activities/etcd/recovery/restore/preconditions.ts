import type { Precondition } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { hasJob } from '../../../host/ssh/has-job.ts'
import { type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { etcdHost, type OnHost, type EtcdHost } from '../../access/host/etcd-host.ts'
import { hasData } from '../../access/host/data-directories.ts'
import { externalWalDir } from '../../access/host/names.ts'
import { scratchName } from '../../access/host/places.ts'
import { placeFunctions } from '../../../host/inspect/place-functions.ts'
import { readHostFacts } from '../../access/host/facts.ts'
import { isMadeBy } from '../../access/host/made-by-run.ts'
import { readOwner } from '../../access/managers/owner.ts'
import { hasRoom, type Need, measureSize } from '../../../host/inspect/room.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { askScript } from '../../access/host/ask.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'
import { findData } from '../../access/host/find-data.ts'

const inputs = ['cluster', 'host']

/** Only a runbook that declares `quorum: lost` can create a new cluster. */
export const runbookForLoss: Precondition<object> = {
  name: 'runbook-for-lost-quorum',
  requires: 'The runbook has `quorum: lost`.',
  inputs: [],
  check: async (_asked, { quorum, run }) =>
    quorum === 'lost'
      ? yes
      : no(
          `Runbook ${run.runbook} is not marked for use on a cluster that has lost quorum. If it is meant for that, add "quorum: lost" at the top level.`,
        ),
}

export const programsInstalled: Precondition<OnHost> = {
  name: 'restore-programs-installed',
  requires: 'The host has working etcd and etcdctl binaries and, for 3.6 or later, etcdutl.',
  inputs,
  establishedBy: ['etcd.binary.switch', 'etcd.binary.match'],
  check: async ({ cluster, host }, context) => {
    const { remote, layout } = etcdHost({ cluster, host }, context)
    const { etcd, etcdctl, etcdutl } = await readHostFacts(remote, layout)
    // `snapshot restore` and `snapshot status` were removed from etcdctl in 3.6.
    const restorer = etcdutl ?? (/^3\.[0-5]\./.test(etcdctl ?? etcd ?? '3.5.') ? 'etcdctl' : undefined)
    const missing = Object.entries({ etcd, etcdctl, etcdutl: restorer }).filter(([, found]) => !found)
    if (missing.length === 0) return yes
    return no(
      `${layout.binDir} on ${host} has no working ${missing.map(([name]) => name).join(' or ')}. Install the etcd binaries there, or correct etcd.binDir in the inventory.`,
    )
  },
}

/** A staged restore has already checked the binaries and only needs a rename. */
export const programsUnlessStaged: Precondition<OnHost> = {
  ...programsInstalled,
  check: async (asked, context) =>
    (await hasBegunRestore(etcdHost(asked, context))) ? yes : programsInstalled.check(asked, context),
}

export const ownerKnown: Precondition<OnHost & { readonly owner: string }> = {
  name: 'owner-known',
  requires: 'The user that etcd runs as is known and exists on the host.',
  inputs: [...inputs, 'owner'],
  check: async (asked, context) => {
    const owner = await findDataOwner(etcdHost(asked, context), asked.owner)
    if (owner === '') {
      return unknown(
        `Could not determine which user etcd runs as on ${asked.host}. Set etcd.owner (USER:GROUP) in the inventory.`,
      )
    }
    const [user = ''] = owner.split(':')
    if (/^\d+$/.test(user)) return yes
    const { code } = await context.host(asked.host).exec({ reads: true, argv: ['id', '-u', '--', user] })
    return code === 0
      ? yes
      : no(
          `${asked.host} has no user ${user} to own the data. Create it, or set etcd.owner in the inventory.`,
        )
  },
}

/** Returns the owner of restored data: the user that etcd runs as on the host, falling back to `given`. */
export async function findDataOwner({ remote, layout }: EtcdHost, given: string): Promise<string> {
  return (await readOwner(remote, layout)) || given
}

export const targetEmpty: Precondition<OnHost> = {
  name: 'restore-target-empty',
  requires: 'The data directory is missing or has no data.',
  inputs,
  establishedBy: ['dir.setAside', 'dir.deactivate', 'host.run.change', 'host.run.disrupt'],
  check: async (asked, context) => {
    const { host, dataDir, dirs } = await findData(asked, context)
    const answer = hasData(dirs, asked.host)
    if (answer.is === 'unknown') return answer
    if (answer.is === 'no' || (await isMadeBy(host, dataDir, context.run))) return yes
    return no(
      `${dataDir} on ${asked.host} is not empty. Move it aside first: a restore never overwrites data.`,
    )
  },
}

/** A new WAL starts with a 64 MB segment, and etcd preallocates the next one. Source: etcd, wal/file_pipeline.go. */
const newLogBytes = 128 * 1024 * 1024

/** Returns the disk space that restoring a snapshot needs on a host. */
export function restoreNeeds(layout: EtcdLayout, snapshotBytes: number): readonly Need[] {
  const log = externalWalDir(layout) ?? layout.dataDir
  return [
    { directory: layout.dataDir, asCopy: true, bytes: snapshotBytes, what: 'the restored database' },
    { directory: log, asCopy: true, bytes: newLogBytes, what: 'its WAL' },
  ]
}

export const snapshotNeed = ({ workDir }: RemoteHost, bytes: number): Need => ({
  directory: workDir,
  bytes,
  what: 'a copy of the snapshot',
})

const noSnapshot = (host: string, path: string): Answer =>
  no(`File ${path} not found on ${host}. Specify an existing snapshot.`)

export const roomForRestore: Precondition<OnHost & { readonly path: string }> = {
  name: 'room-for-restore',
  requires:
    'The snapshot is on the host, and the data disk has enough free space for the snapshot and a 128 MiB WAL.',
  inputs: [...inputs, 'path'],
  establishedBy: ['snapshot.distribute', 'etcd.backup', 'survivor.try', 'host.run.change'],
  onAnyHost: true,
  check: async ({ cluster, host: name, path }, context) => {
    const host = etcdHost({ cluster, host: name }, context)
    const [bytes, begun] = await Promise.all([measureSize(host.remote, path), hasBegunRestore(host)])
    if (begun) return yes
    if (bytes === undefined) return noSnapshot(name, path)
    return hasRoom(host.remote, restoreNeeds(host.layout, bytes))
  },
}

export const drillPossible: Precondition<{ readonly host: string; readonly path: string }> = {
  name: 'drill-possible',
  requires:
    'The snapshot is on the host and has the given SHA-256. The work directory has enough free space for the restored database and a 128 MiB WAL.',
  inputs: ['host', 'path'],
  establishedBy: ['snapshot.distribute', 'etcd.backup', 'host.run.change'],
  onAnyHost: true,
  check: async ({ host: name, path }, context) => {
    const host = context.host(name)
    const bytes = await measureSize(host, path)
    if (bytes === undefined) return noSnapshot(name, path)
    if (await hasJob(host, jobKey(context, 'drill'))) return yes
    return hasRoom(host, [
      { directory: host.workDir, bytes: bytes + newLogBytes, what: 'the restored backup' },
    ])
  },
}

export const roomForScratch: typeof drillPossible = {
  ...drillPossible,
  name: 'room-for-scratch',
  requires:
    'The snapshot is on the host. The work directory has enough free space for twice the snapshot size plus a 128 MiB WAL. The changes need additional space.',
  check: async ({ host: name, path }, context) => {
    const host = context.host(name)
    const bytes = await measureSize(host, path)
    if (bytes === undefined) return noSnapshot(name, path)
    return hasRoom(host, [
      { directory: host.workDir, bytes: 2 * bytes + newLogBytes, what: 'a temporary etcd' },
    ])
  },
}

/** Returns true if this run has started or finished a restore on the host. That data already occupies disk space. */
export async function hasBegunRestore({
  remote: host,
  layout,
  context: { run },
}: EtcdHost): Promise<boolean> {
  const script = `${placeFunctions}[ -d "$(scratch_of "$1" "$2")" ] || [ -d "$(scratch_of "$1" "$2.early")" ]`
  const { code } = await askScript(host, script, [layout.dataDir, scratchName('restore', run)])
  return code === 0 || isMadeBy(host, layout.dataDir, run)
}
