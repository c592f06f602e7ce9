import type { Service, SystemdService } from '../../../dsl/inventory/inventory.ts'
import { shellScript } from '../../common/shell-script.ts'
import { logWords, sh } from './commands.ts'
import type { ServiceManager, SettingsSource } from './service-manager.ts'

/**
 * Runs etcd as a systemd unit. The fence is a drop-in with an assertion that always fails. A mask does not work for
 * units in /etc, and with a failed condition `systemctl start` would report success.
 */
export function systemd({ unit, sighup = true }: SystemdService): ServiceManager {
  const run = (script: string, ...words: readonly string[]) => sh(script, 'systemd', unit, ...words)
  const unitText: SettingsSource = { format: 'unit', command: run('systemctl cat "$1" 2>/dev/null; exit 0') }
  return {
    start: run(scripts.start),
    stop: run(scripts.stop, sighup ? 'yes' : 'no'),
    status: run(scripts.status),
    enable: run(scripts.enable),
    disable: run(scripts.disable),
    fenced: run(scripts.fenced),
    statusText: `systemctl show ${unit}`,
    log: (limits) => run(scripts.log, ...logWords(limits)),
    owner: (dataDir) => run(scripts.owner, dataDir),
    settings: ({ format, path }) => [
      ...(format === 'unit' ? [] : [unitText]),
      { format: 'environment', command: run(scripts.variables, path) },
    ],
    startSources: run(scripts.sources),
    parsesVariables: true,
  }
}

/** Returns the unit if systemd runs etcd. It is for code that reads or writes units. */
export const systemdUnitOf = (service: Service): string | undefined =>
  service.manager === 'systemd' ? service.unit : undefined

const scripts = {
  start: shellScript('etcd/managers/systemd/start.sh'),
  stop: shellScript('etcd/managers/systemd/stop.sh'),
  status: shellScript('etcd/managers/systemd/status.sh'),
  enable: shellScript('etcd/managers/systemd/enable.sh'),
  disable: shellScript('etcd/managers/systemd/disable.sh'),
  fenced: shellScript('etcd/managers/systemd/fenced.sh'),
  log: shellScript('etcd/managers/systemd/log.sh'),
  owner: shellScript('etcd/managers/systemd/owner.sh'),
  variables: shellScript('etcd/managers/systemd/variables.sh'),
  sources: shellScript('etcd/managers/systemd/sources.sh'),
}
