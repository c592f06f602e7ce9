import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from './package-root.ts'

/**
 * Returns a Python or Perl program without its comment lines, as an argument for a script. `path` is relative to
 * `activities/`. Call it when the module loads, like `shellScript`.
 */
export const programText = (path: `${string}.${'py' | 'pl'}`): string =>
  readFileSync(join(packageRoot(), 'activities', path), 'utf8').replace(/^[ \t]*#.*\n/gm, '')
