import { parseSync } from '@swc/core'

/** A code location that compares a value with a fixed string or pattern. */
export interface TextMatch {
  /** The name of the variable, field or function that provides the value. */
  readonly subject: string
  /** The literal parts of the string or pattern. Undefined if they come from a constant. */
  readonly phrases: readonly string[] | undefined
}

// oxlint-disable-next-line typescript/no-explicit-any
type Node = Readonly<Record<string, any>>

/** Returns the matches in a TypeScript source, and all its other strings. */
export function textMatchesIn(source: string): { matches: TextMatch[]; texts: string[] } {
  const [matches, texts] = [[] as TextMatch[], [] as string[]]
  const patterns = new Set<Node>()
  const visit = (node: Node): void => {
    const [subject, pattern] = comparedIn(node) ?? []
    if (subject && pattern) {
      patterns.add(pattern)
      matches.push({ subject: nameOf(subject), phrases: phrasesOf(pattern) })
    }
    if (!patterns.has(node) && isText(node)) texts.push(...(phrasesOf(node) ?? []))
    for (const child of Object.values(node)) if (typeof child === 'object' && child !== null) visit(child)
  }
  visit(parseSync(source, { syntax: 'typescript' }))
  return { matches, texts }
}

const isText = ({ type }: Node): boolean => type === 'StringLiteral' || type === 'TemplateLiteral'

const searches = new Set(['includes', 'startsWith', 'endsWith', 'indexOf', 'match', 'matchAll', 'search'])
const edits = new Set(['replace', 'replaceAll', 'split'])

function comparedIn(node: Node): readonly [subject: Node, pattern: Node] | undefined {
  if (node['type'] === 'BinaryExpression' && /^[!=]==$/.test(node['operator']) && isText(node['right']))
    return [node['left'], node['right']]
  if (node['type'] !== 'CallExpression') return undefined
  const { object, property } = node['callee'].base ?? node['callee']
  const [method, first] = [property?.value, node['arguments'][0]?.expression]
  if (!first) return undefined
  if (method === 'test' || method === 'exec') return [first, object]
  const isFixed = isText(first) || first.type === 'RegExpLiteral'
  return searches.has(method) || (edits.has(method) && isFixed) ? [object, first] : undefined
}

function nameOf(node: Node): string {
  if (node['type'] === 'Identifier') return node['value']
  if (node['property']) return `.${node['property'].value}`
  const inner = node['base'] ?? node['callee'] ?? node['expression'] ?? node['left']
  return inner ? nameOf(inner) : ''
}

function phrasesOf(node: Node): readonly string[] | undefined {
  if (node['type'] === 'StringLiteral') return [node['value']]
  if (node['type'] === 'TemplateLiteral') return node['quasis'].map(({ cooked }: Node) => cooked)
  if (node['type'] !== 'RegExpLiteral') return undefined
  return String(node['pattern']).split(/\\.|\[[^\]]*\]|\(\?[:=!<]*|[()|.*+?^${}]/)
}
