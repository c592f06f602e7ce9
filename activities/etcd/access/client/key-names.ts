import { isUtf8 } from 'node:buffer'

const mostNamed = 20

/** Formats the first few keys for display. */
export function keyNames(keys: readonly { readonly key: Buffer }[], count = keys.length): string[] {
  const names = keys.slice(0, mostNamed).map(({ key }) => keyText(key))
  return count > mostNamed ? [...names, `${count - mostNamed} more`] : names
}

/** Counts keys, and keeps the first few. */
export class KeyTally {
  count = 0
  readonly #first: { readonly key: Buffer }[] = []

  add(key: Buffer): void {
    if (this.count++ < mostNamed) this.#first.push({ key: Buffer.from(key) })
  }

  shown(): { count: number; names: string[] } {
    return { count: this.count, names: keyNames(this.#first, this.count) }
  }
}

/** Formats a key. Escapes binary keys and shows both ends of long ones, so that different keys look different. */
export function keyText(key: Buffer): string {
  const textOf = (part: Buffer) =>
    isUtf8(key)
      ? JSON.stringify(part.toString())
      : `"${part.toString('latin1').replace(/[^ !#-[\]-~]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)}"`
  return key.length <= 200 ? textOf(key) : `${textOf(key.subarray(0, 120))} … ${textOf(key.subarray(-80))}`
}
