import { readdirSync, readFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { plugins } from '../activities/plugins.ts'
import { declared, systems } from '../dsl/systems.ts'
import { rules, sourceFiles, targetsOf } from './support/import-rules.ts'
import type { Action } from '../activities/engine/action/action.ts'

const root = resolve(__dirname, '..')
const names = declared.map(({ name }) => name).join('|')
const inPlugin = new RegExp(`^\\w+/(${names})/`)

const exceptions = [
  /^(dsl|dsl\/inventory|activities|audit|cli)\/plugins\.ts$/,
  /^(lab|cli\/demo|cli\/commands\/lab)\/|^cli\/(commands\/(demo|up)|stack\/lab)\.ts$/,
]

const engine = Object.keys(rules)
  .flatMap((directory) => sourceFiles(join(root, directory)))
  .map((file) => relative(root, file))
  .filter((file) => ![inPlugin, ...exceptions].some((pattern) => pattern.test(file)))

const runbooks = ['runbooks', 'runbooks/parts']
  .flatMap((directory) => readdirSync(join(root, directory)))
  .map((file) => file.replace(/(\.test)?\.yaml$/, ''))

const owned = new Set([
  ...Object.values(plugins).flatMap(({ actions }) => actions.map(({ name }) => name)),
  ...runbooks.filter((name) => new RegExp(`^(${names})[.-]`).test(name)),
])

/** Comments count too. */
const namesIn = (text: string) => (text.match(/\w+([.-]\w+)+/g) ?? []).filter((word) => owned.has(word))

test('the engine imports no plugin', () => {
  const imports = engine.flatMap((file) =>
    targetsOf(join(root, file)).map((to) => ({ file, to: relative(root, to) })),
  )
  expect(imports.length).toBeGreaterThan(1000)
  expect(imports.filter(({ to }) => inPlugin.test(to))).toEqual([])
})

test('the engine names no action or runbook of a plugin', () => {
  expect(namesIn("x === 'dir.copy' || `Run etcd-inspect.` || 'file.write'")).toEqual([
    'dir.copy',
    'etcd-inspect',
  ])
  const found = engine.flatMap((file) =>
    namesIn(readFileSync(join(root, file), 'utf8')).map((name) => `${file}: ${name}`),
  )
  expect(found).toEqual([])
})

test('what a system declares exists', () => {
  for (const system of systems) {
    const { health, diagnosis, backup } = system.actions
    expect([health, diagnosis].map((name) => catalogue.get(name)?.effect)).toEqual(['read', 'read'])
    expect(backup === undefined || catalogue.has(backup)).toBe(true)
    expect(runbooks).toEqual(expect.arrayContaining(Object.values(system.runbooks)))
  }
  for (const { name, system } of declared)
    expect(new Map(Object.entries(plugins)).get(name)?.kind !== undefined).toBe(system !== undefined)
})

test('every action is in a list', () => {
  const defined = sourceFiles(join(root, 'activities')).flatMap(
    (file) => readFileSync(file, 'utf8').match(/(?<=Action\(\{\s+name: ')[^']+/g) ?? [],
  )
  expect(defined.toSorted()).toEqual([...catalogue.keys()].toSorted())
})

test.each<[string, (action: Action) => unknown]>([
  [
    'has a `member` input that `names` lacks',
    (one) => 'member' in (one.input['properties'] as object) && !one.names?.['member'],
  ],
  [
    'stops or starts a member without needing `process`',
    (one) => one.service && !one.needs.includes('process'),
  ],
  [
    'has a `subject` that is no input',
    (one) => one.subject.some((field) => !(field in (one.input['properties'] as object))),
  ],
  ['removes a member unattended', (one) => one.unattended && one.service === 'removes'],
])('no action %s', (_what, isWrong) => {
  expect([...catalogue.values()].filter(isWrong).map(({ name }) => name)).toEqual([])
})
