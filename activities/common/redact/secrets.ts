import type { Json } from '../../../dsl/program/program.ts'
import { encodedForms, leastLength } from './encodings.ts'
import { acrossEscapes, withoutColours } from './escapes.ts'
import { marker, redactArgv, redactJson, redactShapes } from '../../../dsl/util/secret-shapes.ts'

/** Secrets as pairs of name and value. */
export type NamedSecrets = readonly (readonly [name: string, value: string])[]

export interface SecretFilter {
  /** Redacts a string. Set `cut` if the string was truncated, to also redact partial secrets at either end. */
  text(given: string, cut?: boolean): string
  /** Redacts all strings in a value. Field names are redacted only with `keys`, because programs may depend on them. */
  json<Value extends Json | object>(value: Value, keys?: 'keys'): Value
}

/** Creates a redactor for known secrets and for text that looks like a secret. */
export function createSecrets() {
  const names = new Map<string, string>()
  let needles: readonly Needle[] = []
  /** Registers a secret to be replaced with `‹redacted NAME›`. Values under 6 characters need `including`. */
  const add = (name: string, value: string): void => {
    if (value.length < leastLength || names.has(value)) return
    names.set(value, name.includes(value) ? 'secret' : name)
    needles = [...names]
      .flatMap(([known, called]) => encodedForms(known).map((text) => ({ text, mark: marker(called) })))
      .toSorted((a, b) => b.text.length - a.text.length)
  }
  const exact = (text: string): string => replaced(text, needles)
  /** Redacts only known secrets. */
  const known = (text: string): string => acrossEscapes(text, exact, exact)
  const redactorOf = (redact: SecretFilter['text']): SecretFilter => {
    const text: SecretFilter['text'] = (given, cut) =>
      acrossEscapes(given, (form) => redact(form, cut), exact)
    return { text, json: (value, keys) => redactJson(value, text, keys === 'keys') }
  }
  const text = (given: string, cut = false): string => {
    const whole = redactShapes(exact(given))
    return cut ? withoutCutSecrets(whole, needles) : whole
  }
  return {
    add,
    /** Registers each line of a private key file or an age identity file. */
    addLines(name: string, content: string): void {
      for (const line of secretLines(content)) add(name, line)
    },
    ...redactorOf(text),
    known,
    /**
     * Returns a redactor for the output of a command or request that received these secrets. It also redacts the short
     * ones, which elsewhere would match too much other text.
     */
    including: (received: NamedSecrets = []): SecretFilter =>
      redactorOf((given, cut) => withoutShortSecrets(text(given, cut), received)),
    /** Like `including`, for text that is redacted line by line. It also redacts each line of a secret that has several. */
    byLine(received: NamedSecrets = []): SecretFilter {
      const lines = [...names]
        .filter(([value]) => /[\r\n]/.test(value))
        .flatMap(([value, name]) =>
          value.split(/[\r\n]+/).map((line) => ({ text: line.trim(), mark: marker(name) })),
        )
        .filter((line) => line.text.length >= leastInWord)
        .toSorted((a, b) => b.text.length - a.text.length)
      return redactorOf((given, cut) => withoutShortSecrets(replaced(text(given, cut), lines), received))
    },
    argv: (argv: readonly string[]) => redactArgv(argv.map(known)),
    /** Returns the names of the known secrets that occur in a string. */
    named: (given: string): readonly string[] =>
      [...names].flatMap(([value, name]) =>
        encodedForms(value).some((needle) => given.includes(needle)) ? [name] : [],
      ),
  }
}

/** The process-wide set of secrets, applied to all output. */
export const secrets = createSecrets()

/**
 * Returns the tail of a command's output for use in a message. Redacts before truncating, because a partial secret is
 * hard to detect.
 */
export const redactedEnd = (text: string, length: number): string =>
  withoutColours(secrets.text(text.trim(), true)).slice(-length)

interface Needle {
  readonly text: string
  readonly mark: string
}

/**
 * Returns the lines of the private keys in a PEM file, or all lines of any other file. Omits headers and short lines.
 */
function secretLines(content: string): readonly string[] {
  const keys = content.match(/-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----[\s\S]*?-----END/g)
  const lines = (keys?.join('\n') ?? content).split(/\r?\n/).map((line) => line.trim())
  return lines.filter((line) => line.length >= 16 && !/^(?:-----|#|Proc-Type:|DEK-Info:)/.test(line))
}

/** Replaces each secret with its redaction marker. Skips existing markers, whose words could match a secret. */
function replaced(text: string, needles: readonly Needle[]): string {
  let parts: readonly Part[] = [text]
  for (const needle of needles) {
    if (!text.includes(needle.text)) continue
    parts = parts.flatMap((part) => (typeof part === 'string' ? split(part, needle) : [part]))
  }
  return parts.map((part) => (typeof part === 'string' ? part : part.mark)).join('')
}

type Part = string | { readonly mark: string }

const split = (text: string, { text: needle, mark }: Needle): readonly Part[] =>
  text.split(needle).flatMap((piece, at) => (at === 0 ? [piece] : [{ mark }, piece]))

/** Shorter secrets are redacted only as whole words. Longer ones also inside a word, as in `mysql -pabcd`. */
const leastInWord = 4

function withoutShortSecrets(text: string, received: NamedSecrets): string {
  const short = received
    .filter(([, value]) => value.length < leastLength)
    .toSorted(([, a], [, b]) => b.length - a.length)
  if (short.length === 0) return text
  const patterns = short.map(([, value]) => {
    const literal = value.replace(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)
    return value.length < leastInWord ? `(?<![A-Za-z0-9])${literal}(?![A-Za-z0-9])` : literal
  })
  // Markers are matched first, so that they stay as they are.
  return text.replace(new RegExp([marker('[^›]*'), ...patterns].join('|'), 'g'), (found) => {
    const [name] = short.find(([, value]) => value === found) ?? []
    return name === undefined ? found : marker(name.includes(found) ? 'secret' : name)
  })
}

/** Shorter fragments of a secret reveal little and would match too much unrelated text. */
const leastPart = 8

/** Redacts a secret that was cut off at the start or end of a string. */
function withoutCutSecrets(text: string, needles: readonly Needle[]): string {
  let [from, to, before, after] = [0, text.length, '', '']
  for (const { text: needle, mark } of needles) {
    for (let length = needle.length - 1; length >= leastPart; length--) {
      if (length > from && text.startsWith(needle.slice(-length))) [from, before] = [length, mark]
      if (text.length - length < to && text.endsWith(needle.slice(0, length)))
        [to, after] = [text.length - length, mark]
    }
  }
  return from === 0 && to === text.length ? text : `${before}${text.slice(from, Math.max(from, to))}${after}`
}
