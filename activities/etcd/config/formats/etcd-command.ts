import { shellCommands } from './shell-words.ts'
import type { SettingsEdit, Setting, Slot } from './settings-text.ts'
import { inside, type Word } from './word.ts'
import { flagsIn, isFlag } from './flags.ts'

/** The command that starts etcd. */
export interface EtcdCommand {
  readonly words: readonly Word[]
  /** The index of the word `etcd`, or -1 if all words are flags. */
  readonly at: number
}

type Commands = readonly (readonly Word[])[]

/** Adds the commands nested in a shell's `-c` argument, as in `bash -c "etcd --name a"`. */
export function withShells(commands: Commands, variables: ReadonlyMap<string, Word>): Commands {
  return commands.flatMap((words) => {
    const shell = words.findIndex(({ text }) => /(?:^|\/)(?:ba|da|k|z)?sh$/.test(text))
    const option = words.findIndex(({ text }, index) => index > shell && /^-[a-z]*c$/.test(text))
    const script = shell < 0 || option < 0 ? undefined : words[option + 1]
    if (!script) return [words]
    const inner = withShells(shellCommands(script.text, variables), variables)
    return [words, ...inner.map((command) => inside(script, command))]
  })
}

/**
 * Finds the command that starts etcd, choosing the candidate with the most flags. Ignores `etcd --version`. An `etcd`
 * that follows a flag is usually that flag's value, as in `--data-dir /var/lib/etcd`, so it is treated as the binary
 * only if there is no other candidate, as in `setpriv --clear-groups /opt/etcd`.
 */
export function etcdCommand(commands: Commands): EtcdCommand | undefined {
  const printsOnly = ({ text }: Word) => /^--?(version|help)$/.test(text)
  const starting = commands.filter((words) => !words.some(printsOnly))
  const afterFlag = ({ words, at }: EtcdCommand) => {
    const before = words[at - 1]?.text ?? ''
    return isFlag(before) && !before.includes('=')
  }
  const found = etcdsIn(starting)
  return (
    found.find((command) => !afterFlag(command)) ??
    found.find(({ words, at }) => words[at]?.text.includes('/'))
  )
}

/** Returns every word that could be the etcd binary, sorted by the number of flags that follow it. */
function etcdsIn(commands: Commands): readonly EtcdCommand[] {
  const found = commands.flatMap((words) =>
    words.flatMap(({ text }, at) => {
      if (isFlag(text) || !/(?:^|\/)etcd$/.test(text.replace(/^[@:+!|-]+/, ''))) return []
      const next = words[at + 1]
      const bare = !next || next.text.startsWith('$')
      const first = words.slice(0, at).every((word) => mayPrecede(word.text))
      const runs = bare ? first || (words[0]?.text === 'exec' && text.includes('/')) : isFlag(next.text)
      const flags = words.slice(at + 1).filter((word) => isFlag(word.text)).length
      return runs ? [{ words, at, flags }] : []
    }),
  )
  return found.toSorted((a, b) => b.flags - a.flags)
}

/** Returns true for a word that can precede the binary, such as `exec` or `NAME=value`. */
function mayPrecede(text: string): boolean {
  return /^(exec|nohup|setsid|time|command|env|do|then|else|\{|!|[A-Za-z_]\w*=.*)$/s.test(text)
}

/**
 * Returns etcd's flags. Flags before the word `etcd` belong to another program, as in `setpriv --reuid=etcd`.
 */
export function flagSlots(text: string, { words, at }: EtcdCommand): readonly Slot[] {
  return flagsIn(words.slice(at + 1)).map(({ flag, dashes, value, word, own }) => {
    const { end, open } = own ?? word
    const before = words[words.indexOf(word) - 1]
    return {
      flag,
      way: 'flag',
      value,
      open,
      write: (to) =>
        own && !isFlag(to)
          ? { start: own.start, end, text: own.quoted(to) }
          : { start: word.start, end, text: `${dashes}${flag}=${word.quoted(to)}` },
      drop: { start: gap(text, before, word) === undefined ? word.start : (before?.end ?? 0), end, text: '' },
    }
  })
}

/** Returns the whitespace between two words, or `undefined` if anything else separates them. */
function gap(text: string, before: Word | undefined, word: Word): string | undefined {
  const between = before && before.end <= word.start ? text.slice(before.end, word.start) : '-'
  return /^(?:[ \t]|\\\r?\n(?:[ \t]*[#;][^\n]*\n)*)+$/.test(between) ? between : undefined
}

/** Appends flags to the command, one per line if the existing flags are laid out that way. */
export function withFlags(
  text: string,
  { words, at }: EtcdCommand,
  missing: readonly Setting[],
): readonly SettingsEdit[] {
  const last = words.at(-1)
  if (!last) return []
  const gaps = words.slice(at + 1).flatMap((word, index) => gap(text, words[at + index], word) ?? [])
  const own = gaps.findLast((each) => each.includes('\n')) ?? gaps.at(-1) ?? ' '
  const flags = missing.map(([flag, value]) => `${own}--${flag}=${last.quoted(value)}`).join('')
  return [{ start: last.end, end: last.end, text: flags }]
}
