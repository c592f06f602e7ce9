export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json }

/** JSON values by name, such as inputs, outputs or the variables available to an expression. */
export type Values = Readonly<Record<string, Json>>

/** A type whose fields and lists are read-only at every depth. */
export type DeepReadonly<Value> = { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> }

/** True if a value is an object, but not null or an array. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Returns the value if it is an object, otherwise an empty object. */
export const recordOf = (value: unknown): Readonly<Record<string, unknown>> => (isRecord(value) ? value : {})

/** Returns an object's own property, ignoring inherited ones such as `toString`. */
export const own = <Value>(map: Readonly<Record<string, Value>>, key: string): Value | undefined =>
  Object.hasOwn(map, key) ? map[key] : undefined

/** `Array.isArray` does not narrow readonly arrays. */
export function isJsonList(value: Json | undefined): value is readonly Json[] {
  return Array.isArray(value)
}

export const isJsonMap = (value: Json | undefined): value is Values =>
  typeof value === 'object' && value !== null && !isJsonList(value)

/** Returns the value if it is a map, otherwise an empty map. */
export const mapIn = (value: Json | undefined): Values => (isJsonMap(value) ? value : {})

/** Returns the value if it is a list, otherwise an empty list. */
export const listIn = (value: Json | undefined): readonly Json[] => (isJsonList(value) ? value : [])

type Defined<Fields> = { [Key in keyof Fields]?: Exclude<Fields[Key], undefined> }

/** A parsed file's fields after the defaults of `Keys` have been filled in. */
export type Filled<Fields, Keys extends keyof Fields = never> = Readonly<
  Defined<Omit<Fields, Keys>> & Required<Defined<Pick<Fields, Keys>>>
>

/** Omits the fields that are undefined, for an object with optional fields. */
export const defined = <Fields extends object>(fields: Fields): Defined<Fields> =>
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- only fields without a value are left out
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as Defined<Fields>

/** Resolves a JSON Schema reference such as `#/$defs/Member`. Returns an empty object if it does not resolve. */
export function resolveReference(
  root: Readonly<Record<string, unknown>>,
  reference: string,
): Readonly<Record<string, unknown>> {
  if (!reference.startsWith('#')) return {}
  const keys = reference.split('/').slice(1)
  return keys.reduce((at, key) => recordOf(at[key]), root)
}

/** Applies a function to each value of an object and keeps the keys. */
export function mapValues<From, To>(
  map: Readonly<Record<string, From>>,
  to: (value: From, key: string) => To,
): Readonly<Record<string, To>> {
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, to(value, key)]))
}

export const recordsIn = (list: unknown) => (Array.isArray(list) ? list.map(recordOf) : [])
