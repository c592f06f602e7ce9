import { InputError } from '../../activities/common/failure.ts'
import { readTextSync } from '../../activities/common/text-file.ts'
import { errorCodeOf, messageOf } from '../../dsl/util/text.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import type { Checked, Problem } from '../../dsl/yaml/problem.ts'

/**
 * Reads and parses a file specified by a setting. Throws `InputError` with the given advice if it is unreadable, and
 * with all of its problems if it is invalid.
 */
export function readSettingsFile<Value>(
  title: string,
  file: string,
  advice: string,
  parse: (file: string, text: string) => Checked<Value>,
): Value {
  let text: string
  try {
    text = readTextSync(file)
  } catch (error) {
    throw unreadableFile(title, file, advice, error)
  }
  const checked = parse(file, text)
  if (!checked.ok) throw invalidFile(title, file, text, checked.problems)
  return checked.value
}

export function unreadableFile(title: string, file: string, advice: string, error: unknown): InputError {
  const reason = errorCodeOf(error) === 'ENOENT' ? 'does not exist' : `cannot be read (${messageOf(error)})`
  return new InputError(`${title} ${file} ${reason}: ${advice}`, { cause: error })
}

/** Creates the error for an invalid file, showing each problem with its position. */
export const invalidFile = (title: string, file: string, text: string, problems: readonly Problem[]) =>
  new InputError(`${title} has errors.\n${printProblems(problems, new Map([[file, text]]))}`)
