import { readdirSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { parseSync } from '@swc/core'
import { shellScript } from '../../activities/common/shell-script.ts'

/** A code location that raises a refusal: `new RefusedError`, `new InputError`, or `refuse NAME` in a script. */
export interface RefusalSite {
  readonly file: string
  /** The enclosing top-level declaration. */
  readonly within: string
  readonly guard: boolean
  /** The precondition that it specifies, if any. */
  readonly precondition: string | undefined
}

/** A top-level name of a module. */
export interface Binding {
  readonly file: string
  readonly name: string
}

// oxlint-disable-next-line typescript/no-explicit-any
type Node = Readonly<Record<string, any>>

interface Module {
  readonly imports: ReadonlyMap<string, Binding>
  readonly declarations: ReadonlyMap<string, Node>
}

const modules = new Map<string, Module>()

/** Returns the relative imports and the top-level declarations of a file. */
export function moduleAt(file: string): Module {
  const known = modules.get(file)
  if (known) return known
  const imports = new Map<string, Binding>()
  const declarations = new Map<string, Node>()
  const body: readonly Node[] = parseSync(readFileSync(file, 'utf8'), { syntax: 'typescript' }).body
  for (const item of body) {
    if (item['source']?.value.startsWith('.') && !item['typeOnly']) {
      const from = resolve(dirname(file), item['source'].value)
      for (const { local, imported, orig, exported } of item['specifiers'] ?? [])
        imports.set((local ?? exported ?? orig).value, {
          file: from,
          name: (imported ?? orig ?? local).value,
        })
    }
    const declared: Node = item['declaration'] ?? item
    if (declared['identifier']) declarations.set(declared['identifier'].value, declared)
    for (const { id, init } of declared['declarations'] ?? [])
      for (const { type, value } of nodesIn(id)) if (type === 'Identifier') declarations.set(value, init)
  }
  const module = { imports, declarations }
  modules.set(file, module)
  return module
}

/** Returns the refusals in all code that a binding references, directly or indirectly. Skips `preconditions` lists. */
export function refusalsReachedFrom(start: Binding): readonly RefusalSite[] {
  const sites: RefusalSite[] = []
  const seen = new Set<string>()
  const visit = ({ file, name }: Binding): void => {
    if (seen.has(`${file} ${name}`)) return
    seen.add(`${file} ${name}`)
    const { imports, declarations } = moduleAt(file)
    const imported = imports.get(name)
    if (imported) return visit(imported)
    for (const node of nodesIn(declarations.get(name))) {
      if (node['type'] === 'Identifier') visit({ file, name: node['value'] })
      sites.push(...refusalsIn(node).map((site) => ({ file, within: name, ...site })))
    }
  }
  visit(start)
  return sites
}

const refusalsInScript = (text: string) =>
  [...text.matchAll(/(?:^|[\n;|&{()]|then|else)\s*refuse ([a-z][a-z0-9-]*) ["'$]/g)].map(
    ([, precondition]) => ({
      guard: false,
      precondition,
    }),
  )

/** Returns the scripts that a path refers to. A template matches all scripts under its fixed prefix. */
function scriptsNamedBy({ value, quasis }: Node): readonly `${string}.sh`[] {
  if (value !== undefined) return [value]
  const below: string = quasis[0].raw
  return readdirSync(resolve(__dirname, '../../activities', below), { recursive: true, encoding: 'utf8' })
    .map((path) => `${below}${path}`)
    .filter((path): path is `${string}.sh` => path.endsWith('.sh'))
}

function refusalsIn(node: Node): readonly Pick<RefusalSite, 'guard' | 'precondition'>[] {
  if (node['type'] === 'TemplateElement' || node['type'] === 'StringLiteral')
    return refusalsInScript(String(node['raw']))
  if (node['type'] === 'CallExpression' && node['callee'].value === 'shellScript')
    return scriptsNamedBy(node['arguments'][0].expression).map(shellScript).flatMap(refusalsInScript)
  if (node['type'] !== 'NewExpression' || !['RefusedError', 'InputError'].includes(node['callee'].value))
    return []
  const options: readonly Node[] = node['arguments']?.[1]?.expression.properties ?? []
  const option = (name: string) => options.find(({ key, value }) => (key?.value ?? value) === name)
  return [{ guard: option('guard') !== undefined, precondition: option('precondition')?.['value']?.value }]
}

/** Yields a node and its descendants, skipping types, property and parameter names, and precondition lists. */
function* nodesIn(node: unknown): Generator<Node> {
  if (node === null || typeof node !== 'object') return
  const { type, key, property, expression } = node as Node
  if (type === 'KeyValueProperty' && key.value === 'preconditions') return
  if (typeof type === 'string' && type.startsWith('Ts') && expression === undefined) return
  if (type !== undefined) yield node
  for (const [field, child] of Object.entries(node)) {
    const isName =
      (field === 'key' && key.type !== 'Computed') || (field === 'property' && property.type !== 'Computed')
    if (!isName && field !== 'span') yield* nodesIn(child)
  }
}
