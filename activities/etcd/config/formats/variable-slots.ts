import { flagSlots } from './etcd-command.ts'
import { flagOf, type Slot } from './settings-text.ts'
import { inside, type TextRange, tail, type Word } from './word.ts'

/** A word such as `NAME=VALUE`. */
export interface Assignment {
  readonly word: Word
  /** The text range to delete when the setting is removed. */
  readonly whole: TextRange
}

/**
 * Returns the settings defined through variables: etcd's own variables, and flags in a variable such as ETCD_OPTS that
 * a script or unit passes to etcd.
 */
export function variableSlots(
  text: string,
  assignments: readonly Assignment[],
  words: (value: string) => readonly Word[],
): readonly Slot[] {
  return assignments.flatMap(({ word, whole }) => {
    const [head = '', name = ''] = /^(\w+)=/.exec(word.text) ?? []
    const value = tail(word, head.length)
    if (holdsFlags.test(name)) return flagSlots(text, { words: inside(value, words(value.text)), at: -1 })
    const flag = flagOf(name)
    if (flag === undefined) return []
    const write = (to: string) => ({ start: word.start, end: word.end, text: `${head}${word.quoted(to)}` })
    return [
      { flag, value: value.text, way: 'variable', open: value.open, write, drop: { ...whole, text: '' } },
    ]
  })
}

/** The usual names of variables that contain flags, such as ETCD_OPTS, or DAEMON_ARGS in Debian. */
const holdsFlags = /^(?:ETCD_|DAEMON_)?(?:EXTRA_)?(?:ARGS|OPTS|OPTIONS|FLAGS)$/
