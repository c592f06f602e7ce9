import { problemsOf } from '../../../common/problems.ts'
import type { BackupManifest } from '../../backup/snapshots/manifest.ts'
import { isTlsPath } from '../../config/files/model-settings.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { managingPrograms } from '../../../../dsl/etcd/managers.ts'

/** Lists what a restore onto newly installed hosts needs besides a backup. */
export function needsBesides(
  manifest: BackupManifest | undefined,
  { cluster, layout }: Pick<EtcdHost, 'cluster' | 'layout'>,
): string[] {
  const { managed } = cluster
  const { format, path } = layout.config
  const settings = Object.entries(manifest?.config?.settings ?? {})
  const files = new Set(settings.flatMap(([flag, value]) => (isTlsPath(flag) ? value : [])))
  const isWritten = manifest?.config !== undefined && (format === 'environment' || format === 'yaml')
  return problemsOf(
    managed
      ? 'The inventory, and the configuration of the managing program.'
      : `The inventory, and SSH access to hosts with etcd${manifest ? ` ${manifest.version}` : ''}, its user and its service.`,
    !!managed &&
      !!managingPrograms[managed.by].serverDirectory &&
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
