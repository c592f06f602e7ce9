import { isJsonMap, type Json, own, type Values } from '../util/json.ts'
import type { PartPath } from './parts-read.ts'

/** Collects paths into a value, then prunes everything that is not on a path. Lists are kept whole. */
export class WantedParts {
  #whole = false
  readonly #named = new Map<string, WantedParts>()
  #any: WantedParts | undefined

  /** Adds a path to keep. If `whole` is false, a map at the end of the path is kept without its entries. */
  add(path: PartPath, whole: boolean): void {
    if (path.length === 0) {
      this.#whole ||= whole
      return
    }
    const [names, ...rest] = path
    if (names === undefined) (this.#any ??= new WantedParts()).add(rest, whole)
    for (const name of names ?? []) {
      const inner = this.#named.get(name) ?? new WantedParts()
      this.#named.set(name, inner)
      inner.add(rest, whole)
    }
  }

  of(map: Values): Values {
    return WantedParts.#picked(map, [this])
  }

  static #picked(map: Values, all: readonly WantedParts[]): Values {
    if (all.some((wanted) => wanted.#whole)) return map
    const any = all.flatMap((wanted) => wanted.#any ?? [])
    const names = any.length > 0 ? Object.keys(map) : all.flatMap((wanted) => [...wanted.#named.keys()])
    return Object.fromEntries(
      names.flatMap((name): readonly (readonly [string, Json])[] => {
        const value = own(map, name)
        if (value === undefined) return []
        const inner = [...any, ...all.flatMap((wanted) => wanted.#named.get(name) ?? [])]
        return [[name, isJsonMap(value) ? WantedParts.#picked(value, inner) : value]]
      }),
    )
  }
}
