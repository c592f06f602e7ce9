import { shellScript } from '../../common/shell-script.ts'
import type { LogLimits, ServiceCommand, ServiceControl } from './service-manager.ts'

/** Builds the command that runs a script. `name` is its `$0`. */
export function sh(script: string, name: string, ...words: readonly string[]): ServiceCommand {
  return ['sh', '-c', script, name, ...words]
}

/** The scripts that control the service. A service manager with a directory of scripts has them all. */
const controls = ['start', 'stop', 'status', 'enable', 'disable', 'fenced'] as const

/**
 * Loads the scripts in the directory of a service manager: those that control the service, and `others`. Returns their
 * commands for a service, whose name is the first argument of each script.
 */
export function managerScripts<Other extends string>(directory: string, ...others: readonly Other[]) {
  const texts = new Map<string, string>(
    [...controls, ...others].map((name) => [name, shellScript(`etcd/managers/${directory}/${name}.sh`)]),
  )
  return (service: string) => {
    const run = (name: Other | (typeof controls)[number], ...words: readonly string[]) =>
      sh(texts.get(name) ?? '', directory, service, ...words)
    const control: Omit<ServiceControl, 'statusText'> = {
      start: run('start'),
      stop: run('stop'),
      status: run('status'),
      enable: run('enable'),
      disable: run('disable'),
      fenced: run('fenced'),
    }
    return { run, control }
  }
}

/** Returns the arguments LINES, MINUTES and SINCE of a `log.sh`. */
export const logWords = ({ lines, minutes, mark }: LogLimits): readonly string[] =>
  [lines, minutes ?? '', mark ?? ''].map(String)

/** The default `logMark`. Not every `date` knows nanoseconds. */
export const timeMark = sh("date +%s.%N | sed 's/[.][^0-9]*$//'", 'mark')

/** The `log` and `logMark` of a service manager whose etcd logs to a file. The first file that exists counts. */
export const logInFile = (...files: readonly string[]) => ({
  log: ({ lines, mark = '' }: LogLimits) => sh(logFileScript, 'log', String(lines), mark, ...files),
  logMark: sh(logFileScript, 'log', 'mark', '', ...files),
})

/** The `owner` of a service manager that does not know etcd's user. */
export const ownerOfData = (dataDir: string): ServiceCommand => sh(ownerScript, 'owner', dataDir)

const logFileScript = shellScript('etcd/managers/log-file.sh')

const ownerScript = shellScript('etcd/managers/owner-of-data.sh')
