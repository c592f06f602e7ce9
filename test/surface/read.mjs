// Prints the public surface of a built checkout, one fact per line:
//
//     node test/surface/read.mjs DIRECTORY
//
// It must work on the current code and on every release, so it finds modules by name rather than by path.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { parseSync } from '@swc/core'

const root = resolve(process.argv[2] ?? '.')
const textOf = (path) => readFileSync(join(root, path), 'utf8')
const filesIn = (top) =>
  existsSync(join(root, top))
    ? readdirSync(join(root, top), { recursive: true }).map((path) => join(top, path))
    : []
const sourcesIn = (...tops) => tops.flatMap(filesIn).filter((path) => /(?<!\.test)\.(ts|mjs)$/.test(path))
const matches = (paths, pattern) =>
  paths.flatMap((path) => [...textOf(path).matchAll(pattern)].map((found) => found.slice(1).join('')))
const product = [
  'activities',
  'audit',
  'chatops',
  'cli',
  'client',
  'dsl',
  'lab',
  'views',
  'worker',
  'workflows',
]

/** Imports the value that a source file under `top` exports as `name`. */
async function exported(top, name) {
  const declaration = new RegExp(`^export (const|(async )?function) ${name}\\b`, 'm')
  const source = sourcesIn(top).find((path) => declaration.test(textOf(path)))
  if (source === undefined) throw new Error(`No file in ${top}/ exports ${name}.`)
  return (await import(pathToFileURL(join(root, 'dist', source.replace(/ts$/, 'js'))).href))[name]
}

async function* commandLine() {
  for (const { name, flags, positionals } of await exported('cli', 'commands')) {
    yield `command ${name}`
    for (const count of [0, 1, 2, 3])
      if (count >= positionals.min && count <= positionals.max) yield `command ${name} takes ${count}`
    for (const [flag, { type, short, multiple }] of Object.entries(flags)) {
      yield `command ${name} --${flag} ${type}`
      if (short) yield `command ${name} --${flag} -${short}`
      if (multiple) yield `command ${name} --${flag} repeats`
    }
  }
  for (const [name, code] of Object.entries(await exported('cli', 'exitCodes'))) yield `exit ${code} ${name}`
  for (const code of Object.keys(await exported('dsl', 'codes'))) yield `problem ${code}`
  for (const name of Object.keys(await exported('chatops', 'usages'))) yield `chat ${name}`
}

/** Lists the public variables: those that the code reads and the documentation mentions. */
function* variables() {
  const pattern = /\b((?:QUORATE|TEMPORAL)_[A-Z_]*[A-Z])\b/g
  const pages = ['README.md', ...filesIn('docs').filter((path) => path.endsWith('.md'))]
  const documented = new Set(matches(pages, pattern))
  for (const name of matches(sourcesIn(...product), pattern))
    if (documented.has(name)) yield `variable ${name}`
}

/** Lists the fields of a JSON Schema, with their types and fixed values. Each definition is listed once. */
function* fields(prefix, schema, path = '', isChoice = false) {
  if (typeof schema !== 'object' || schema === null) return
  const at = `${prefix} ${path || '.'}`
  for (const type of [schema.type ?? []].flat()) if (path !== '') yield `${at} is ${type}`
  for (const value of schema.enum ?? ('const' in schema ? [schema.const] : []))
    yield `${at} may be ${JSON.stringify(value)}`
  for (const [name, field] of Object.entries(schema.properties ?? {})) {
    yield `${prefix} ${path}.${name}`
    if (!isChoice && schema.required?.includes(name)) yield `${prefix} ${path}.${name} required`
    yield* fields(prefix, field, `${path}.${name}`)
  }
  for (const inner of [schema.items, schema.additionalProperties]) yield* fields(prefix, inner, `${path}[]`)
  for (const inner of [schema.anyOf, schema.oneOf, schema.allOf].flat())
    yield* fields(prefix, inner, path, true)
}

function* schemas() {
  for (const file of filesIn('docs').filter((path) => path.endsWith('.schema.json'))) {
    const schema = JSON.parse(textOf(file))
    const prefix = `schema ${basename(file, '.schema.json')}`
    yield prefix
    yield* fields(prefix, schema)
    // These definitions duplicate the actions and runbooks.
    for (const [name, definition] of Object.entries({ ...schema.$defs, ...schema.definitions }))
      if (!/^(with|gives|call)\./.test(name)) yield* fields(prefix, definition, `#${name}`)
  }
}

function* actions(catalogue) {
  for (const { name, effect, input, output } of catalogue.values()) {
    yield `action ${name}`
    yield `action ${name} effect ${effect}`
    yield* fields(`action ${name} input`, input)
    // Callers can rely on an output that is always present, so it is an ordinary fact rather than a requirement.
    for (const line of fields(`action ${name} output`, output)) yield line.replace(/ required$/, ' always')
  }
}

const everyStep = (steps = []) =>
  steps.flatMap((step) => [step, ...[step.undo, step.rescue, step.always, step.steps].flatMap(everyStep)])

async function* runbooks(catalogue) {
  const find = await exported('worker', 'findRunbooks')
  for (const { name, compiled } of await find([join(root, 'runbooks')], catalogue)) {
    if (!compiled.ok) throw new Error(`The runbook ${name} does not compile.`)
    const { inputs, outputs, steps } = compiled.value
    yield `runbook ${name}`
    for (const [input, { type, required, values = [] }] of Object.entries(inputs)) {
      yield `runbook ${name} input .${input}`
      yield `runbook ${name} input .${input} is ${type}`
      if (required) yield `runbook ${name} input .${input} required`
      for (const value of values) yield `runbook ${name} input .${input} may be ${JSON.stringify(value)}`
    }
    for (const output of Object.keys(outputs)) yield `runbook ${name} output .${output}`
    // The key of a step without an ID is based on its position, which any edit can change.
    for (const step of everyStep(steps).filter(({ id }) => id !== undefined)) {
      const does = step.uses ?? step.gate ?? step.call ?? ''
      yield `runbook ${name} step ${step.key} ${step.kind} ${does}`.trim()
    }
  }
}

function* events() {
  let event = ''
  for (const line of textOf(filesIn('docs').find((path) => path.endsWith('/audit-events.md'))).split('\n')) {
    const [, heading, field] = /^## (\S+)|^\| `(\w+)`/.exec(line) ?? []
    if (heading !== undefined) event = heading.includes('.') ? heading : '*'
    if (field !== undefined) yield `event ${event} .${field}`
  }
}

async function* metrics() {
  for (const top of ['worker', 'chatops'])
    for (const file of sourcesIn(top).filter((path) => basename(path) === 'metrics.ts')) {
      const [create] = matches([file], /function (create\w*Metrics)\(/g)
      for (const line of await metricsOf(await exported(top, create))) yield line
    }
}

/** Lists metrics and their labels. A metric without samples prints no labels, so they are captured at registration. */
async function metricsOf(create) {
  const { default: client } = await import(
    pathToFileURL(join(root, 'node_modules/prom-client/index.js')).href
  )
  const { prototype } = client.Registry
  const register = Reflect.get(prototype, 'registerMetric')
  const found = []
  prototype.registerMetric = function (metric) {
    found.push(metric)
    register.call(this, metric)
  }
  await create('platform')
  prototype.registerMetric = register
  return found
    .filter(({ name }) => name.startsWith('quorate_'))
    .flatMap(({ name, type, labelNames }) => [
      `metric ${name} ${type}`,
      ...labelNames.map((label) => `metric ${name} label ${label}`),
    ])
}

async function* temporal() {
  const workflows = sourcesIn('workflows')
  for (const name of matches(['workflows/index.ts'], /\b(quorate[A-Z]\w+)/g)) yield `workflow ${name}`
  for (const name of await exported('dsl', 'decisionNames')) yield `update ${name}`
  for (const name of matches(workflows, /(?:defineQuery(?:<.*>)?|^\s*answer)\(\s*'([\w.]+)'/gm))
    yield `query ${name}`
  for (const name of matches(workflows, /defineSignal(?:<.*>)?\('([\w.]+)'/g)) yield `signal ${name}`
  for (const name of matches(workflows, /(?:defineSearchAttributeKey|keyword)\('(\w+)'/g))
    yield `attribute ${name}`
  // Active runs schedule these by name.
  for (const name of matches(sourcesIn('worker'), /'(quorate\.\w+)':/g)) yield `activity ${name}`
}

/** Lists the members of a TypeScript type. */
function* members(path, type) {
  if (type.type === 'TsLiteralType') yield `${path} may be ${JSON.stringify(type.literal.value)}`
  if (type.type === 'TsKeywordType') yield `${path} is ${type.kind}`
  for (const inner of [type.types, type.elemType, type.typeAnnotation].flat())
    if (inner) yield* members(path, inner)
  for (const member of type.members ?? type.body?.body ?? []) {
    if (member.key === undefined) continue
    yield `${path}.${member.key.value}`
    if (!member.optional) yield `${path}.${member.key.value} ${/Options/.test(path) ? 'required' : 'always'}`
    if (member.typeAnnotation) yield* members(`${path}.${member.key.value}`, member.typeAnnotation)
  }
}

async function* client() {
  const { exports = {} } = JSON.parse(textOf('package.json'))
  for (const name of Object.keys(exports)) yield `export ${name}`
  if (exports['./client'] === undefined) return
  for (const name of Object.keys(await import(pathToFileURL(join(root, exports['./client'].default)).href)))
    yield `client ${name}`
  for (const { declaration } of parseSync(textOf('client/api.ts'), { syntax: 'typescript' }).body) {
    if (declaration === undefined) continue
    yield `client type ${declaration.id.value}`
    yield* members(`client type ${declaration.id.value}`, declaration)
  }
}

const catalogue = await exported('activities', 'catalogue')
const parts = [commandLine, variables, schemas, actions, runbooks, events, metrics, temporal, client]
const lines = new Set()
for (const part of parts) for await (const line of part(catalogue)) lines.add(line)
console.log([...lines].toSorted().join('\n'))
