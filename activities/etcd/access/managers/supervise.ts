import { logInFile, ownerOfData, managerScripts, sh } from './commands.ts'
import type { ServiceManager } from './service-manager.ts'
import type { SuperviseService } from '../../../../dsl/etcd/layout.ts'

/**
 * Runs etcd under daemontools' supervise. The fence is a `down` file, which prevents a start at boot, plus a
 * non-executable `run` script, which also blocks `svc -u`.
 * Source: daemontools, supervise(8), svc(8), svstat(8).
 */
export function supervise({ directory, log = '' }: SuperviseService): ServiceManager {
  return {
    ...scripts(directory).control,
    statusText: `svstat ${directory}`,
    ...logInFile(log, `${directory}/log/main/current`, `${directory}/log/current`),
    owner: ownerOfData,
    settings: ({ path }) => [{ format: 'script', command: sh(printRunScript, 'supervise', directory, path) }],
  }
}

/** Prints the `run` script, unless it is the configuration file. Arguments: directory, configuration file. */
const printRunScript = '[ "$1/run" = "$2" ] || cat "$1/run" 2>/dev/null; exit 0'

const scripts = managerScripts('supervise')
