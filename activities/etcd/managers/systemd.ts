import type { SystemdService } from '../../../dsl/inventory/inventory.ts'
import type { ServiceManager } from './service-manager.ts'
import { shellScript } from '../../common/shell-script.ts'

/**
 * Runs etcd as a systemd unit. The fence is a drop-in with an assertion that always fails. A mask does not work for
 * units in /etc, and with a failed condition `systemctl start` would report success.
 */
export function systemd({ unit }: SystemdService): ServiceManager {
  const run = (text: string) => ['sh', '-c', `${common}${text}`, 'systemd', unit]
  return {
    start: run(startScript),
    stop: ['sh', '-c', stopScript, 'systemd', unit],
    status: run(statusScript),
    enable: run(enableScript),
    disable: run(disableScript),
    fenced: run('if fenced; then exit 0; else exit 3; fi'),
    // Older lines belong to an earlier start.
  }
}

const common = shellScript('etcd/managers/systemd/functions.sh')

const statusScript = String.raw`
look
[ "$load" != not-found ] || missing
echo "$active ($sub)"
case $active in
  active | reloading | deactivating) exit 0 ;;
  activating) case $sub in auto-restart*) exit 5 ;; *) exit 0 ;; esac ;;
  inactive | failed) exit 3 ;;
  *) exit 1 ;;
esac
`

const startScript = shellScript('etcd/managers/systemd/start.sh')

const stopScript = shellScript('etcd/managers/systemd/stop.sh')

const enableScript = String.raw`
look
[ "$load" != not-found ] || missing
rm -f "$fence" || exit 1
rmdir "$dir" 2>/dev/null
[ "$load" != masked ] || systemctl unmask "$unit" || exit 1
[ "$file" = enabled ] || systemctl enable "$unit" || exit 1
! reads_fence || { systemctl daemon-reload && look; } || exit 1
[ "$load" != masked ] || fail "$unit is still masked"
`

const disableScript = shellScript('etcd/managers/systemd/disable.sh')
