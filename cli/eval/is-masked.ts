import { isJsonList, isJsonMap, type Json, own } from '../../dsl/util/json.ts'
import { marker } from '../../dsl/util/secret-shapes.ts'

/** True if `shown` is `real`, except for text that redaction markers stand for. */
export function isMasked(shown: Json, real: Json | undefined): boolean {
  if (real === undefined) return false
  if (typeof shown === 'string') return typeof real === 'string' && isMaskedText(shown, real)
  if (isJsonList(shown))
    return (
      isJsonList(real) && shown.length === real.length && shown.every((one, at) => isMasked(one, real[at]))
    )
  if (!isJsonMap(shown)) return shown === real
  return (
    isJsonMap(real) &&
    Object.keys(shown).length === Object.keys(real).length &&
    Object.entries(shown).every(([name, one]) => isMasked(one, own(real, name)))
  )
}

function isMaskedText(shown: string, real: string): boolean {
  const [first = '', ...rest] = shown.split(new RegExp(marker('[^›]*')))
  const last = rest.pop()
  if (last === undefined) return shown === real
  let at = first.length
  for (const piece of rest) {
    const found = real.indexOf(piece, at)
    if (found < 0) return false
    at = found + piece.length
  }
  return real.startsWith(first) && real.slice(at).endsWith(last)
}
