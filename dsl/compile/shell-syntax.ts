import type { Problem } from '../yaml/problem.ts'
import { problemAt, type Source } from '../yaml/source.ts'
import { itemsOf, type YamlNode } from '../yaml/yaml-node.ts'

/** Warns about a pipe, `&&` or redirection in a list of arguments, where no shell interprets it. */
export function shellSyntaxIn(source: Source, list: YamlNode | undefined): readonly Problem[] {
  const items = itemsOf(list)
  const words = items.map((item) => (item.kind === 'scalar' ? String(item.value) : ''))
  for (const [at, item] of items.entries()) {
    const [before, word = '', next] = [words.slice(0, at), words[at], words[at + 1]]
    if (takesOperators.test(programIn(before.at(-1) ?? '')) && isProgramAt(words, at - 1)) break
    const isUnquoted = item.kind === 'scalar' && item.style === 'plain'
    const operator = at === 0 ? undefined : operatorIn(before, word, next, isUnquoted)
    if (operator === undefined) continue
    const message = `"${operator}" is passed to ${words[0]} as an argument, because a list runs without a shell.`
    const hint = 'Write the command as a script, which is one string, and pass values to it in variables.'
    return [problemAt(source, item.range, { code: 'SHELL_SYNTAX', message, hint })]
  }
  return []
}

function operatorIn(
  before: readonly string[],
  word: string,
  next: string | undefined,
  isUnquoted: boolean,
): string | undefined {
  if (/^(?:[12]?>&[12]|[12&]?>>?\/dev\/null)$/.test(word)) return isValue(before) ? undefined : word
  if (/^(?:\|\|?|&&|[12&]?>>?|<)$/.test(word) && next !== undefined)
    return (word === '|' && filter.test(next)) || !(isValue(before) || next.startsWith('-'))
      ? word
      : undefined
  // `[ps, aux | grep etcd]`. After an option or in quotes, such a word is more likely a script for another program.
  const [, reader = ''] = /(?:^| )\| (.*)/.exec(word) ?? []
  return isUnquoted && filter.test(reader) && !before.at(-1)?.startsWith('-') ? '|' : undefined
}

/** True if the next word is a delimiter, a pattern or the value of a long option. */
function isValue(before: readonly string[]): boolean {
  const lastWord = before.findLast((word) => !word.startsWith('-')) ?? ''
  const isPattern = /^(?:[efzp]?grep|rg)$/.test(programIn(lastWord))
  return (
    isPattern ||
    /^(?:-[a-zA-Z]*[dFtseo]|--[\w-]*(?:delim|sep|op|prefix|suffix)[\w-]*)$/.test(before.at(-1) ?? '')
  )
}

/** True for the first word, and for a later one if a program such as `sudo` may run it. */
const isProgramAt = ([first = '']: readonly string[], at: number): boolean =>
  at === 0 || /^(?:sudo|env|timeout|nice|nohup|runuser|sshpass|docker|podman|kubectl)$/.test(programIn(first))

const programIn = (word: string): string => word.slice(word.lastIndexOf('/') + 1)

/** Programs that have these operators themselves, treat them as text, or pass their arguments to a shell. */
const takesOperators = /^(?:ssh|watch|parallel|tmux|expr|test|\[|tr|printf|jq|yq|tcpdump)$/

/** Programs that commonly read from a pipe. */
const filter =
  /^(?:[ef]?grep|awk|sed|cut|tr|wc|head|tail|sort|uniq|tee|xargs|jq|nc|gzip|base64|sh|bash)(?: |$)/
