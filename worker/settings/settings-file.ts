import { InputError } from '../../activities/common/failure.ts'
import { readTextSync } from '../../activities/common/text-file.ts'
import { errorCodeOf, messageOf } from '../../dsl/util/text.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import type { Problem } from '../../dsl/yaml/problem.ts'

/** Reads a file specified by a setting. On failure, throws `InputError` with the given advice. */
export async function readSettingsFile(title: string, file: string, advice: string): Promise<string> {
  try {
    return readTextSync(file)
  } catch (error) {
    throw unreadableFile(title, file, advice, error)
  }
}

export function unreadableFile(title: string, file: string, advice: string, error: unknown): InputError {
  const reason = errorCodeOf(error) === 'ENOENT' ? 'does not exist' : `cannot be read (${messageOf(error)})`
  return new InputError(`${title} ${file} ${reason}: ${advice}`, { cause: error })
}

/** Creates the error for an invalid file, showing each problem with its position. */
export const invalidFile = (title: string, file: string, text: string, problems: readonly Problem[]) =>
  new InputError(`${title} has errors.\n${printProblems(problems, new Map([[file, text]]))}`)
