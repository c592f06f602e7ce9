import { join } from 'node:path/posix'

/**
 * Returns the command line for a script that includes component-functions.sh. `words` are the script's own arguments.
 */
export function componentArgv(
  folder: string,
  script: string,
  words: readonly string[] = [],
): readonly string[] {
  return ['sh', '-c', script, 'control-plane', join(folder, 'kube-apiserver.yaml'), ...words]
}
