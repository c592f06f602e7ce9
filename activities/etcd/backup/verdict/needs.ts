import { managingPrograms } from '../../../../dsl/etcd/managers.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { BackupProblem } from '../../../../views/backup-verdict.ts'
import { problemsOf } from '../../../common/problems.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { ownerOfData } from '../../access/managers/commands.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { isTlsPath } from '../../config/files/model-settings.ts'
import type { BackupManifest } from '../snapshots/manifest.ts'
import { backupProblem, takeBackupAdvice } from './problem.ts'

const layoutsOf = (cluster: Cluster) => Object.values(cluster.members).map((host) => layoutOn(cluster, host))

const isWritable = (format: string | undefined): boolean => format === 'environment' || format === 'yaml'

const usesToken = ({ managed }: Cluster): boolean =>
  !!managed && !!managingPrograms[managed.by].serverDirectory

/** Lists what a restore onto newly installed hosts needs besides a backup. */
export function needsBesides(manifest: BackupManifest | undefined, cluster: Cluster): string[] {
  const { managed } = cluster
  const { format, path } = layoutsOf(cluster)[0]?.config ?? {}
  const settings = Object.entries(manifest?.config?.settings ?? {})
  const files = new Set(settings.flatMap(([flag, value]) => (isTlsPath(flag) ? value : [])))
  const isWritten = manifest?.config !== undefined && isWritable(format)
  return problemsOf(
    managed
      ? 'The inventory, and the configuration of the managing program.'
      : `The inventory, and SSH access to hosts with etcd${manifest ? ` ${manifest.version}` : ''}, its user and its service.`,
    usesToken(cluster) &&
      !manifest?.token &&
      'The server token, which backups include only with SSH and backup.recipients.',
    !isWritten && !managed && `${path} on at least one host, because this backup cannot recreate it.`,
    files.size > 0 &&
      `Certificates and keys for each host, which no backup contains: ${[...files].join(', ')}.`,
    manifest?.config?.settings['auth-token']?.startsWith('jwt') === true &&
      'The key files that auth-token names.',
    (manifest?.recipients.length ?? 0) > 0 && 'The age identity that decrypts the backup.',
    cluster.tls !== undefined && "The worker's TLS files for this cluster.",
    cluster.auth !== undefined && 'The etcd password that was valid when the backup was taken.',
    format === 'manifest' &&
      'The certificate authorities and keys in /etc/kubernetes/pki, and any encryption configuration.',
  )
}

/** Returns what Quorate needs for a recovery onto empty hosts, and has neither in the backup nor in the inventory. */
export function lacksOf(
  manifest: BackupManifest,
  cluster: Cluster,
  undecryptable: ReadonlyMap<string, string>,
): readonly BackupProblem[] {
  const layouts = cluster.managed ? [] : layoutsOf(cluster)
  const locked =
    undecryptable.get(manifest.recipients.join()) ??
    undecryptable.get(cluster.backup?.continuous ? cluster.backup.recipients.join() : '')
  const isOwnerOpen = layouts.some(
    ({ owner, service }) => !owner && serviceManager(service).owner === ownerOfData,
  )
  const advice = takeBackupAdvice(cluster)
  const lacks = [
    locked !== undefined && backupProblem('backup-lacks-identity', locked),
    isOwnerOpen &&
      !manifest.owner &&
      backupProblem(
        'backup-lacks-owner',
        `The newest backup does not say which user etcd runs as, and the inventory has no etcd.owner. ${advice}`,
      ),
    layouts.some(({ config }) => isWritable(config.format)) &&
      !manifest.config &&
      backupProblem(
        'backup-lacks-settings',
        `The newest backup lacks the members' settings, so hosts without a configuration file could not be restored. ${advice}`,
      ),
    usesToken(cluster) &&
      cluster.managed?.saveToken !== false &&
      !manifest.token &&
      backupProblem(
        'backup-lacks-token',
        'The newest backup lacks the server token, which new servers need. Backups include it with SSH and backup.recipients. If you keep it elsewhere, set managed.saveToken to false.',
      ),
  ]
  return lacks.filter((one) => one !== false)
}
