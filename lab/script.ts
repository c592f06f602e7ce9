import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { packageRoot } from './layout.ts'

/** Returns the absolute path of a `.sh` file. `path` is relative to `lab/`. */
export const labScriptPath = (path: `${string}.sh`): string => join(packageRoot(), 'lab', path)

/** Returns the text of a `.sh` file. A line `. ./FILE.sh` is replaced by that file, because lab hosts do not have it. */
export function labScript(path: `${string}.sh`): string {
  const file = labScriptPath(path)
  return readFileSync(file, 'utf8').replace(/^\. (\.\/\S+\.sh)\n/gm, (_, other: string) =>
    readFileSync(join(dirname(file), other), 'utf8').replace(/^#!.*\n/, ''),
  )
}
