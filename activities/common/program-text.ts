import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from './package-root.ts'

/**
 * Returns the source of a Python or Perl program without comment lines, for passing to a script as an argument. `path`
 * is relative to `activities/`. Call this at module load time, like `shellScript`.
 */
export const programText = (path: `${string}.${'py' | 'pl'}`): string =>
  readFileSync(join(packageRoot(), 'activities', path), 'utf8').replace(/^[ \t]*#.*\n/gm, '')
