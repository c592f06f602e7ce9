import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const activities = join(__dirname, '../../../activities')

/** Returns a script's own lines, without comments and included files. */
const linesOf = (script: string): readonly string[] =>
  readFileSync(join(activities, `${script}.sh`), 'utf8')
    .split('\n')
    .filter((line) => !/^\s*(#|$)|^\. \./.test(line))

const changes = [
  /(^|[\s;(|&])(mv|rm|rmdir|ln|mkdir|cp|install|chown|chmod|touch|tee|dd|truncate|useradd|sync) /,
  /(^|[\s;(|&])(flush\w*|make_directory|make_marker|remove_entry|rename_entry|commit|write_whole|keep_copy|put_file)\b/,
  /(?<![<=-])>>? ?"\$/,
  /systemctl.* (enable|disable|mask|unmask) |docker (update|rename) /,
]

/** Returns the scripts that contain a command that changes files, as paths under `activities/` without `.sh`. */
export const changingScripts = (): readonly string[] =>
  readdirSync(activities, { recursive: true, encoding: 'utf8' })
    .flatMap((path) => (path.endsWith('.sh') ? [path.slice(0, -'.sh'.length)] : []))
    .filter((script) => linesOf(script).some((line) => changes.some((change) => change.test(line))))
    .toSorted()

/** Returns true if one of the commands contains a script. */
export function isSentIn(script: string, commands: readonly string[]): boolean {
  const lines = linesOf(script)
  return commands.some((command) => lines.every((line) => command.includes(line)))
}
