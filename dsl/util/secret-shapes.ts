import type { Json } from './json.ts'

/** A pattern of text that probably contains a secret. */
interface Shape {
  readonly pattern: RegExp
  /** The replacement string. It preserves the capture groups before and after the secret. */
  readonly put: string
}

export const marker = (name: string): string => `‹redacted ${name}›`

/** True if something in a value has been replaced with a marker. */
export const isRedacted = (value: unknown): boolean => /‹redacted [^›]*›/.test(JSON.stringify(value))

// All repetitions are bounded so that hostile input cannot make a pattern slow.

/** Excludes values that are not secrets: secret references, variables, whitespace and redaction markers. */
const literal = String.raw`(?!\\?["']?(?:env:|file:|[$%\x60‹<])|\\[nrt\\])`
const quoted = String.raw`"(?:[^"\\\n]|\\.)+"|'[^'\n]+'|\\"(?:(?!\\")[^\n])+\\"|[^\s"'\x60,;&|(){}\[\]\\]+`
const secretName = String.raw`(?:password|passwd|passphrase|secret[_-]?key|client[_-]?secret|api[_-]?key|access[_-]?token|private[_-]?key)`
/**
 * Excludes ssh2's "Cannot parse privateKey: …", which never includes the key. Source: ssh2, `Client.connect` in
 * lib/client.js.
 */
const notSsh2 = String.raw`(?!(?<=Cannot parse )privateKey: )`

export const privateKeyBegin = '-----BEGIN [A-Z0-9 ]{0,40}PRIVATE KEY-----'
export const privateKeyEnd = '-----END [A-Z0-9 ]{0,40}PRIVATE KEY-----'

const shapes: readonly Shape[] = [
  {
    pattern: new RegExp(String.raw`${privateKeyBegin}[\s\S]*?(?:${privateKeyEnd}|$)`, 'g'),
    put: marker('private key'),
  },
  // Base64-encoded PEM, as in Kubernetes Secrets. The prefix encodes "-----BEGIN ".
  { pattern: /LS0tLS1CRUdJTi[A-Za-z0-9+/=]{40,}/g, put: marker('private key or certificate') },
  { pattern: /AGE-SECRET-KEY-1[0-9A-Z]+/gi, put: marker('age identity') },
  {
    pattern:
      /(authorization\\?["']?\s{0,3}[:=]\s{0,3}\\?["']?)(?!‹|\s)(?:(?:basic|bearer|token|digest|negotiate)\s{1,3})?[^\s"',;\\]+/gi,
    put: `$1${marker('authorization')}`,
  },
  {
    pattern: /([a-z][a-z0-9+.-]{0,20}:\/\/[^\s/@:"'`<>]{0,256}:)(?!‹|\$)[^\s/@"'`<>]{1,512}(@)/gi,
    put: `$1${marker('password')}$2`,
  },
  {
    pattern: new RegExp(
      String.raw`${notSsh2}(${secretName}\\?["']?\s{0,3}[=:]\s{0,3})${literal}(?:${quoted})`,
      'gi',
    ),
    put: `$1${marker('password')}`,
  },
  {
    pattern: new RegExp(
      String.raw`((?<=^|[\s"'])--[a-z0-9-]{0,24}${secretName}\s{1,3})${literal}(?!-)(?:${quoted})`,
      'gi',
    ),
    put: `$1${marker('password')}`,
  },
  // HAProxy's `stats auth` setting.
  {
    pattern: /(\bstats\s{1,3}auth\s{1,3}[^\s:]{1,64}:)(?!‹|\$)\S+/g,
    put: `$1${marker('password')}`,
  },
  {
    pattern: /(--user(?:=|\s{1,3})["']?(?![$0-9])[^\s:"'$=]{1,256}:)(?!‹|\$|\d+(?!\S))[^\s"']+/g,
    put: `$1${marker('password')}`,
  },
]

/** Redacts text that looks like a secret, preserving the name that precedes it. */
export function redactShapes(text: string): string {
  if (!suspect.test(text)) return text
  return withoutKeyEnds(shapes.reduce((redacted, { pattern, put }) => redacted.replace(pattern, put), text))
}

/** Redacts a private key whose start was cut off, by removing the base64 lines before its END line. */
function withoutKeyEnds(text: string): string {
  const pieces = text.split(new RegExp(privateKeyEnd))
  const last = pieces.pop() ?? ''
  return [...pieces.map(withoutBase64Lines), last].join(marker('private key'))
}

function withoutBase64Lines(text: string): string {
  const lines = text.split(/(\n|\r|\\n|\\r)/)
  while (lines.length > 0 && /^(?:[A-Za-z0-9+/=]*|\\n|\\r)\s?$/.test(lines.at(-1) ?? '')) lines.pop()
  return lines.join('')
}

/** A fast pre-check: text that contains none of these words cannot match any shape. */
const suspect =
  /PRIVATE KEY|LS0tLS1CRUdJTi|AGE-SECRET|authorization|:\/\/|passw|passphrase|secret|api[_-]?key|token|private[_-]?key|--user|stats\s+auth/i

/** Redacts command-line arguments, including a secret passed as a separate argument after its flag. */
export function redactArgv(argv: readonly string[]): readonly string[] {
  return argv.map((word, at) => {
    const before = argv[at - 1] ?? ''
    if (/^--?[a-z-]*(?:password|passwd|passphrase|api-key|secret-key)$/i.test(before))
      return before === word || word.startsWith('-') ? word : marker('password')
    if (before === '--user' || (before === '-u' && argv[0]?.endsWith('curl') === true))
      return word.replace(/^([^:]*\D[^:]*:)(?!\d+$).+$/, `$1${marker('password')}`)
    return redactShapes(word)
  })
}

/** Returns true if the field name suggests a secret and the value is not just a reference to one. */
const isSecretField = (field: string, text: string): boolean =>
  /^(?:.*[a-z0-9_.-])?(?:password|passwd|passphrase|secretkey|apikey|clientsecret|privatekey)$/i.test(
    field,
  ) &&
  text !== '' &&
  !/^(?:env:|file:|‹)/.test(text)

/** Redacts the strings in a value with `text`, and the fields whose names suggest a secret. */
export function redactJson<Value extends Json | object>(
  value: Value,
  text: (given: string) => string,
  keys: boolean,
): Value {
  const walk = (part: unknown): unknown => {
    if (typeof part === 'string') return text(part)
    if (Array.isArray(part))
      return part.every((word) => typeof word === 'string') ? words(part) : part.map(walk)
    if (typeof part !== 'object' || part === null) return part
    return Object.fromEntries(
      Object.entries(part).map(([key, field]) => [
        keys ? text(key) : key,
        typeof field === 'string' && isSecretField(key, field) ? marker(key) : walk(field),
      ]),
    )
  }
  const words = (list: readonly string[]): readonly string[] => redactArgv(list.map((word) => text(word)))
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- only the content of strings changes
  return walk(value) as Value
}
