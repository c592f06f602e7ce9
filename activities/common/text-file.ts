import { isUtf8 } from 'node:buffer'
import { closeSync, openSync, readSync } from 'node:fs'

interface Encoding {
  readonly name: 'utf8' | 'utf16le' | 'utf16be'
  /** True if the file starts with a byte-order mark. */
  readonly mark: boolean
}

/**
 * Reads a text file in UTF-8, or in UTF-16 as saved by Notepad and PowerShell, and strips the byte-order mark.
 * An invalid byte becomes the lone surrogate U+DC00 + byte, so that a parser can report its position. Reads at most
 * `mostBytes`. The default is large enough for the YAML parser to detect that a file exceeds its size limit.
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

export function decoded(bytes: Buffer): string {
  const { name, mark } = encodingOf(bytes)
  const text = name === 'utf8' ? fromUtf8(bytes) : fromUtf16(bytes, name)
  const unmarked = mark ? text.slice(1) : text
  return unmarked.includes('\n') ? unmarked : unmarked.replaceAll('\r', '\n')
}

/** Encodes text with the same encoding as the file that it replaces. */
export function encodedLike(former: Buffer, text: string): Buffer {
  const { name, mark } = encodingOf(former)
  const marked = mark ? `\uFEFF${text}` : text
  if (name === 'utf8') return toUtf8(marked)
  const bytes = Buffer.from(marked, 'utf16le')
  return name === 'utf16be' ? bytes.swap16() : bytes
}

/**
 * Detects the encoding. Without a byte-order mark, a zero byte indicates UTF-16, because YAML and JSON start with an
 * ASCII character.
 */
function encodingOf([first = -1, second = -1, third]: Buffer): Encoding {
  if (first === 0xff && second === 0xfe) return { name: 'utf16le', mark: true }
  if (first === 0xfe && second === 0xff) return { name: 'utf16be', mark: true }
  if (first === 0xef && second === 0xbb && third === 0xbf) return { name: 'utf8', mark: true }
  if (first > 0 && second === 0) return { name: 'utf16le', mark: false }
  return { name: first === 0 && second > 0 ? 'utf16be' : 'utf8', mark: false }
}

function fromUtf16(bytes: Buffer, name: Encoding['name']): string {
  const whole = Buffer.from(bytes.subarray(0, bytes.length - (bytes.length % 2)))
  return (name === 'utf16be' ? whole.swap16() : whole).toString('utf16le')
}

/** Matches multi-byte UTF-8 sequences, or else single non-ASCII bytes, in a string with one character per byte. */
const aboveAscii = /[\xC2-\xDF][\x80-\xBF]|[\xE0-\xEF][\x80-\xBF]{2}|[\xF0-\xF4][\x80-\xBF]{3}|[\x80-\xFF]/g

function fromUtf8(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString()
  return bytes.toString('latin1').replace(aboveAscii, (found) => {
    const sequence = Buffer.from(found, 'latin1')
    return isUtf8(sequence)
      ? sequence.toString()
      : String.fromCharCode(...Array.from(sequence, (byte) => 0xdc00 + byte))
  })
}

function toUtf8(text: string): Buffer {
  const parts = text.split(/([\uDC80-\uDCFF])/u)
  return Buffer.concat(
    parts.map((part, index) =>
      index % 2 === 1 ? Buffer.of(part.charCodeAt(0) - 0xdc00) : Buffer.from(part),
    ),
  )
}
