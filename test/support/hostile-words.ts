import { execFileSync } from 'node:child_process'
import { fc } from './properties.ts'

/** Lists of words that contain shell metacharacters and keywords. */
export const hostileWords = fc.array(
  fc.oneof(
    fc.string({ unit: 'binary' }).map((text) => text.replaceAll('\0', '')),
    fc.constantFrom(
      '',
      ' ',
      '\n',
      "'",
      "''",
      '"',
      '\\',
      "\\'",
      '$(id)',
      '`id`',
      '$HOME',
      '~',
      '*',
      '!',
      '-n',
      'a=b',
      'if',
      'ü😀',
    ),
  ),
  { minLength: 1, maxLength: 20 },
)

/** True if a shell is installed on this machine. */
export const hasShell = (shell: string): boolean => {
  try {
    execFileSync(shell, ['-c', 'true'])
    return true
  } catch {
    return false
  }
}
