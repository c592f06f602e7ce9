import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { hasJob } from '../../host/ssh/has-job.ts'
import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { findData } from '../data/preconditions.ts'
import type { OnHost } from '../host/etcd-host.ts'
import { hasData } from '../host/data-directories.ts'
import { logApart } from '../../host/files/names.ts'
import { scratchName } from '../../host/files/places.ts'
import { placeFunctions } from '../../host/inspect/place-functions.ts'
import { readHostFacts } from '../host/facts.ts'
import { isMadeBy } from '../../host/inspect/made-by-run.ts'
import { readOwner } from '../managers/owner.ts'
import { hasRoom, type Need, measureSize } from '../../host/inspect/room.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'

const inputs = ['cluster', 'host']

/** Only a runbook for a lost quorum may make a new cluster. */
export const runbookForLoss: Precondition<object> = {
  name: 'runbook-for-lost-quorum',
  requires: 'The runbook has `quorum: lost`.',
  inputs: [],
  check: async (_asked, { quorum, run }) =>
    quorum === 'lost'
      ? yes
      : no(
          `The runbook ${run.runbook} is not for a cluster that has lost its quorum. Write "quorum: lost" at its top if it is.`,
        ),
}

export const programsInstalled: Precondition<OnHost> = {
  name: 'restore-programs-installed',
  requires: 'etcd and etcdctl run on the host, and since 3.6 also etcdutl.',
  inputs,
  establishedBy: ['etcd.binary.switch', 'etcd.binary.match'],
  check: async ({ cluster, host }, context) => {
    const layout = layoutOn(clusterNamed(context.inventory, cluster), host)
    const { etcd, etcdctl, etcdutl } = await readHostFacts(context.host(host), layout)
    // etcdctl has lost `snapshot restore` and `snapshot status` with 3.6.
    const restorer = etcdutl ?? (/^3\.[0-5]\./.test(etcdctl ?? etcd ?? '3.5.') ? 'etcdctl' : undefined)
    const missing = Object.entries({ etcd, etcdctl, etcdutl: restorer }).filter(([, found]) => !found)
    if (missing.length === 0) return yes
    return no(
      `${layout.binDir} on ${host} has no ${missing.map(([name]) => name).join(' and no ')} that runs. Install etcd's programs there, or correct etcd.binDir in the inventory.`,
    )
  },
}

/** A staged restore has checked the programs, and only has to be renamed. */
export const programsUnlessStaged: Precondition<OnHost> = {
  ...programsInstalled,
  check: async (asked, context) => {
    const layout = layoutOn(clusterNamed(context.inventory, asked.cluster), asked.host)
    return (await hasBegun(context.host(asked.host), layout, context))
      ? yes
      : programsInstalled.check(asked, context)
  },
}

export const ownerKnown: Precondition<OnHost & { readonly owner: string }> = {
  name: 'owner-known',
  requires: 'The user that etcd runs as is known, and exists on the host.',
  inputs: [...inputs, 'owner'],
  check: async (asked, context) => {
    const owner = await findDataOwner(asked, context)
    if (owner === '') {
      return unknown(
        `Nothing on ${asked.host} tells the user that etcd runs as. Set etcd.owner (USER:GROUP) in the inventory.`,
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

/** Returns the owner of restored data: the user that etcd runs as on the host, or else the given one. */
export async function findDataOwner(
  { cluster, host, owner }: OnHost & { readonly owner: string },
  context: ActionContext,
): Promise<string> {
  return (
    (await readOwner(context.host(host), layoutOn(clusterNamed(context.inventory, cluster), host))) || owner
  )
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
      `${dataDir} on ${asked.host} is not empty. Set it aside first: a restore never overwrites data.`,
    )
  },
}

/** A log has a segment of 64 MB from its start, and etcd prepares the next one. Source: etcd, wal/file_pipeline.go. */
const newLogBytes = 128 * 1024 * 1024

/** Returns what the restore of a snapshot writes on a host. */
export function restoreNeeds(layout: EtcdLayout, snapshotBytes: number): readonly Need[] {
  return [
    { directory: layout.dataDir, asCopy: true, bytes: snapshotBytes, what: 'the restored database' },
    { directory: logApart(layout) ?? layout.dataDir, asCopy: true, bytes: newLogBytes, what: 'its log' },
  ]
}

export const snapshotNeed = ({ workDir }: RemoteHost, bytes: number): Need => ({
  directory: workDir,
  bytes,
  what: 'a copy of the snapshot',
})

export const noSnapshot = (host: string, path: string): Answer =>
  no(`There is no file ${path} on ${host}. Name a snapshot that exists.`)

export const roomForRestore: Precondition<OnHost & { readonly path: string }> = {
  name: 'room-for-restore',
  requires: 'The snapshot is on the host, and the disk of the data has room for it and for a log of 128 MiB.',
  inputs: [...inputs, 'path'],
  establishedBy: ['snapshot.distribute', 'etcd.backup', 'survivor.try', 'host.run.change'],
  onAnyHost: true,
  check: async ({ cluster, host: name, path }, context) => {
    const [host, layout] = [context.host(name), layoutOn(clusterNamed(context.inventory, cluster), name)]
    const [bytes, begun] = await Promise.all([measureSize(host, path), hasBegun(host, layout, context)])
    if (begun) return yes
    return bytes === undefined ? noSnapshot(name, path) : hasRoom(host, restoreNeeds(layout, bytes))
  },
}

export const drillPossible: Precondition<{ readonly host: string; readonly path: string }> = {
  name: 'drill-possible',
  requires:
    'The snapshot is on the host and has the given SHA-256, and the work directory has room for its database and a log of 128 MiB.',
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

export const roomForScratch: Precondition<{ readonly host: string; readonly path: string }> = {
  name: 'room-for-scratch',
  requires:
    'The snapshot is on the host, and the work directory has room for twice its size and a log of 128 MiB. The changes need more.',
  inputs: ['host', 'path'],
  establishedBy: ['snapshot.distribute', 'etcd.backup', 'host.run.change'],
  onAnyHost: true,
  check: async ({ host: name, path }, context) => {
    const host = context.host(name)
    const bytes = await measureSize(host, path)
    if (bytes === undefined) return noSnapshot(name, path)
    return hasRoom(host, [
      { directory: host.workDir, bytes: 2 * bytes + newLogBytes, what: 'applying the changes' },
    ])
  },
}

/** Returns true if this run has restored data on the host, or has begun to. That data already takes its room. */
export async function hasBegun(
  host: RemoteHost,
  layout: EtcdLayout,
  { run }: ActionContext,
): Promise<boolean> {
  const script = `${placeFunctions}[ -d "$(scratch_of "$1" "$2")" ] || [ -d "$(scratch_of "$1" "$2.early")" ]`
  const argv = ['sh', '-c', script, 'begun', layout.dataDir, scratchName('restore', run)]
  const { code } = await host.exec({ reads: true, argv, privileged: true })
  return code === 0 || isMadeBy(host, layout.dataDir, run)
}
