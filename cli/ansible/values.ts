import { redactShapes } from '../../dsl/util/secret-shapes.ts'
import { maxVarsLength } from '../../dsl/inventory/inventory-schema.ts'
import { isRecord, type Json } from '../../dsl/util/json.ts'
import { type AnsibleVariables, wholeDecimal } from './listing.ts'
import type { NoteCode } from './notes.ts'

/** Decides which of a host's values can be written to an inventory. */

export type CarriedValue =
  | { readonly value: Json; readonly hasDecimalText?: true }
  | { readonly code: NoteCode }

const secretWords =
  /passw|passphrase|secret|token|credential|(?:(?<!by|com)pass|pwd?|psk)\d*(?:_|$)|(?:^|_)(?:salt|cookie|webhook)(?:_|$)|^vault_|(?:^|_|api|access|private|auth|priv)keys?$|auth$|communit(?:y|ies)(?:_string|_r[ow])?$/

/** Names and values of a quantity, such as `token_ttl: 1h`. */
const measureWords =
  /_(?:ttl|length|len|size|age|timeout|interval|lifetime|expiry|seconds|minutes|hours|days|count|retries|attempts|rounds|port)$/
const isMeasure = (value: unknown): boolean =>
  typeof value === 'number' || (typeof value === 'string' && /^\d{1,10}(?:ms|[smhdw])?$/.test(value))

/** Neither the path of a file with a secret nor a quantity that describes one is a secret. */
function isSecretName(name: string, value: unknown): boolean {
  const words = name
    .replace(/([a-z\d])([A-Z])/g, '$1_$2')
    .replace(/\W/g, '_')
    .toLowerCase()
  if (measureWords.test(words) && isMeasure(value)) return false
  return secretWords.test(words) && !/_(?:file|path|dir)$/.test(words)
}

/** Also matches a password hash. Source: crypt(5). */
const isSecretText = (text: string): boolean =>
  /\$ANSIBLE_VAULT;|^\$(?:[156y]|2[aby]|argon2\w*)\$/.test(text) || redactShapes(text) !== text

/** Ends the conversion of one variable. Not an `Error`, because a stack trace for each is too slow. */
class NotCarried {
  readonly code: NoteCode
  constructor(code: NoteCode) {
    this.code = code
  }
}

const leaveOut = (code: NoteCode): never => {
  // oxlint-disable-next-line typescript/only-throw-error -- caught in `carriedValue`
  throw new NotCarried(code)
}

const maxDepth = 24

/**
 * Converts one variable, and fills in plain references such as `{{ port }}` from the host's other variables. A
 * reference to one of the `withheld` variables counts as a secret.
 */
export function carriedValue(
  name: string,
  all: AnsibleVariables,
  withheld: (name: string) => boolean,
): CarriedValue {
  let room = maxVarsLength
  let hasDecimalText = false

  const named = (key: string, value: unknown, depth: number): Json =>
    isSecretName(key, value) && typeof value !== 'boolean' && value !== null && value !== ''
      ? leaveOut('secret')
      : converted(value, depth + 1)

  const literal = (text: string): string => (isSecretText(text) ? leaveOut('secret') : text)

  function converted(value: unknown, depth: number): Json {
    room -= typeof value === 'string' ? value.length + 2 : 1
    if (room < 0 || depth > maxDepth) return leaveOut('too-large')
    if (typeof value === 'string') return rendered(literal(value), depth)
    if (typeof value === 'number')
      return Math.abs(value) <= Number.MAX_SAFE_INTEGER ? value : leaveOut('too-large')
    if (Array.isArray(value)) return value.map((item) => converted(item, depth + 1))
    if (!isRecord(value)) return typeof value === 'boolean' ? value : null
    // Source: ansible-core 2.19, lib/ansible/_internal/_json/_profiles/_legacy.py.
    if ('__ansible_vault' in value) return leaveOut('secret')
    const decimal = value[wholeDecimal]
    if (typeof decimal === 'string') {
      hasDecimalText = true
      return converted(decimal, depth)
    }
    const unsafe = value['__ansible_unsafe']
    if (typeof unsafe === 'string')
      return (room -= unsafe.length) < 0 ? leaveOut('too-large') : literal(unsafe)
    // Environment variables are often listed as { name: DB_PASSWORD, value: … }.
    if (typeof value['name'] === 'string' && 'value' in value && isSecretName(value['name'], value['value']))
      return leaveOut('secret')
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, named(key, item, depth)]))
  }

  function rendered(text: string, depth: number): Json {
    const parts = text.split(/\{\{\s*([A-Za-z_]\w*)\s*\}\}/)
    if (parts.some((part) => /\{[{%]|\{#.*#\}/s.test(part))) return leaveOut('template')
    if (parts.length === 1) return text
    const values = parts.map((part, at) => (at % 2 === 0 ? part : referenced(part, depth)))
    if (parts.length === 3 && parts[0] === '' && parts[2] === '') return values[1] ?? null
    // Python prints other types differently.
    const words = values.map((one) =>
      typeof one === 'string' || (typeof one === 'number' && Number.isInteger(one))
        ? one
        : leaveOut('template'),
    )
    return literal(words.join(''))
  }

  function referenced(other: string, depth: number): Json {
    if (!Object.hasOwn(all, other)) return leaveOut('template')
    return withheld(other) ? leaveOut('secret') : named(other, all[other], depth)
  }

  try {
    const value = named(name, all[name], 0)
    return hasDecimalText ? { value, hasDecimalText } : { value }
  } catch (error) {
    if (error instanceof NotCarried) return { code: error.code }
    throw error
  }
}
