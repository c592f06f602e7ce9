import { message } from './finding.ts'

export const ofManaged = {
  'managed-not-serving': message(
    'No member of a managed cluster is known to have a leader.',
    ({ cluster, lost, why }: Record<'cluster' | 'lost' | 'why', string>) =>
      `${lost === 'yes' ? `${cluster} has lost quorum` : `Could not determine whether ${cluster} has quorum`}. ${why} Check the connection from the worker, and try to bring the members back. If their data is gone, etcd-export-snapshot writes a snapshot to restore.`,
  ),
  'work-host-unusable': message(
    'The work host of a managed cluster is unreachable, or lacks the etcd binaries for its version.',
    ({ why }: Record<'host' | 'why', string>) => `Backups, drills or exports may fail: ${why}`,
  ),
}
