import { closeSync, openSync, readSync } from 'node:fs'

/**
 * Reads at most `mostBytes` of a text file. The default is large enough for the YAML parser to detect that a file
 * exceeds its size limit.
 */
export function readTextSync(path: string, mostBytes = 2 ** 20): string {
  const file = openSync(path, 'r')
  const chunks: Buffer[] = []
  try {
    for (let left = mostBytes; left > 0;) {
      const chunk = Buffer.allocUnsafe(Math.min(left, 2 ** 16))
      const size = readSync(file, chunk)
      if (size === 0) break
      chunks.push(chunk.subarray(0, size))
      left -= size
    }
  } finally {
    closeSync(file)
  }
  return decoded(Buffer.concat(chunks))
}

export const readText = async (path: string): Promise<string> => readTextSync(path)

/** The byte-order marks. Source: https://encoding.spec.whatwg.org/#bom-sniff. */
const marks = { 'utf-8': 'efbbbf', 'utf-16le': 'fffe', 'utf-16be': 'feff' }

const markedEncoding = (bytes: Buffer): string | undefined =>
  Object.entries(marks).find(([, mark]) => bytes.toString('hex', 0, 3).startsWith(mark))?.[0]

/** Decodes UTF-8, or UTF-16 with a byte-order mark as saved by Notepad and PowerShell. Invalid bytes become U+FFFD. */
export function decoded(bytes: Buffer): string {
  const text = new TextDecoder(markedEncoding(bytes)).decode(bytes)
  return text.includes('\n') ? text : text.replaceAll('\r', '\n')
}

/** Encodes text with the same encoding as the file that it replaces. Check `whyNotRewritable` first. */
export function encodedLike(former: Buffer, text: string): Buffer {
  const encoding = markedEncoding(former)
  if (encoding === undefined) return Buffer.from(text)
  const bytes = Buffer.from(`\uFEFF${text}`, encoding === 'utf-8' ? 'utf8' : 'utf16le')
  return encoding === 'utf-16be' ? bytes.swap16() : bytes
}

/** Returns a message if a file's decoded text has lost bytes, so that writing it back would damage the file. */
export function whyNotRewritable(file: string, text: string): string | undefined {
  const line = text.split('\n').findIndex((one) => one.includes('\uFFFD')) + 1
  if (line === 0) return undefined
  return `Cannot edit ${file}: line ${line} has a character that is not valid UTF-8. Retype it, and save the file as UTF-8. See "Save files as UTF-8" in CHANGELOG.md.`
}

/** Throws if decoding has garbled a secret or a setting. No parser would notice that. */
export function requireIntact(value: string): string {
  if (value.includes('\0'))
    throw new Error(`it is binary, or UTF-16 without a byte-order mark. ${saveAsUtf8}`)
  if (value.includes('\uFFFD'))
    throw new Error(`a value has a character that is not valid UTF-8. ${saveAsUtf8}`)
  return value
}

const saveAsUtf8 = 'Save it as UTF-8. See "Save files as UTF-8" in CHANGELOG.md'
