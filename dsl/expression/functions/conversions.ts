import { bytesText } from '../../util/duration.ts'
import type { Json } from '../../util/json.ts'
import { countOf } from '../../util/text.ts'
import { allDoubles, doubleTree, fromCel, toCel, type DoubleTree } from './cel-values.ts'
import { limits, spend, spendOn } from './work.ts'
import { free, type FunctionSpec } from './function-spec.ts'
import { reservedText } from './texts.ts'

export const conversions: readonly FunctionSpec[] = [
  {
    signatures: ['int(dyn): int', 'uint(dyn): uint', 'double(dyn): double', 'bool(dyn): bool'],
    does: 'Converts a string or a number. `int` truncates a double.',
    examples: [
      ['int("42")', 42],
      ['double(3) / 2.0', 1.5],
      ['bool("true")', true],
      ['uint(1) == 1u', true],
    ],
  },
  {
    signatures: ['string(dyn): string'],
    does: 'Converts a number, a bool or bytes to a string.',
    examples: [['string(3) + "s"', '3s']],
  },
  {
    signatures: ['round(double): int'],
    does: 'Rounds to the nearest integer. Halves are rounded away from zero.',
    examples: [['round(2.5)', 3]],
    run: (number: number) => whole(Math.sign(number) * Math.round(Math.abs(number))),
  },
  {
    signatures: ['ceil(double): int'],
    does: 'Rounds up.',
    examples: [['ceil(double(10) * 0.25)', 3]],
    run: (number: number) => whole(Math.ceil(number)),
  },
  {
    signatures: ['floor(double): int'],
    does: 'Rounds down.',
    examples: [['floor(2.9)', 2]],
    run: (number: number) => whole(Math.floor(number)),
  },
  {
    signatures: ['asBytes(int): string'],
    does: 'Formats a number of bytes as a human-readable size.',
    examples: [['asBytes(1536)', '1.5 KiB']],
    run: (bytes: bigint) => bytesText(Number(bytes)),
    cost: () => spend(40),
  },
  {
    signatures: ['countOf(int, string): string'],
    does: 'Formats a number with a noun, which gets an "s" unless the number is 1.',
    examples: [['countOf(2, "key")', '2 keys']],
    run: (count: bigint, noun: string) => countOf(Number(count), noun),
    cost: (values) => spendOn(values, 10),
  },
  {
    signatures: ['toJson(dyn): string'],
    does: 'Serializes the value as single-line JSON.',
    examples: [['toJson({"name": "a", "ports": [80]})', '{"name":"a","ports":[80]}']],
    run: (value: unknown) => reservedText(JSON.stringify(fromCel(value))),
    cost: (values) => spendOn(values, 10),
  },
  {
    signatures: ['fromJson(string): dyn'],
    does: 'Parses a JSON string. The fields of the result are not type-checked before the run, unlike fields declared in `returns`.',
    examples: [[`fromJson('{"replicas": 3}').replicas + 1`, 4]],
    run: (text: string) => parsed(text, doubleTree([])),
    cost: free,
  },
  {
    signatures: [
      'bytes(string): bytes',
      'bytes.string(): string',
      'bytes.hex(): string',
      'bytes.at(int): int',
    ],
    does: '`bytes` encodes a string as UTF-8. The other functions decode bytes to a string, format bytes as hexadecimal, or return a single byte.',
    examples: [
      ['bytes("ok").hex()', '6f6b'],
      ['bytes("ok").string()', 'ok'],
      ['bytes("ok").at(0)', 111],
    ],
  },
  {
    signatures: ['bytes.base64(): string'],
    does: 'Encodes bytes as Base64.',
    examples: [['bytes("hello").base64()', 'aGVsbG8=']],
    // The cel-js implementations of this function and the next need globals that Temporal's sandbox lacks.
    instead: ([bytes]) => reservedText(base64(bytesOf(bytes))),
  },
  {
    signatures: ['bytes.json(): map'],
    does: 'Like `fromJson`, but all numbers are doubles.',
    examples: [[`bytes('{"a": 1}').json().a / 2.0`, 0.5]],
    instead: ([bytes]) => parsed(utf8(bytesOf(bytes)), allDoubles),
  },
  {
    signatures: ['dyn(dyn): dyn', 'type(dyn): type'],
    does: '`dyn` hides the type of a value from the static type check. `type` returns the type at run time.',
    examples: [['type(dyn(1)) == int', true]],
    cost: free,
  },
]

function whole(number: number): bigint {
  if (!Number.isSafeInteger(number)) throw new Error(`${number} is too large for an int`)
  return BigInt(number)
}

function parsed(text: string, doubles: DoubleTree): unknown {
  spend(text.length)
  const budget = { values: limits.parts }
  const value = toCel(jsonOf(text), doubles, budget)
  spend(10 * (limits.parts - budget.values))
  return value
}

/** Parses JSON. The error from `JSON.parse` is dropped, because it varies by Node version and might quote a secret. */
function jsonOf(text: string): Json {
  try {
    return JSON.parse(text)
  } catch {
    throw new Error('the string is not valid JSON')
  }
}

function bytesOf(value: unknown): Uint8Array {
  if (!ArrayBuffer.isView(value)) throw new Error('this function requires bytes')
  spend(10 * value.byteLength)
  return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
}

const utf8 = (bytes: Uint8Array): string =>
  decodeURIComponent(Array.from(bytes, (byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''))

/** Source: RFC 4648, section 4. */
function base64(bytes: Uint8Array): string {
  const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'
  let text = ''
  for (let at = 0; at < bytes.length; at += 3) {
    const [a = 0, b = 0, c = 0] = bytes.subarray(at, at + 3)
    const group = [18, 12, 6, 0].map((shift) => letters[(((a << 16) | (b << 8) | c) >> shift) & 63]).join('')
    text += group.slice(0, bytes.length - at + 1).padEnd(4, '=')
  }
  return text
}
