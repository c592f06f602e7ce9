import { shellScript } from '../../../common/shell-script.ts'
import { type EtcdHost, runScript } from '../../access/host/etcd-host.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { readOwner } from '../../access/managers/owner.ts'
import type { SettingValues } from '../formats/settings-text.ts'

/** Returns the files in a value of `log-outputs`, except devices and paths with variables or specifiers. */
export const logFilesIn = (outputs = ''): readonly string[] =>
  outputs.split(',').filter((output) => /^\/(?!dev\/|proc\/)[^$%]+$/.test(output))

/**
 * Creates the missing log files of a member that runs outside a container. etcd's user often cannot create them, and
 * with log rotation etcd then starts without a log. Source: etcd 3.5, `setupLogRotation` in embed/config_logging.go.
 */
export async function createLogFiles(host: EtcdHost, settings: SettingValues): Promise<void> {
  const { remote, layout } = host
  const files = logFilesIn(settings.get('log-outputs'))
  if (files.length === 0 || layout.mounts || serviceManager(layout.service).programsInImage) return
  await runScript(host, script, ['logs', await readOwner(remote, layout), ...files], { part: 'logs' })
}

const script = shellScript('etcd/config/files/create-logs.sh')
