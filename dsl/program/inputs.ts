import { patternOf } from '../util/pattern.ts'
import { amountText, parseBytes, parseDuration } from '../util/duration.ts'
import { type InputProblem, type InputSpecs, type KnownNames, unknownNames } from './input-names.ts'
import { isRecord, own, type Json } from '../util/json.ts'
import { alternatives, listed } from '../util/near.ts'
import { expectedValue, expectedValues, type InputSpec } from './input-spec.ts'
import { selectable, type SelectableHosts, selectHosts } from './select-hosts.ts'
import { countOf } from '../util/text.ts'

export type CheckedInputs =
  | { readonly ok: true; readonly value: Readonly<Record<string, Json>> }
  | { readonly ok: false; readonly problems: readonly InputProblem[] }

/**
 * Checks the inputs of a run and converts them to the values that expressions see. Durations become milliseconds and
 * sizes become bytes. Numbers, booleans and lists may be strings, as on a command line. Missing inputs get their
 * default, or null if they are optional. If an inventory is given, the names of clusters, members and hosts must
 * exist in it. A host selection is resolved to host names using `among`, or left unchanged if `among` is not given.
 * Reports all problems at once.
 */
export function checkInputs(
  specs: InputSpecs,
  raw: unknown,
  inventory?: KnownNames,
  among: SelectableHosts | undefined = inventory,
): CheckedInputs {
  if (!isRecord(raw)) {
    const message = `inputs must be a JSON object with ${listed(Object.keys(specs)) || 'no keys'}`
    return { ok: false, problems: [{ input: '', message }] }
  }
  const checked = Object.entries(specs).map(([name, spec]) =>
    withHosts(checkOne(name, spec, raw), spec, among),
  )
  const unknown = Object.keys(raw).filter((name) => !Object.hasOwn(specs, name))
  const value = Object.fromEntries(checked.flatMap((one) => ('value' in one ? [[one.name, one.value]] : [])))
  const problems = [
    ...checked.flatMap((one) => ('message' in one ? [{ input: one.name, message: one.message }] : [])),
    ...unknown.map((name) => unknownInput(name, Object.keys(specs))),
    ...(inventory === undefined ? [] : unknownNames(specs, value, inventory)),
  ]
  return problems.length === 0 ? { ok: true, value } : { ok: false, problems }
}

/** Formats problems for an error message, one per line. */
export function inputProblemsText(problems: readonly InputProblem[]): string {
  return problems.map(({ message }) => (message.endsWith('?') ? message : `${message}.`)).join('\n')
}

export type CheckedValue<Value = Json> =
  | { readonly ok: true; readonly value: Value }
  /** The message completes a sentence that starts with the input's name: "must be …, not …". */
  | { readonly ok: false; readonly message: string }

/** Checks one value against its declaration, but not against the inventory. */
export function checkValue(spec: InputSpec, raw: unknown): CheckedValue {
  const value = convert(spec, raw)
  if (value !== undefined) {
    const message = spec.type === 'hosts' ? termsProblem(spec, value) : boundsProblem(spec, value)
    return message === undefined ? { ok: true, value } : { ok: false, message }
  }
  // A secret that was typed by mistake must not appear in the message.
  const given = spec.type === 'secret' ? '' : `, not ${shown(raw)}`
  return { ok: false, message: `must be ${expectedValue(spec)}${given}` }
}

type Outcome = { readonly name: string } & ({ readonly value: Json } | { readonly message: string })

function checkOne(name: string, spec: InputSpec, raw: Readonly<Record<string, unknown>>): Outcome {
  const given = own(raw, name)
  if (given === undefined || given === null) {
    if (spec.default !== undefined) return { name, value: spec.default }
    if (!spec.required) return { name, value: null }
    const description = spec.description === '' ? '' : ` (${spec.description})`
    return { name, message: `${name} is missing: expected ${expectedValue(spec)}${description}` }
  }
  const checked = checkValue(spec, given)
  return checked.ok ? { name, value: checked.value } : { name, message: `${name} ${checked.message}` }
}

const maxHosts = 10_000
const maxTermLength = 300

function termsProblem({ min }: InputSpec, value: Json): string | undefined {
  const terms = listOf(value) ?? []
  if (terms.length === 0 && min !== 0) return `is empty, but must be ${expectedValues.hosts}`
  if (terms.length > maxHosts) return `must be at most ${maxHosts} hosts`
  const isLong = terms.some((term) => term.length > maxTermLength)
  return isLong ? `must have at most ${maxTermLength} characters per comma-separated item` : undefined
}

/** Resolves a selection to its hosts. `min` and `max` apply to the number of hosts. */
function withHosts(checked: Outcome, spec: InputSpec, among: SelectableHosts | undefined): Outcome {
  const terms = spec.type === 'hosts' && 'value' in checked ? listOf(checked.value) : undefined
  if (terms === undefined || among === undefined) return checked
  const { name } = checked
  const selected = selectHosts(terms, among)
  if (!selected.ok) return { name, message: `${name}: ${selected.message}` }
  const { min = 1, max = maxHosts } = spec
  const { length } = selected.names
  const selects = `${name}: ${shown(terms.join(','))} selects`
  if (length === 0 && min > 0) return { name, message: `${selects} no hosts; ${selectable(among)}` }
  const most = Math.min(max, maxHosts)
  if (length >= min && length <= most) return { name, value: selected.names }
  const limit =
    length < min ? `at least ${min} are required` : `at most ${most} ${most === 1 ? 'is' : 'are'} allowed`
  return { name, message: `${selects} ${countOf(length, 'host')}, but ${limit}` }
}

function unknownInput(name: string, known: readonly string[]): InputProblem {
  return { input: name, message: `${name} is not an input of this runbook; ${alternatives(name, known)}` }
}

const secretReference = /^(env:[A-Za-z_][A-Za-z0-9_]*|file:.+)$/

function convert(spec: InputSpec, raw: unknown): Json | undefined {
  switch (spec.type) {
    case 'integer':
      return integer(raw)
    case 'boolean':
      return typeof raw === 'boolean' ? raw : raw === 'true' ? true : raw === 'false' ? false : undefined
    case 'duration':
      return typeof raw === 'string' ? parseDuration(raw) : notNegative(raw)
    case 'bytes':
      return typeof raw === 'string' ? (parseBytes(raw) ?? notNegative(raw)) : notNegative(raw)
    case 'enum':
      return typeof raw === 'string' && spec.values?.includes(raw) === true ? raw : undefined
    case 'list':
      return listOf(raw)
    case 'hosts':
      return termsOf(raw)
    case 'map':
      return typeof raw === 'string' ? pairsIn(raw) : isTextMap(raw) ? raw : undefined
    case 'output':
      return isOutput(raw) ? raw : undefined
    case 'secret':
      return typeof raw === 'string' && secretReference.test(raw) ? raw : undefined
    case 'string':
      return typeof raw === 'string' ? raw : undefined
    case 'cluster':
    case 'member':
    case 'host':
    case 'snapshot':
      return typeof raw === 'string' && raw !== '' ? raw : undefined
  }
}

/** An `output` input can only come from a `call` step, and the compiler has already checked its type. */
const isOutput = (raw: unknown): raw is Json => isRecord(raw)

function integer(raw: unknown): number | undefined {
  const number = typeof raw === 'string' && /^-?\d{1,16}$/.test(raw) ? Number(raw) : raw
  return typeof number === 'number' && Number.isSafeInteger(number) ? number : undefined
}

function notNegative(raw: unknown): number | undefined {
  const number = integer(raw)
  return number === undefined || number < 0 ? undefined : number
}

/** Accepts a list of strings or a comma-separated string. */
function listOf(raw: unknown): readonly string[] | undefined {
  if (typeof raw === 'string') return raw === '' ? [] : raw.split(',').map((item) => item.trim())
  return Array.isArray(raw) && raw.every((item) => typeof item === 'string') ? raw : undefined
}

/** Splits a host selection into terms. Rejects empty terms, which may come from an unset variable. */
function termsOf(raw: unknown): readonly string[] | undefined {
  const terms = listOf(raw)?.flatMap((text) => text.split(',').map((term) => term.trim()))
  return terms?.includes('') === true ? undefined : terms
}

/** Parses `a=1,b=2`. */
function pairsIn(text: string): Json | undefined {
  const pairs = (listOf(text) ?? []).map((pair) => /^([^=]+)=(.*)$/s.exec(pair)?.slice(1))
  return pairs.every((pair) => pair !== undefined) ? Object.fromEntries(pairs) : undefined
}

const isTextMap = (raw: unknown): raw is Json =>
  isRecord(raw) && Object.values(raw).every((value) => typeof value === 'string')

function shown(raw: unknown): string {
  if (typeof raw === 'number' || typeof raw === 'boolean') return String(raw)
  if (typeof raw === 'string') return raw.length > 60 ? 'the given string' : `"${raw}"`
  return Array.isArray(raw) ? 'a list' : 'an object'
}

function boundsProblem(spec: InputSpec, value: Json): string | undefined {
  const { pattern, min, max, description } = spec
  if (pattern !== undefined && typeof value === 'string') {
    if (value.length > maxMatchedLength) return `must be at most ${maxMatchedLength} characters`
    if (!patternOf(pattern).isWhole(value))
      return description === ''
        ? `must match ${pattern}`
        : `cannot be ${value === '' ? 'empty' : shown(value)} (${description.trim()}). It must match ${pattern}`
  }
  const size = typeof value === 'string' || Array.isArray(value) ? value.length : value
  if (typeof size !== 'number') return undefined
  const unit = Array.isArray(value) ? 'item' : 'character'
  const amount = (bound: number) =>
    typeof value === 'number' ? amountText(spec.type, bound) : countOf(bound, unit)
  if (min !== undefined && size < min) return `must be at least ${amount(min)}`
  return max !== undefined && size > max ? `must be at most ${amount(max)}` : undefined
}

/** Limits how long pattern matching can take. */
const maxMatchedLength = 1000
