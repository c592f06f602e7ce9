import proto from '@temporalio/proto'
import type { Json } from '../../dsl/program/program.ts'

type History = proto.temporal.api.history.v1.IHistory

/**
 * Formats a history like `temporal workflow show --output json`, so that Temporal's own tools can read it years later.
 * The format follows the proto3 JSON mapping. The SDK's `historyToJSON` (1.24) does the same, but throws "type must be
 * a Type" when npm installs several copies of protobufjs.
 */
export function historyJson(history: History): Json {
  const { History } = proto.temporal.api.history.v1
  const plain: unknown = History.toObject(History.fromObject(history), {
    enums: String,
    longs: String,
    bytes: String,
  })
  return mapped('', plain)
}

const moments = /time$/i
const durations = /(timeout|interval|backoff|delay|ttl)$/i

function mapped(key: string, part: unknown): Json {
  if (Array.isArray(part)) return part.map((one) => mapped('', one))
  if (typeof part === 'object' && part !== null) {
    const map: Readonly<Record<string, unknown>> = { ...part }
    if (moments.test(key) && isPair(map)) return moment(map)
    if (durations.test(key) && isPair(map)) return duration(map)
    return Object.fromEntries(Object.entries(map).map(([name, value]) => [name, mapped(name, value)]))
  }
  if (typeof part === 'string' || typeof part === 'boolean') return part
  return typeof part === 'number' && Number.isFinite(part) ? part : String(part)
}

/** Checks whether an object has the shape of a protobuf Timestamp or Duration. Zero fields are omitted. */
const isPair = (map: Readonly<Record<string, unknown>>): boolean =>
  Object.keys(map).every((name) => name === 'seconds' || name === 'nanos')

function moment({ seconds = 0, nanos = 0 }: Readonly<Record<string, unknown>>): string {
  const whole = new Date(Number(seconds) * 1000).toISOString().slice(0, 19)
  return `${whole}${fraction(Number(nanos))}Z`
}

function duration({ seconds = 0, nanos = 0 }: Readonly<Record<string, unknown>>): string {
  return `${Number(seconds)}${fraction(Number(nanos))}s`
}

/** Formats fractional seconds with 0, 3, 6 or 9 digits, using as few as possible. */
function fraction(nanos: number): string {
  if (nanos === 0) return ''
  const digits = String(nanos)
    .padStart(9, '0')
    .replace(/(000){1,2}$/, '')
  return `.${digits}`
}
