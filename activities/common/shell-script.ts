import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { packageRoot } from './package-root.ts'

const activities = join(packageRoot(), 'activities')

/**
 * Returns the text of a `.sh` file for `sh -c`. `path` is relative to `activities/`. A line `. ./FILE.sh` is replaced by
 * that file, once, because hosts do not have it. Empty lines and lines with only a comment are left out. Call it when the module loads, so that
 * an upgrade of the package does not change a running worker.
 */
export const shellScript = (path: `${string}.sh`): string => expand(join(activities, path), new Set())

/** The lines of a here-document are data, also those that look like comments. */
const commentOrHereDocument = /^(?:#!.*|[ \t]*#(?: .*)?)?\n|<<'?([A-Z]+)'?[^]*?^\1\n/gm

function expand(file: string, included: Set<string>): string {
  if (included.has(file)) return ''
  included.add(file)
  return readFileSync(file, 'utf8')
    .replace(commentOrHereDocument, (whole, word?: string) => (word === undefined ? '' : whole))
    .replace(/^\. (\.\.?\/\S+\.sh)\n/gm, (_, other: string) => expand(join(dirname(file), other), included))
}
