import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { packageRoot } from './layout.ts'

/** Returns the absolute path of a `.sh` file. `path` is relative to `lab/`. */
export const labScriptPath = (path: `${string}.sh`): string => join(packageRoot(), 'lab', path)

/** Returns the contents of a `.sh` file. Inlines each `. ./FILE.sh` line, because lab hosts do not have that file. */
export function readLabScript(path: `${string}.sh`): string {
  const file = labScriptPath(path)
  return readFileSync(file, 'utf8').replace(/^\. (\.\/\S+\.sh)\n/gm, (_, other: string) =>
    readFileSync(join(dirname(file), other), 'utf8').replace(/^#!.*\n/, ''),
  )
}
