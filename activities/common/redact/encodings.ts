/**
 * Returns the forms in which a secret can appear, longest first: plain, base64, percent-encoded, JSON-escaped,
 * shell-quoted and hex. The forms also match when the secret was encoded as part of a longer string.
 */
export function encodedForms(value: string): readonly string[] {
  const bytes = Buffer.from(value)
  const percent = percentEncoded(value)
  const all = [
    value,
    JSON.stringify(value).slice(1, -1),
    JSON.stringify(JSON.stringify(value).slice(1, -1)).slice(1, -1),
    value.replaceAll("'", String.raw`'\''`),
    encodeURIComponent(safe(value)),
    percent,
    percent.replace(/%[0-9A-F]{2}/g, (code) => code.toLowerCase()),
    percent.replaceAll('%20', '+'),
    encodeURI(safe(value)),
    bytes.toString('hex'),
    bytes.toString('hex').toUpperCase(),
    ...[0, 1, 2].flatMap((before) => base64Cores(bytes, before)),
  ]
  return [...new Set(all)].filter((one) => one.length >= leastLength).toSorted((a, b) => b.length - a.length)
}

/** Shorter secrets are ignored because they would match too much unrelated text. */
export const leastLength = 6

/** Replaces lone surrogates, which cannot be percent-encoded. */
const safe = (value: string): string => Buffer.from(value).toString()

/** Percent-encodes according to RFC 3986, including the characters that `encodeURIComponent` skips. */
const percentEncoded = (value: string): string =>
  encodeURIComponent(safe(value)).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  )

/**
 * Returns the base64 encoding of `bytes` at an offset of `before` bytes. Omits the characters at each end that also
 * depend on neighbouring bytes.
 */
function base64Cores(bytes: Buffer, before: number): readonly string[] {
  const text = Buffer.concat([Buffer.alloc(before), bytes])
    .toString('base64')
    .replace(/=+$/, '')
  const whole = Math.floor(((before + bytes.length) * 8) / 6)
  const core = text.slice(Math.ceil((before * 8) / 6), whole)
  return [core, core.replaceAll('+', '-').replaceAll('/', '_')]
}
