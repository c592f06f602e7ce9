import { inShell, shellScript } from '../../common/shell-script.ts'

export const digestFunction = shellScript('host/files/digest-function.sh')

/** Replaces characters that are unsafe in file names and shell patterns. */
export function plainName(name: string): string {
  return name.replace(/[^A-Za-z0-9._-]/g, '_')
}

/** Defines `write_evenly` and `run_evenly`. */
export const evenFunctions = shellScript('host/files/even-functions.sh')

/** Defines the functions through which scripts change files, such as `commit` and `remove_entry`. */
export const durableFunctions = shellScript('host/files/durable-functions.sh')

/** Returns the argv that durably removes files or whole directories. */
export const removeArgv = (...paths: readonly string[]): readonly string[] =>
  inShell('remove', `${durableFunctions}remove_entry "$@"`, ...paths)
