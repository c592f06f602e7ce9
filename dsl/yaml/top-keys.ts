import { readYaml } from './read-yaml.ts'
import { entriesOf, wordOf } from './yaml-node.ts'

/** Identifies a file's type without parsing the file. Parsing is slow, and invalid files must be recognized too. */

/** Returns a file's top-level keys, each with the rest of its line. The whole file can be indented. */
export function topKeys(text: string): ReadonlyMap<string, string> {
  const [, indent = '', first] = /^(?!---|%)( *)([^\s#])/m.exec(text) ?? []
  const yaml = first === '{' ? readYaml('', text) : undefined
  if (yaml?.ok === true)
    return new Map(entriesOf(yaml.value.root).map(({ key, value }) => [key, wordOf(value)]))
  const lines = text.matchAll(new RegExp(`^(?: {${indent.length}})?["']?(\\w+)["']? *:(.*)`, 'gm'))
  return new Map(Array.from(lines, ([, key = '', rest = '']) => [key, rest.trim()] as const).toReversed())
}

/** Checks for a top-level key. Ignores case, so that a file with `Action:` is recognized and gets a useful error. */
export const hasTopKey = (text: string, ...keys: readonly string[]): boolean =>
  [...topKeys(text).keys()].some((key) => keys.includes(key.toLowerCase()))

export const nameOnItsLine = (text: string): string | undefined =>
  /^["']?([\w.-]+)/.exec(topKeys(text).get('name') ?? '')?.[1]
