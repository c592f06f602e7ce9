import { readYaml } from './read-yaml.ts'
import { entriesOf } from './yaml-node.ts'

/** Finds what a file is without parsing it, because that is slow, and an invalid file has to be recognised too. */

/** Returns the keys at the top of a file, each with the rest of its line. The whole file may be indented. */
export function topKeys(text: string): ReadonlyMap<string, string> {
  const [, indent = '', first] = /^(?!---|%)( *)([^\s#])/m.exec(text) ?? []
  const yaml = first === '{' ? readYaml('', text) : undefined
  if (yaml?.ok === true)
    return new Map(
      entriesOf(yaml.value.root).map(({ key, value }) => [
        key,
        value.kind === 'scalar' ? String(value.value) : '',
      ]),
    )
  const lines = text.matchAll(new RegExp(`^(?: {${indent.length}})?["']?(\\w+)["']? *:(.*)`, 'gm'))
  return new Map(Array.from(lines, ([, key = '', rest = '']) => [key, rest.trim()] as const).toReversed())
}

/** Ignores case, so that a file with `Action:` gets its error message. */
export const hasTopKey = (text: string, ...keys: readonly string[]): boolean =>
  [...topKeys(text).keys()].some((key) => keys.includes(key.toLowerCase()))

export const nameOnItsLine = (text: string): string | undefined =>
  /^["']?([\w.-]+)/.exec(topKeys(text).get('name') ?? '')?.[1]
