import type { SuperviseService } from '../../../dsl/inventory/inventory.ts'
import type { ServiceManager } from './service-manager.ts'
import { shellScript } from '../../common/shell-script.ts'

/**
 * Runs etcd under supervise of daemontools. The fence is a `down` file, which prevents a start at boot, and a `run`
 * script that is not executable, which also prevents a start by `svc -u`.
 * Source: daemontools, supervise(8), svc(8), svstat(8).
 */
export function supervise({ directory }: SuperviseService): ServiceManager {
  const run = (text: string, ...more: readonly string[]) => [
    'sh',
    '-c',
    `${common}${text}`,
    'supervise',
    directory,
    ...more,
  ]
  return {
    start: run(startScript),
    stop: run(stopScript),
    status: run(statusScript),
    enable: run(enableScript),
    disable: run(disableScript),
    fenced: run('if fenced; then exit 0; else exit 3; fi'),
  }
}

const common = shellScript('etcd/managers/supervise/functions.sh')

const statusScript = shellScript('etcd/managers/supervise/status.sh')

const startScript = shellScript('etcd/managers/supervise/start.sh')

const stopScript = String.raw`
svok "$dir" || { [ -d "$dir" ] && exit 0; fail "there is no service directory $dir"; }
down
`

/** Tells supervise to stop first, because an earlier `svc -u` would start etcd as soon as `run` is executable again. */
const enableScript = String.raw`
! fenced || ! svok "$dir" || down
rm -f "$dir/down" && chmod u+x "$dir/run"
`

const disableScript = String.raw`
[ -e "$dir/run" ] || fail "there is no service directory $dir with a run script"
echo 'Fenced by Quorate: etcd must not be started here.' >"$dir/down" || exit 1
chmod a-x "$dir/run"
`
