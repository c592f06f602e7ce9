import { jobKey } from '../../../engine/action/job-key.ts'
import { removeArgv } from '../../../host/files/shell-functions.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { encryption } from './age.ts'
import { storeCopies, type Storing } from './store-copies.ts'
import type { BackupLocation } from './destinations.ts'
import { readClusterTime } from './clock.ts'

interface Keeping extends Omit<Storing, 'facts' | 'encrypt'> {
  /** The member that the snapshot came from. */
  readonly source: Pick<
    Storing['facts'],
    'clusterId' | 'member' | 'memberId' | 'version' | 'term' | 'config' | 'owner' | 'leased' | 'token'
  >
}

/** Turns a snapshot into a backup: encrypts it, stores it with a manifest, and removes the original. */
export async function keepSnapshot(
  { context, cluster }: ClusterScope,
  places: readonly BackupLocation[],
  { source, ...keeping }: Keeping,
) {
  const { path: saved, totalKey: _counted, ...measured } = keeping.taken
  const { ms, ownMs = ms } = await readClusterTime(context, cluster)
  const stored = await storeCopies(context, places, {
    ...keeping,
    bytesPerSecond: Math.ceil(keeping.bytesPerSecond / places.length),
    encrypt: encryption(cluster),
    facts: {
      quorate: 'backup/1',
      cluster: cluster.name,
      ...source,
      ...measured,
      endedAt: new Date(Math.max(ms, ownMs)).toISOString(),
      run: context.run.id,
      recipients: [...(cluster.backup?.recipients ?? [])],
    },
  })
  // The unencrypted snapshot must not stay on the host that saved it, unless it is one of the copies.
  const forget = { argv: removeArgv(saved) }
  if (!stored.copies.some(({ host, path }) => host === keeping.from && path === saved))
    await context.host(keeping.from).job(jobKey(context, 'forget'), forget, { signal: context.signal })
  return stored
}
