import { delimiter, dirname, resolve } from 'node:path'
import { readTextSync } from '../../activities/common/text-file.ts'
import { actionDirectories } from '../action-specs.ts'
import { filesIn } from './files-in.ts'
import { hasTopKey } from '../../dsl/yaml/top-keys.ts'

/** Adds the custom actions found under these paths to the environment, so that nearby runbooks can use them. */
export function withActionsBelow(
  paths: readonly string[],
  environment: NodeJS.ProcessEnv,
): NodeJS.ProcessEnv {
  const files = paths.flatMap((path) => filesIn(path, /\.ya?ml$/i) ?? [])
  const found = files.filter((file) => hasTopKey(readTextSync(file), 'action')).map((file) => dirname(file))
  if (found.length === 0) return environment
  const directories = new Set([...actionDirectories(environment), ...found].map((one) => resolve(one)))
  return { ...environment, QUORATE_ACTIONS: [...directories].join(delimiter) }
}
