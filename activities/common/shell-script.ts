import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { packageRoot } from './package-root.ts'

const activities = join(packageRoot(), 'activities')

/**
 * Returns the contents of a `.sh` file for `sh -c`. `path` is relative to `activities/`. Files sourced with
 * `. ./FILE.sh` are inlined once each, because they do not exist on the hosts. Blank lines and comment lines are
 * removed.
 * Call this at module load time, so that upgrading the package does not affect a running worker.
 */
export const shellScript = (path: `${string}.sh`): string => expand(join(activities, path), new Set())

/** Returns the argv that runs a script with arguments. `ps` and the shell's errors show it as `quorate-NAME`. */
export function inShell(
  name: string,
  script: string,
  ...words: readonly (string | number)[]
): readonly string[] {
  return ['sh', '-c', script, `quorate-${name}`, ...words.map(String)]
}

/** Matches blank lines and comments. Also matches here-documents, so that their lines are preserved as data. */
const commentOrHereDocument = /^(?:#!.*|[ \t]*#(?: .*)?)?\n|<<'?([A-Z]+)'?[^]*?^\1\n/gm

function expand(file: string, included: Set<string>): string {
  if (included.has(file)) return ''
  included.add(file)
  return readFileSync(file, 'utf8')
    .replace(commentOrHereDocument, (whole, word?: string) => (word === undefined ? '' : whole))
    .replace(/^\. (\.\.?\/\S+\.sh)\n/gm, (_, other: string) => expand(join(dirname(file), other), included))
}
