import {
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  parseDocument,
  type Document,
  type Node,
  type Pair,
  type Scalar,
  type YAMLError,
  type YAMLMap,
} from 'yaml'
import type { Code } from './codes.ts'
import { limitExceeded, maxDepth, tooDeep } from './fit-to-parse.ts'
import { missingQuotes } from './missing-quotes.ts'
import type { Checked, Problem } from './problem.ts'
import {
  lineEnd,
  problemAt,
  sourceOf,
  sortProblems,
  type ProblemDetails,
  type Range,
  type Source,
} from './source.ts'
import {
  entriesOf,
  itemsOf,
  type ScalarStyle,
  type YamlEntry,
  type YamlFile,
  type YamlNode,
} from './yaml-node.ts'

/**
 * Reads one YAML document from untrusted input. Never throws. Size and nesting are checked first, because deep
 * nesting can abort the whole process (yaml 2.9.1).
 */
export function readYaml(file: string, text: string): Checked<YamlFile> {
  const source = sourceOf(file, text)
  const exceeded = limitExceeded(source)
  if (exceeded !== undefined) return { ok: false, problems: [exceeded] }
  try {
    return convert(source, parse(withoutEmptyDocument(text)))
  } catch (error) {
    return { ok: false, problems: [problemAt(source, start, syntax(String(error)))] }
  }
}

const start: Range = { start: 0, end: 1 }

/** Removes the trailing `---` that some tools write at the end of a file. */
function withoutEmptyDocument(text: string): string {
  const at = text.lastIndexOf('\n---')
  const isEmpty =
    at >= 0 &&
    text
      .slice(at + 4)
      .split('\n')
      .every((line) => /^\s*(#|$)/.test(line))
  return isEmpty ? text.slice(0, at + 1) : text
}

function parse(text: string): Document.Parsed {
  return parseDocument(text, {
    version: '1.2',
    schema: 'core',
    strict: true,
    // The parser's duplicate check is quadratic, so `convertEntries` does it with a set.
    uniqueKeys: false,
    stringKeys: true,
    merge: false,
    prettyErrors: false,
    logLevel: 'error',
  })
}

/** Reporting more parser errors than this is not useful. */
const maxErrors = 50

const keyNotText = 'Keys must be strings.'

function convert(source: Source, document: Document.Parsed): Checked<YamlFile> {
  const errors = [...document.errors, ...document.warnings].slice(0, maxErrors)
  const causes = causesOf(source, errors)
  if (causes.length > 0) return { ok: false, problems: causes }
  // `checkTag` reports tags with a better message.
  const problems = errors
    .filter(({ code }) => code !== 'TAG_RESOLVE_FAILED')
    .map((error) => parserProblem(source, error))
  const conversion: Conversion = { source, problems, anchors: new Map(), aliases: [], room: maxAliased }
  const root = document.contents === null ? undefined : convertNode(conversion, document.contents, 0)
  // The parser drops malformed tags, so `checkTag` never sees them.
  if (problems.length === 0) problems.push(...errors.map((error) => parserProblem(source, error)))
  if (problems.length > 0) return { ok: false, problems: sortProblems(problems) }
  if (root === undefined || (root.kind === 'scalar' && root.value === null)) {
    const message = 'The file is empty.'
    return { ok: false, problems: [problemAt(source, start, { code: 'EMPTY_FILE', message })] }
  }
  return { ok: true, value: { source, root, aliases: conversion.aliases } }
}

/**
 * Finds root causes: tabs, pasted characters and missing quotes. These are reported instead of the errors they cause.
 */
function causesOf(source: Source, errors: readonly YAMLError[]): readonly Problem[] {
  if (errors.length === 0) return []
  const tabs = errors.filter(({ code }) => code === 'TAB_AS_INDENT')
  if (tabs.length > 0) return tabs.map((error) => parserProblem(source, error))
  const pasted = pastedCharacters(source)
  const offsets = errors.map(({ pos }) => pos[0])
  return pasted.length > 0 ? pasted : missingQuotes(source, offsets)
}

/** Finds Markdown code fences, and non-breaking spaces where YAML requires regular ones. */
function pastedCharacters(source: Source): readonly Problem[] {
  const marks = source.text.matchAll(
    /^((?:[ \t]|- )*(?:[\w.-]+:)?)([\u00A0\u2000-\u200B\u202F\u3000\uFEFF]+|```.*)/gm,
  )
  return [...marks].slice(0, maxErrors).map(({ index, 1: before = '', 2: mark = '' }) => {
    const range = { start: index + before.length, end: index + before.length + mark.length }
    const message = mark.startsWith('`')
      ? 'This line is a Markdown code fence, probably copied along with the YAML. Delete it.'
      : 'Invalid YAML: this is not a regular space.'
    return problemAt(source, range, { code: 'YAML_SYNTAX', message })
  })
}

function parserProblem(source: Source, error: YAMLError): Problem {
  const [start, end] = error.pos
  return problemAt(source, { start, end: Math.min(end, lineEnd(source.text, start)) }, complaintOf(error))
}

function complaintOf({ code, message }: YAMLError): ProblemDetails {
  if (code === 'NON_STRING_KEY') return { code: 'KEY_NOT_TEXT', message: keyNotText }
  if (code === 'TAG_RESOLVE_FAILED') return { code: 'TAG', message: 'Tags are not allowed.' }
  if (code !== 'MULTIPLE_DOCS') return syntax(message)
  const second = 'A second document starts here. A file can contain only one.'
  return { code: 'MORE_THAN_ONE_DOCUMENT', message: second }
}

function syntax(message: string): ProblemDetails {
  return { code: 'YAML_SYNTAX', message: `Invalid YAML: ${message}.` }
}

interface Conversion {
  readonly source: Source
  readonly problems: Problem[]
  /** Fully converted nodes that have an anchor, by anchor name. */
  readonly anchors: Map<string, YamlNode>
  readonly aliases: YamlNode[]
  /** The number of characters that alias expansion can still add. */
  room: number
}

/** Without this limit, nested aliases could expand a small file indefinitely. */
const maxAliased = 256 * 1024

function complain({ source, problems }: Conversion, range: Range, code: Code, message: string): void {
  problems.push(problemAt(source, range, { code, message }))
}

/** When a file is read, bytes that are not valid UTF-8 are decoded as U+FFFD. */
const invalidBytes = /[\0\uFFFD]/u

/** Reports the first invalid byte of a file. Comments are not checked. */
function checkEncoding({ source, problems }: Conversion, range: Range): void {
  const at = source.text.slice(range.start, range.end).search(invalidBytes)
  if (at < 0 || problems.some(({ code }) => code === 'ENCODING')) return
  const place = { start: range.start + at, end: range.start + at + 1 }
  const message =
    source.text[place.start] === '\0'
      ? 'The file contains a NUL byte: it is binary, or UTF-16 without a byte-order mark.'
      : 'This character is not valid UTF-8. It comes from a legacy encoding such as Windows-1252.'
  problems.push(problemAt(source, place, { code: 'ENCODING', message, hint: 'Save the file as UTF-8.' }))
}

function convertNode(conversion: Conversion, node: Node, depth: number): YamlNode {
  const converted = convertValue(conversion, node, depth)
  if (!isAlias(node) && node.anchor !== undefined) conversion.anchors.set(node.anchor, converted)
  return converted
}

/** Copies the anchored node. The copy gets the alias's position, while its children keep their original positions. */
function convertAlias(conversion: Conversion, name: string, range: Range, depth: number): YamlNode {
  const refuse = (message: string): YamlNode => {
    complain(conversion, range, 'ALIAS', message)
    return nullAt(range)
  }
  const anchored = conversion.anchors.get(name)
  if (anchored === undefined)
    return refuse(
      `Anchor "&${name}" is not defined before this alias. A string that starts with "*" must be quoted.`,
    )
  if (conversion.room < 0) return nullAt(range)
  if (!fitsIn(conversion, anchored, depth)) {
    conversion.room = -1
    return refuse(`Aliases can add at most 256 KiB to a file and nest at most ${maxDepth} levels deep.`)
  }
  conversion.aliases.push({ ...anchored, range })
  return { ...anchored, range }
}

function fitsIn(conversion: Conversion, node: YamlNode, depth: number): boolean {
  const own = node.kind === 'scalar' ? [String(node.value)] : entriesOf(node).map(({ key }) => key)
  conversion.room -= own.join().length + 2
  const inner = [...itemsOf(node), ...entriesOf(node).map(({ value }) => value)]
  return conversion.room >= 0 && depth <= maxDepth && inner.every((one) => fitsIn(conversion, one, depth + 1))
}

function convertValue(conversion: Conversion, node: Node, depth: number): YamlNode {
  const range = rangeOf(node)
  if (depth > maxDepth) {
    conversion.problems.push(tooDeep(conversion.source, range))
    return nullAt(range)
  }
  if (isAlias(node)) return convertAlias(conversion, node.source, range, depth)
  checkTag(conversion, range, node.tag)
  if (isMap(node)) return { kind: 'map', range, entries: convertEntries(conversion, node, depth) }
  if (isSeq(node)) {
    const items: readonly unknown[] = node.items
    return {
      kind: 'list',
      range,
      items: items.map((item) => (isNode(item) ? convertNode(conversion, item, depth + 1) : nullAt(range))),
    }
  }
  if (!isScalar(node)) return nullAt(range)
  checkEncoding(conversion, range)
  return convertScalar(conversion, node, range)
}

function checkTag(conversion: Conversion, range: Range, tag: string | undefined): void {
  if (tag === undefined) return
  const name = tag.replace('tag:yaml.org,2002:', '!!')
  const hint = name === '!' ? 'Put a value that starts with "!" in quotes.' : undefined
  const message = `The tag "${name}" is not allowed.`
  conversion.problems.push(problemAt(conversion.source, range, { code: 'TAG', message, hint }))
}

function nullAt(range: Range): YamlNode {
  return { kind: 'scalar', range, value: null, style: 'plain' }
}

function rangeOf(node: Node): Range {
  const [from, to] = node.range ?? [0, 0]
  return { start: from, end: to }
}

/** Keeps the first of any duplicate keys. Explicit entries override merged ones: https://yaml.org/type/merge.html. */
function convertEntries(conversion: Conversion, map: YAMLMap, depth: number): readonly YamlEntry[] {
  const entries = map.items.flatMap((pair) => convertEntry(conversion, pair, rangeOf(map), depth))
  const seen = new Set<string>()
  const isFirst = ({ key }: YamlEntry): boolean => seen.size < seen.add(key).size
  const distinct = entries.filter((entry) => {
    if (isFirst(entry)) return true
    complain(conversion, entry.keyRange, 'DUPLICATE_KEY', `The map contains the key "${entry.key}" twice.`)
    return false
  })
  const merge = distinct.find(
    ({ key, keyRange }) => key === '<<' && conversion.source.text[keyRange.start] === '<',
  )
  if (merge === undefined) return distinct
  const maps = merge.value.kind === 'list' ? merge.value.items : [merge.value]
  if (maps.some(({ kind }) => kind !== 'map') && conversion.problems.length === 0)
    complain(conversion, merge.keyRange, 'ALIAS', 'The merge key "<<" requires a map or a list of maps.')
  return [...maps.flatMap(entriesOf).filter(isFirst), ...distinct.filter((entry) => entry !== merge)]
}

const forbiddenKeys = new Set(['__proto__', 'constructor', 'prototype'])

function convertEntry(
  conversion: Conversion,
  { key, value }: Pair,
  map: Range,
  depth: number,
): readonly YamlEntry[] {
  const keyRange = isNode(key) ? rangeOf(key) : map
  if (!isScalar(key) || typeof key.value !== 'string') {
    complain(conversion, keyRange, 'KEY_NOT_TEXT', keyNotText)
    return []
  }
  checkTag(conversion, keyRange, key.tag)
  if (forbiddenKeys.has(key.value)) {
    complain(conversion, keyRange, 'FORBIDDEN_KEY', `The key "${key.value}" is not allowed.`)
    return []
  }
  checkEncoding(conversion, keyRange)
  const node = isNode(value) ? convertNode(conversion, value, depth + 1) : nullAt(keyRange)
  return [{ key: key.value, keyRange, value: node }]
}

const styles: Readonly<Record<string, ScalarStyle>> = {
  QUOTE_SINGLE: 'single',
  QUOTE_DOUBLE: 'double',
  BLOCK_LITERAL: 'literal',
  BLOCK_FOLDED: 'folded',
}

function convertScalar(conversion: Conversion, node: Scalar, range: Range): YamlNode {
  const style = styles[node.type ?? ''] ?? 'plain'
  const value: unknown = node.value
  if (typeof value === 'number') {
    const isExact = Number.isInteger(value) ? Number.isSafeInteger(value) : Number.isFinite(value)
    const message = `The number ${node.source ?? ''} cannot be represented exactly. Quote it if it should be a string.`
    if (!isExact) complain(conversion, range, 'NUMBER', message)
    return { kind: 'scalar', range, value: Object.is(value, -0) ? 0 : value, style }
  }
  if (value === null || typeof value === 'string' || typeof value === 'boolean') {
    return { kind: 'scalar', range, value, style }
  }
  complain(conversion, range, 'WRONG_TYPE', 'This must be a string, a number, true, false or null.')
  return nullAt(range)
}
