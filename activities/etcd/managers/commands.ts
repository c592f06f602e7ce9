import { shellScript } from '../../common/shell-script.ts'
import type { LogLimits, ServiceCommand } from './service-manager.ts'

/** Builds the command that runs a script. `name` is its `$0`. */
export function sh(script: string, name: string, ...words: readonly string[]): ServiceCommand {
  return ['sh', '-c', script, name, ...words]
}

/** Returns the arguments LINES and MINUTES of a `log.sh`. */
export const logWords = ({ lines, minutes }: LogLimits): readonly string[] => [
  String(lines),
  String(minutes ?? ''),
]

/** The `log` of a service manager whose etcd logs to a file. The first file that exists counts. */
export const logInFile =
  (...files: readonly string[]) =>
  ({ lines }: LogLimits): ServiceCommand =>
    sh(logFileScript, 'log', String(lines), ...files)

/** The `owner` of a service manager that does not know etcd's user. */
export const ownerOfData = (dataDir: string): ServiceCommand => sh(ownerScript, 'owner', dataDir)

const logFileScript = shellScript('etcd/managers/log-file.sh')

const ownerScript = shellScript('etcd/managers/owner-of-data.sh')
