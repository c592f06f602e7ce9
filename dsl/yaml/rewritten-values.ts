import type { Problem } from './problem.ts'
import { readYaml } from './read-yaml.ts'
import { lineEnd, problemAt, type ProblemDetails, type Range, type Source } from './source.ts'
import type { ScalarNode, YamlEntry, YamlFile, YamlNode } from './yaml-node.ts'

/** Reporting more warnings than this for one file is not useful. */
const maxWarnings = 50

/** Warns about values that YAML interprets differently from how they are written: `3.10` as 3.1, `0644` as 644. */
export function rewrittenValues({ source, root }: Omit<YamlFile, 'aliases'>): readonly Problem[] {
  const found = findingsIn(source, root).slice(0, maxWarnings)
  return found.map(({ range, ...details }) => problemAt(source, range, details))
}

/** Like `rewrittenValues`, but for unparsed text. A quick scan avoids parsing most files. */
export function rewrittenIn(file: string, text: string): readonly Problem[] {
  const yaml = mayRewrite(text) ? readYaml(file, text) : undefined
  return yaml?.ok === true ? rewrittenValues(yaml.value) : []
}

/** Matches values that YAML might reinterpret. Source: YAML 1.2.2, section 10.3.2, the core schema. */
const suspects =
  /(?<![^\s,:[{])(?:[-+]?(?:0[ox][\dA-Fa-f]+|[\d.]+(?:[Ee][-+]?\d+)?)|Null|NULL)(?![^\s,\]}])|\S[ \t]+#[^\s#]/g

function mayRewrite(text: string): boolean {
  if (/[“”„‘’]/.test(text)) return true
  for (const [word] of text.matchAll(suspects))
    if (/^[A-Z]|#/.test(word) || (!Number.isNaN(Number(word)) && String(Number(word)) !== word)) return true
  return false
}

function findingsIn(source: Source, node: YamlNode): readonly (ProblemDetails & { readonly range: Range })[] {
  if (node.kind === 'list') return node.items.flatMap((item) => findingsIn(source, item))
  if (node.kind === 'scalar') {
    const details = node.style === 'plain' ? rewritten(source.text, node) : undefined
    return details === undefined ? [] : [{ ...details, range: node.range }]
  }
  return node.entries.flatMap((entry) => {
    const hint = afterComma(source, node, entry)
    if (hint === undefined) return findingsIn(source, entry.value)
    const message = `YAML reads "${entry.key}" as a key without a value.`
    return [{ code: 'REWRITTEN', message, hint, range: entry.keyRange }]
  })
}

/**
 * Returns a hint for an accidental key. In `{ description: one, two }`, the comma ends the value and `two` is a key.
 */
export function afterComma(
  { text }: Source,
  map: YamlNode,
  entry: YamlEntry | undefined,
): string | undefined {
  // A key without a colon has the same position as its value.
  if (
    text[map.range.start] !== '{' ||
    entry === undefined ||
    entry.value.range.start !== entry.keyRange.start
  )
    return undefined
  if (entry.key.includes(':')) return 'Put a space after the colon.'
  return 'Inside { }, a comma ends a value. Put the value before it in quotes.'
}

function rewritten(text: string, { range, value }: ScalarNode): ProblemDetails | undefined {
  const written = text.slice(range.start, range.end)
  if (/^[“„‘][^“”„‘’]*[“”‘’]$/.test(written))
    return {
      code: 'REWRITTEN',
      message: `YAML reads the quotation marks of ${written} as part of the value.`,
      hint: 'Use straight quotes, or none.',
    }
  if (typeof value === 'string' || written === '')
    return cutOff(text.slice(range.end, lineEnd(text, range.end)))
  if (typeof value === 'boolean' || written === String(value) || (value === null && !/^null$/i.test(written)))
    return undefined
  return {
    code: 'REWRITTEN',
    message: `YAML reads ${written} as ${value}.`,
    hint: `Write '${written}' to keep it as a string, or ${value} if that is the intended value.`,
  }
}

/** Detects a value cut off by `#`. Real comments usually have a space after the `#`, unlike `#ops` or `#41`. */
function cutOff(rest: string): ProblemDetails | undefined {
  const [, word] = /^[ \t]*(#[^\s#]{1,40})/.exec(rest) ?? []
  if (word === undefined) return undefined
  return {
    code: 'REWRITTEN',
    message: `YAML ends this value before ${word}, which starts a comment.`,
    hint: 'Put the whole value in quotes, or add a space after the # if it is a comment.',
  }
}

/** Warns about strings that match `looksWrong`, because they will be compared literally. */
export const literalWarnings = (
  source: Source,
  nodes: readonly YamlNode[],
  looksWrong: RegExp,
  hint: string,
): readonly Problem[] =>
  nodes
    .filter(
      (node) =>
        node.kind === 'scalar' && looksWrong.test(source.text.slice(node.range.start, node.range.end)),
    )
    .slice(0, maxWarnings)
    .map(({ range }) =>
      problemAt(source, range, { code: 'LITERAL', message: 'This value is compared literally.', hint }),
    )

/** Returns a hint for a number or boolean that appears where a string is expected. */
export function quoteHint(text: string, node: YamlNode): string | undefined {
  if (node.kind !== 'scalar' || node.value === null || typeof node.value === 'string') return undefined
  return `Put it in quotes: '${text.slice(node.range.start, node.range.end)}'.`
}
