import { ActionError } from '../../../common/failure.ts'
import { etcdCommand, flagSlots, withFlags, withShells } from './etcd-command.ts'
import { startOfLine, nextLine } from './lines.ts'
import type { SettingsText } from './settings-text.ts'
import { assignments, shellCommands } from './shell-words.ts'
import { type Assignment, variableSlots } from './variable-slots.ts'
import type { Word } from './word.ts'

/**
 * Reads etcd's flags and variables from a startup script. Throws `ActionError` if the script does not start etcd.
 */
export function scriptSettings(script: string): SettingsText {
  const commands = shellCommands(script)
  const start = etcdCommand(withShells(commands, new Map()))
  if (!start) throw new ActionError('The script does not start etcd, so it cannot contain etcd flags.')
  return {
    slots: [
      ...variableSlots(script, shellAssignments(script, commands), () => []),
      ...flagSlots(script, start),
    ],
    add: (missing) => withFlags(script, start, missing),
  }
}

/**
 * Finds the variables that a script sets. Removing a setting also removes its line if the line contains nothing else.
 */
export function shellAssignments(
  script: string,
  commands: readonly (readonly Word[])[],
): readonly Assignment[] {
  return commands.flatMap((command) => {
    const { words, alone } = assignments(command)
    const [first, last] = [command[0], command.at(-1)]
    if (!first || !last) return []
    const [start, end] = [startOfLine(script, first.start), nextLine(script, last.end)]
    const bare = script.slice(start, first.start).trim() === '' && script.slice(last.end, end).trim() === ''
    return words.map((word) => ({
      word,
      whole: alone && bare && words.length === 1 ? { start, end } : word,
    }))
  })
}
