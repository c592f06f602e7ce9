import type { Environment } from '@marcbachmann/cel-js'
import { celEnvironment } from './cel.ts'
import { dyn, sameType, type ObjectType, type Type, isScalar } from './types.ts'

/** A CEL environment in which the variables of a scope are declared with their types. */
export interface TypedEnvironment {
  readonly environment: Environment
  readonly variables: Readonly<Record<string, Type>>
  /** Object types by their names in cel-js. */
  readonly objects: ReadonlyMap<string, ObjectType>
}

/** The suffix of nullable object types. */
const orNull = '.orNull'

const base = celEnvironment()

/**
 * The object types used so far by the expressions in a file. In cel-js, registering a type is slower than checking an
 * expression, so each scope clones an environment that already has these types.
 */
export class KnownTypes {
  environment = base.clone()
  /** cel-js does not allow registrations in an environment once it has been cloned. */
  cloned = false
  readonly objects = new Map<string, ObjectType>()
  /** The names of registered types, by suffix and type. */
  readonly names = new Map<string, Map<ObjectType, string>>()
}

export function typedEnvironment(
  variables: Readonly<Record<string, Type>>,
  types = new KnownTypes(),
): TypedEnvironment {
  const declared = Object.entries(variables).map(([name, type]) =>
    type.kind === 'object' && isGrowing(type)
      ? ({ name, root: type, fields: fieldNames(types, type) } as const)
      : ({ name, typeName: celName(types, type) } as const),
  )
  const environment = types.environment.clone()
  types.cloned = true
  const objects = new Map(types.objects)
  for (const { name, ...variable } of declared) {
    if ('typeName' in variable) {
      environment.registerVariable(name, variable.typeName)
      continue
    }
    const typeName = freeName(objects, variable.root, '')
    objects.set(typeName, variable.root)
    environment.registerType(typeName, { fields: variable.fields, ctor: Unused })
    environment.registerVariable(name, typeName)
  }
  return { environment, variables, objects }
}

/** True for `steps` and `vars`, whose types differ between scopes. All scopes of a file share the other types. */
const isGrowing = ({ name }: ObjectType): boolean => name === 'steps' || name === 'vars'

/** A placeholder class that stops cel-js from creating a class for each type. The environment only checks types. */
class Unused extends Map {}

/** Returns the cel-js name of a type, registering any new object types. */
function celName(types: KnownTypes, type: Type): string {
  if (type.kind === 'list') return `list<${celName(types, type.of)}>`
  if (type.kind === 'map') return `map<string, ${celName(types, type.of)}>`
  if (type.kind === 'object') return registerObject(types, type, '')
  if (type.kind === 'nullable') return nullableName(types, type.of)
  return type.kind === 'other' ? 'dyn' : type.kind
}

/** Registers a nullable object type as a separate type that can be compared with null. cel-js has no nullable types. */
function nullableName(types: KnownTypes, type: Type): string {
  if (type.kind === 'object') return registerObject(types, type, orNull)
  return isScalar(type) ? `dyn<${type.kind}>` : 'dyn'
}

function registerObject(types: KnownTypes, type: ObjectType, suffix: string): string {
  const names = types.names.get(suffix) ?? new Map<ObjectType, string>()
  const known = names.get(type) ?? sameNamed(types, type, suffix)
  const name = known ?? registerNew(types, type, suffix)
  types.names.set(suffix, names.set(type, name))
  return name
}

function registerNew(types: KnownTypes, type: ObjectType, suffix: string): string {
  const name = freeName(types.objects, type, suffix)
  types.objects.set(name, type)
  const fields = fieldNames(types, type)
  if (types.cloned) types.environment = types.environment.clone()
  types.cloned = false
  types.environment.registerType(name, { fields, ctor: Unused })
  if (suffix === orNull)
    types.environment.registerOperator(`${name} == null: bool`, (left: unknown) => left === null)
  return name
}

const fieldNames = (types: KnownTypes, { fields }: ObjectType): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(fields).map(([key, field]) => [key, celName(types, field)]))

/** Finds a registered type with the same fields, so that outputs of different actions can be in one list. */
function sameNamed({ objects }: KnownTypes, type: ObjectType, suffix: string): string | undefined {
  for (const [name, known] of objects) {
    const alike = name.endsWith(orNull) === (suffix === orNull) && !isRoot(known) && !isRoot(type)
    if (alike && sameType(known, type)) return name
  }
  return undefined
}

/** True for the types of root variables. These types keep their names, because error messages depend on them. */
const isRoot = ({ name }: ObjectType): boolean => /^(inputs|vars|steps|run)$/.test(name)

/** Returns an unused type name, adding a number if a different type already has the name. */
function freeName(objects: ReadonlyMap<string, ObjectType>, type: ObjectType, suffix: string): string {
  let name = `q.${type.name}${suffix}`
  for (let count = 2; objects.has(name); count++) name = `q.${type.name}${count}${suffix}`
  return name
}

/** Returns the type that a cel-js name refers to. */
export function typeNamed(objects: ReadonlyMap<string, ObjectType>, name: string): Type {
  const known = objects.get(name)
  if (known !== undefined) return name.endsWith(orNull) ? { kind: 'nullable', of: known } : known
  const [, outer, inner] = /^(list|map|dyn)<(.+)>$/.exec(name) ?? []
  if (outer === 'list') return { kind: 'list', of: typeNamed(objects, inner ?? '') }
  if (outer === 'dyn') return { kind: 'nullable', of: typeNamed(objects, inner ?? '') }
  if (outer === 'map') return mapNamed(objects, inner ?? '')
  return plainNamed(name)
}

function mapNamed(objects: ReadonlyMap<string, ObjectType>, inner: string): Type {
  const comma = inner.indexOf(', ')
  const key = inner.slice(0, comma)
  if (key !== 'string' && key !== 'dyn') return { kind: 'other', name: `map with ${key} keys` }
  return { kind: 'map', of: typeNamed(objects, inner.slice(comma + 2)) }
}

const plainTypes: ReadonlyMap<string, Type> = new Map<string, Type>([
  ...(['string', 'int', 'double', 'bool', 'null', 'dyn'] as const).map((kind) => [kind, { kind }] as const),
  ['uint', { kind: 'int' }],
  ['list', { kind: 'list', of: dyn }],
  ['map', { kind: 'map', of: dyn }],
])

function plainNamed(name: string): Type {
  const plain = plainTypes.get(name)
  if (plain !== undefined) return plain
  // A single letter is a type parameter of cel-js.
  if (/^[A-Z]$/.test(name)) return dyn
  return { kind: 'other', name: name.replace(/^google\.protobuf\./, '').toLowerCase() }
}

/** Replaces the type names in a cel-js message with readable ones. */
export function readableNames(message: string): string {
  return message
    .replace(/\bq\.([\w.]+?)(?:\.orNull)?(?=[\s,>)']|$)/g, '$1')
    .replace(/\bdyn<([^<>]+)>/g, '$1 or null')
}
