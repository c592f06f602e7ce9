import { journalScript } from '../../../host/systemd/unit.ts'
import { logWords, managerScripts, sh } from './commands.ts'
import type { ServiceManager, SettingsSource } from './service-manager.ts'
import type { Service, SystemdService } from '../../../../dsl/etcd/layout.ts'

/**
 * Runs etcd as a systemd unit. The fence is a drop-in with an assertion that always fails. Masking does not work for
 * units in /etc, and with a condition instead of an assertion, `systemctl start` would report success.
 */
export function systemd({ unit, sighup = true }: SystemdService): ServiceManager {
  const { run, control } = scripts(unit)
  const unitText: SettingsSource = {
    format: 'unit',
    command: sh('systemctl cat "$1" 2>/dev/null; exit 0', 'systemd', unit),
  }
  return {
    ...control,
    stop: run('stop', sighup ? 'yes' : 'no'),
    ...(sighup && { stopLeaderless: run('stop', 'at-once') }),
    statusText: `systemctl show ${unit}`,
    log: (limits) => sh(journalScript, 'systemd', unit, ...logWords(limits)),
    // Source: org.freedesktop.systemd1(5), `NRestarts`.
    restarts: ['systemctl', 'show', '--property=NRestarts', unit],
    owner: (dataDir) => run('owner', dataDir),
    settings: ({ format, path }) => [
      ...(format === 'unit' ? [] : [unitText]),
      { format: 'environment', command: run('variables', path) },
    ],
    parsesVariables: true,
  }
}

/** Returns the unit if systemd runs etcd. Intended for code that reads or writes units. */
export const systemdUnitOf = (service: Service): string | undefined =>
  service.manager === 'systemd' ? service.unit : undefined

const scripts = managerScripts('systemd', 'owner', 'variables')
