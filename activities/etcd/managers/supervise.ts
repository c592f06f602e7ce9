import type { SuperviseService } from '../../../dsl/inventory/inventory.ts'
import { shellScript } from '../../common/shell-script.ts'
import { logInFile, ownerOfData, sh } from './commands.ts'
import type { ServiceManager } from './service-manager.ts'

/**
 * Runs etcd under supervise of daemontools. The fence is a `down` file, which prevents a start at boot, and a `run`
 * script that is not executable, which also prevents a start by `svc -u`.
 * Source: daemontools, supervise(8), svc(8), svstat(8).
 */
export function supervise({ directory, log = '' }: SuperviseService): ServiceManager {
  const run = (script: string, ...words: readonly string[]) => sh(script, 'supervise', directory, ...words)
  return {
    start: run(scripts.start),
    stop: run(scripts.stop),
    status: run(scripts.status),
    enable: run(scripts.enable),
    disable: run(scripts.disable),
    fenced: run(scripts.fenced),
    statusText: `svstat ${directory}`,
    log: logInFile(log, `${directory}/log/main/current`, `${directory}/log/current`),
    owner: ownerOfData,
    settings: ({ path }) => [{ format: 'script', command: run(printRunScript, path) }],
    startSources: sh(scripts.sources, 'supervise', `${directory}/run`),
  }
}

/** Prints the `run` script, unless it is the configuration file. Arguments: directory, configuration file. */
const printRunScript = '[ "$1/run" = "$2" ] || cat "$1/run" 2>/dev/null; exit 0'

const scripts = {
  start: shellScript('etcd/managers/supervise/start.sh'),
  stop: shellScript('etcd/managers/supervise/stop.sh'),
  status: shellScript('etcd/managers/supervise/status.sh'),
  enable: shellScript('etcd/managers/supervise/enable.sh'),
  disable: shellScript('etcd/managers/supervise/disable.sh'),
  fenced: shellScript('etcd/managers/supervise/fenced.sh'),
  sources: shellScript('etcd/managers/supervise/sources.sh'),
}
