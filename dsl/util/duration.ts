const durationUnits = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 } as const
const byteUnits: Readonly<Record<string, number>> = {
  B: 1,
  KB: 1e3,
  MB: 1e6,
  GB: 1e9,
  TB: 1e12,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  TiB: 2 ** 40,
}

const durationShape =
  /^(?:(\d{1,6})w)?(?:(\d{1,9})d)?(?:(\d{1,9})h)?(?:(\d{1,9})m(?!s))?(?:(\d{1,9}(?:\.\d{1,3})?)s)?(?:(\d{1,12})ms)?$/
const bytesShape = /^(\d{1,16}(?:\.\d{1,6})?) ?([A-Za-z]{1,3})$/

/** Parses `1m30s`, `500ms`, `1.5s`, `2h` or `1w` to whole milliseconds. Undefined for an invalid duration. */
export function parseDuration(text: string): number | undefined {
  const parts = text === '' ? null : durationShape.exec(text)
  if (parts === null) return undefined
  const units = [7 * durationUnits.d, ...Object.values(durationUnits)]
  const ms = units.reduce((sum, unit, index) => sum + Number(parts[index + 1] ?? 0) * unit, 0)
  const whole = Math.round(ms)
  return Number.isSafeInteger(whole) ? whole : undefined
}

export const durationRule = 'A duration requires a unit, as in 500ms, 10s, 1m30s or 2h.'

/** Suggests a correction for an invalid duration, as a sentence: `5m` for `5 min`, or three possible units for `30`. */
export function durationHint(text: string): string {
  const given = text.trim()
  if (/^\d{1,9}$/.test(given)) return `Use ${given}s, ${given}m or ${given}ms.`
  const parts = [...given.matchAll(/(\d{1,9}(?:[.,]\d{1,3})?)\s*([a-z]+)\s*/gi)]
  const amounts = parts.map(([, count = '', word = '']) => Number(count.replace(',', '.')) * unitNamed(word))
  const ms = Math.round(amounts.reduce((sum, amount) => sum + amount, 0))
  const whole = parts.map(([part]) => part).join('') === given
  return whole && Number.isSafeInteger(ms) && ms > 0 ? `Use ${durationText(ms)}.` : durationRule
}

const unitNames =
  /^(?:(ms|msecs?|milliseconds?)|(s|secs?|seconds?)|(m|mins?|minutes?)|(h|hrs?|hours?)|(d|days?))$/i

function unitNamed(word: string): number {
  const names = unitNames.exec(word)?.slice(1) ?? []
  return Object.values(durationUnits).toReversed()[names.findIndex((name) => name !== undefined)] ?? NaN
}

/** Formats a duration in the shortest form that `parseDuration` parses back to the same whole milliseconds. */
export function durationText(ms: number): string {
  let left = Math.round(Math.abs(ms))
  let text = ''
  for (const [unit, size] of Object.entries(durationUnits)) {
    const count = Math.floor(left / size)
    left -= count * size
    if (count > 0) text += `${count}${unit}`
  }
  return text === '' ? '0s' : `${ms < 0 ? '-' : ''}${text}`
}

/** Formats an elapsed time for display: `0.8 s`, `2 min 05 s`, `3 h 12 min`. */
export function elapsed(ms: number): string {
  const clamped = Math.max(0, ms)
  if (clamped < 59_950) return `${(clamped / 1000).toFixed(1)} s`
  const wholeSeconds = Math.round(clamped / 1000)
  const minutes = Math.floor(wholeSeconds / 60)
  if (minutes < 60) return `${minutes} min ${String(wholeSeconds % 60).padStart(2, '0')} s`
  return `${Math.floor(minutes / 60)} h ${String(minutes % 60).padStart(2, '0')} min`
}

/** Formats a Unix time in milliseconds as `2026-03-01 14:05Z`. */
export const momentText = (ms: number): string =>
  `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')}Z`

/** Parses `64MiB`, `10GB` or `512B` to whole bytes. Undefined for an invalid size. */
export function parseBytes(text: string): number | undefined {
  const parts = bytesShape.exec(text)
  const unit = byteUnits[parts?.[2] ?? '']
  if (parts === null || unit === undefined) return undefined
  const bytes = Math.round(Number(parts[1]) * unit)
  return Number.isSafeInteger(bytes) ? bytes : undefined
}

/** Formats a numeric input value according to the input's type: `10s`, `64 MiB`, `3`. */
export function amountText(type: string, value: number): string {
  if (type === 'duration') return durationText(value)
  return type === 'bytes' ? bytesText(value) : String(value)
}

/** Formats a size for display, rounded to one decimal place: `1.2 GiB`. */
export function bytesText(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']
  let value = Math.abs(bytes)
  let unit = 0
  while (value >= 1023.5 && unit < units.length - 1) {
    value /= 1024
    unit++
  }
  const digits = unit === 0 || value >= 99.95 ? Math.round(value) : Math.round(value * 10) / 10
  return `${bytes < 0 ? '-' : ''}${digits} ${units[unit]}`
}

/** Formats a ratio as a percentage, such as `12 %`. */
export const percent = (part: number, whole: number): string =>
  whole === 0 ? '0 %' : `${Math.round((100 * part) / whole)} %`

export const iso = (ms: number): string => new Date(ms).toISOString()

/** Formats a number as `1,234`, regardless of locale. */
export const grouped = (count: number): string => String(count).replace(/\B(?=(\d{3})+$)/g, ',')
