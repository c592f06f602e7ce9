import { ActionError } from '../../../common/failure.ts'
import { etcdCommand, flagSlots, withFlags, withShells } from './etcd-command.ts'
import type { SettingsText } from './settings-text.ts'
import { unitWords } from './unit-words.ts'
import { type Assignment, variableSlots } from './variable-slots.ts'
import { assigned, type TextRange } from './word.ts'

/**
 * Reads etcd's flags and variables from a systemd unit's `ExecStart` and `Environment`. Throws `ActionError` if the
 * unit does not start etcd.
 * Source: systemd.service(5), "Command lines"; systemd.exec(5), "Environment="; systemd.syntax(7).
 */
export function unitSettings(
  unit: string,
  specifiers: ReadonlyMap<string, string> = new Map(),
): SettingsText {
  const lines = directives(unit)
  const environment = effective(lines, 'Environment').map((line) => ({
    line,
    words: unitWords(unit, line.from, line.to, { specifiers }),
  }))
  const variables = assigned(environment.flatMap(({ words }) => words))
  const commands = effective(lines, 'ExecStart').map(({ from, to }) =>
    unitWords(unit, from, to, { specifiers, variables }),
  )
  const start = etcdCommand(withShells(commands, variables))
  if (!start)
    throw new ActionError('The unit has no ExecStart that starts etcd, so it cannot contain etcd flags.')
  const assignments = environment.flatMap(({ line, words }) =>
    words.map((word): Assignment => ({ word, whole: words.length === 1 ? line : word })),
  )
  return {
    slots: [...variableSlots(unit, assignments, () => []), ...flagSlots(unit, start)],
    add: (missing) => withFlags(unit, start, missing),
  }
}

interface Directive extends TextRange {
  readonly key: string
  /** The position where the directive's value starts. */
  readonly from: number
  /** The position where the directive's value ends. */
  readonly to: number
}

/** Returns the effective directives with this name. An empty value resets all earlier ones. */
function effective(lines: readonly Directive[], name: string): readonly Directive[] {
  const named = lines.filter(({ key }) => key === name)
  return named.slice(named.findLastIndex(({ from, to }) => from === to) + 1)
}

/** Returns the directives in the [Service] section. A trailing backslash continues the line. */
function directives(unit: string): readonly Directive[] {
  const lines = unit.matchAll(
    /^[ \t]*(?:[#;][^\n]*|\[([^\]\n]*)\][^\n]*|([\w-]+)[ \t]*=[ \t]*((?:[^\\\r\n]|\r(?!\n)|\\\r?\n(?:[ \t]*[#;][^\n]*\n)*|\\[^\r\n])*))\r?\n?/gm,
  )
  let section = ''
  const found: Directive[] = []
  for (const { 0: line, 1: head, 2: key, 3: value, index: start } of lines) {
    if (head !== undefined) section = head
    if (key === undefined || value === undefined || section !== 'Service') continue
    const from = start + line.length - line.slice(line.indexOf('=') + 1).trimStart().length
    found.push({ key, from, to: from + value.length, start, end: start + line.length })
  }
  return found
}
