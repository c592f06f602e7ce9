import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { expect, jest, test } from '@jest/globals'
import type { Action } from '../activities/engine/action/action.ts'
import { catalogue } from '../activities/catalogue.ts'
import { recordOf } from '../dsl/util/json.ts'
import { type Binding, moduleAt, refusalsReachedFrom } from './support/refusal-sites.ts'

/**
 * An action that makes changes can only refuse via a guard or a declared precondition, so runs can check this up front.
 */

const activities = resolve(__dirname, '../activities')

/**
 * Refusals that the engine raises for any action: invalid input, a name not in the inventory, or a failed SSH or etcd
 * login.
 */
const ofTheEngine =
  /^(engine\/action\/action\.ts|common\/look-up\.ts|host\/ssh\/|etcd\/client\/|common\/redact\/secret-value\.ts resolveSecret$)/

const lists = ['catalogue.ts', 'etcd/actions.ts', 'kubernetes/plugin.ts']
const listed = lists.flatMap((file) => [...moduleAt(join(activities, file)).imports.values()])

const changing = listed.flatMap((binding) => {
  const action = jest.requireActual<Record<string, Action>>(binding.file)[binding.name]
  return action?.effect === undefined || action.effect === 'read'
    ? []
    : [{ name: action.name, action, binding }]
})

function undeclared(binding: Binding, declared: readonly string[], root = activities): readonly string[] {
  const sites = refusalsReachedFrom(binding).filter(
    ({ file, within, guard, precondition = '' }) =>
      !guard && !declared.includes(precondition) && !ofTheEngine.test(`${relative(root, file)} ${within}`),
  )
  return [
    ...new Set(
      sites.map((site) => `${relative(root, site.file)} ${site.within} ${site.precondition ?? '?'}`),
    ),
  ]
}

test('every changing action of the catalogue is examined', () => {
  const all = [...catalogue.values()].filter(({ effect }) => effect !== 'read').map(({ name }) => name)
  expect(changing.map(({ name }) => name).toSorted()).toEqual(all.toSorted())
})

test.each(changing)('$name refuses only for reasons that it declares', ({ action, binding }) => {
  const declared = (action.preconditions ?? []).map(({ name }) => name)
  expect(undeclared(binding, declared)).toEqual([])
})

test.each(changing)('the preconditions of $name name real inputs and actions', ({ action }) => {
  const fields = Object.keys(recordOf(action.input['properties']))
  const { preconditions = [] } = action
  expect(preconditions.flatMap(({ inputs }) => inputs).filter((field) => !fields.includes(field))).toEqual([])
  expect(
    preconditions.flatMap(({ establishedBy }) => establishedBy).filter((name) => !catalogue.has(name)),
  ).toEqual([])
  expect(new Set(preconditions.map(({ name }) => name)).size).toBe(preconditions.length)
})

test('the check finds refusals in imported functions and in scripts', () => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-refusals-'))
  writeFileSync(
    join(root, 'deep.ts'),
    `export const script = \`[ -d "$1" ] || refuse directory-exists "no $1"\`
    export function deep() { throw new RefusedError('no') }
    export function guarded() { throw new RefusedError('no', { guard: 'quorum' }) }
    export function declared() { throw new RefusedError('no', { precondition: 'space' }) }
    export function checked() { throw new InputError('no') }`,
  )
  writeFileSync(
    join(root, 'action.ts'),
    `import { checked, declared, deep as other, guarded, script } from './deep.ts'
    const near = () => other()
    export const action = defineAction({ preconditions: [checked], run: () => [near(), guarded(), declared(), script] })`,
  )
  const found = undeclared({ file: join(root, 'action.ts'), name: 'action' }, ['space'], root)
  rmSync(root, { recursive: true })
  expect(found).toEqual(['deep.ts deep ?', 'deep.ts script directory-exists'])
})
