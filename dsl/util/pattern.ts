import { RE2JS } from 're2js'
import { errorOf } from './attempt.ts'
import { messageOf } from './text.ts'

/** A regular expression in JavaScript syntax, matched by RE2 in linear time. */
export interface Pattern {
  /** The size of the compiled RE2 program, which bounds the work per input character. */
  readonly size: number
  occursIn(text: string): boolean
  isWhole(text: string): boolean
  /** Returns the first group of the first match, or the whole match if the pattern has no groups. */
  extract(text: string): string | undefined
}

const maxLength = 200
const maxSize = 5000

/** Explains why a pattern is not allowed. */
export const patternProblem = (source: string): string | undefined => errorOf(() => patternOf(source))

/** The cache is small because each compiled pattern retains the states that it has visited. */
const maxCached = 32
const cache = new Map<string, Pattern>()

/** Compiles a pattern. Throws if it is not allowed. */
export function patternOf(source: string): Pattern {
  const pattern = cache.get(source) ?? compiled(source)
  cache.delete(source)
  if (cache.size >= maxCached) cache.delete(cache.keys().next().value ?? '')
  cache.set(source, pattern)
  return pattern
}

function compiled(source: string): Pattern {
  if (source.length > maxLength) throw new Error(`A pattern can be at most ${maxLength} characters long.`)
  const re2 = re2Of(translated(source))
  return {
    size: re2.programSize(),
    occursIn: (text) => re2.test(apart(text)),
    isWhole: (text) => re2.testExact(apart(text)),
    extract(text) {
      const matcher = re2.matcher(apart(text))
      return matcher.find() ? together(matcher.group(Math.min(1, re2.groupCount())) ?? '') : undefined
    },
  }
}

function re2Of(translation: string): RE2JS {
  const tooLarge = 'This pattern has too much repetition. Use * or + instead of large counts in { }.'
  try {
    const re2 = RE2JS.compile(translation)
    if (re2.programSize() <= maxSize) return re2
  } catch (cause) {
    throw new Error(tooLarge, { cause })
  }
  throw new Error(tooLarge)
}

/** Source: ECMAScript, annex B.1.2, the grammar of patterns without the flag `u`. */
const tokens =
  /\[(?:\\.|[^\]\\])*\]|\\(?:x[\dA-Fa-f]{2}|u[\dA-Fa-f]{4}|c[A-Za-z]|0[0-7]{0,2}|[^c])|\{\d+(?:,\d*)?\}|\(\?:?|./gs

/** Rewrites `.`, `\s`, `[^]` and escapes as explicit ranges, because RE2 interprets many of them differently. */
function translated(source: string): string {
  const flags = source.startsWith('(?i)') ? 'i' : ''
  const pattern = flags === '' ? source : source.slice('(?i)'.length)
  try {
    RegExp(pattern)
  } catch (cause) {
    throw new Error(`Could not parse the pattern: ${messageOf(cause)}.`, { cause })
  }
  return pattern.replace(tokens, (token) => {
    if (/^\\[1-9k]$/.test(token)) throw new Error('A pattern cannot contain backreferences.')
    if (token === '(?') throw new Error('A pattern cannot contain lookarounds or named groups.')
    if (/^(?:[$()*+?^|]|\(\?:|\\[bB])$/.test(token)) return token
    if (/^\{\d/.test(token)) return token.replace(/\b0+(?=\d)/g, '')
    if (flags === '' && /^[\w /:=-]$/.test(token)) return token
    return classOf(token === '\\' ? '\\\\' : token, flags)
  })
}

let everyUnit: string | undefined

/** Builds the RE2 character class for one atom by testing it against all 65,536 code units in JavaScript. */
function classOf(atom: string, flags: string): string {
  everyUnit ??= Array.from({ length: 0x1_00_00 }, (_, unit) => String.fromCharCode(unit)).join('')
  const runs = [...everyUnit.matchAll(new RegExp(`(?:${atom})+`, `g${flags}`))]
  const ranges = runs.map(({ index, 0: run }) => rangesText(index, index + run.length - 1)).join('')
  return ranges === '' ? String.raw`[^\x{0}-\x{10FFFF}]` : `[${ranges}]`
}

/**
 * JavaScript matches the halves of a surrogate pair separately, but RE2 does not. So each half is mapped to a code
 * point.
 */
const shift = 0xf_00_00
const [firstHalf, lastHalf] = [0xd8_00, 0xdf_ff]

const apart = (text: string): string =>
  text.replace(/[\uD800-\uDFFF]/g, (half) => String.fromCodePoint(half.charCodeAt(0) + shift))

const together = (text: string): string =>
  text.replace(/[\u{10000}-\u{10FFFF}]/gu, (half) => String.fromCharCode((half.codePointAt(0) ?? 0) - shift))

function rangesText(from: number, to: number): string {
  const halves = rangeText(Math.max(from, firstHalf) + shift, Math.min(to, lastHalf) + shift)
  return `${rangeText(from, to)}${halves}`
}

const rangeText = (from: number, to: number): string =>
  from > to ? '' : `\\x{${from.toString(16)}}-\\x{${to.toString(16)}}`
