import { shellScript } from '../../../common/shell-script.ts'
import { logInFile, ownerOfData, sh } from './commands.ts'
import type { ServiceCommand, ServiceManager } from './service-manager.ts'
import type { ScriptService } from '../../../../dsl/etcd/layout.ts'

/** Runs etcd with the commands in the inventory. A start fails if etcd is not running one second later. */
export function script({ start, stop, status, enable, disable, log }: ScriptService): ServiceManager {
  const [program = '', ...words] = start
  return {
    start: sh(scripts.start, 'start', String(start.length), ...start, ...status),
    stop,
    status,
    enable: flushed(enable),
    disable: flushed(disable),
    statusText: status.join(' '),
    ...(log !== undefined && logInFile(log)),
    owner: ownerOfData,
    startSources: sh(scripts.sources, 'sources', program),
    startArguments: words.join(' '),
  }
}

/**
 * The files that these commands write are unknown, so all file systems are flushed. Otherwise, a power failure could
 * lift a fence after the member has started on another host.
 */
const flushed = (command: ServiceCommand): ServiceCommand => sh('"$@" && sync', 'flushed', ...command)

const scripts = {
  start: shellScript('etcd/access/managers/script/start.sh'),
  sources: shellScript('etcd/access/managers/script/sources.sh'),
}
