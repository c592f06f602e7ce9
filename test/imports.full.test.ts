import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { breaches, circles, layers, rules, sourceFiles, upwards } from './support/import-rules.ts'

const root = resolve(__dirname, '..')

test('every import is permitted by the rules for the directories', () => {
  expect(breaches(root)).toEqual([])
})

test('no layer imports from one above it', () => {
  expect(upwards(root)).toEqual([])
})

test('the engine, hosts and custom actions are below all that knows etcd or Kubernetes', () => {
  const { activities = [] } = layers
  const first = activities.findIndex((directory) => /^(etcd|kubernetes)/.test(directory))
  expect(activities.slice(first).filter((directory) => !/^(etcd|kubernetes|\.$)/.test(directory))).toEqual([])
})

test('every exported type has a name of its own', () => {
  const names = Object.keys(rules)
    .flatMap((directory) => sourceFiles(join(root, directory)))
    .flatMap((file) => readFileSync(file, 'utf8').match(/(?<=^export (?:interface|type|class) )\w+/gm) ?? [])
  expect(names.filter((name, at) => names.indexOf(name) !== at)).toEqual([])
})

test('every exported function has a name of its own', () => {
  const declaration =
    /(?<=^export (?:async )?(?:function\*? |const (?=\w+ =\s*(?:async )?(?:<[^>]*>)?\()))\w+/gm
  const names = Object.keys(rules)
    .filter((directory) => directory !== 'lab')
    .flatMap((directory) => sourceFiles(join(root, directory)))
    .flatMap((file) => [...new Set(readFileSync(file, 'utf8').match(declaration))])
  expect(names.filter((name, at) => names.indexOf(name) !== at)).toEqual([])
})

test("each of etcd's concerns imports only from those before it", () => {
  const { activities = [] } = layers
  const concerns = activities.flatMap((directory) => /^etcd\/(\w+)/.exec(directory)?.[1] ?? [])
  expect(concerns.filter((name, at) => name !== concerns[at - 1]).join(' ')).toBe(
    'access config findings quorum applications backup diagnosis operations recovery',
  )
})

test('there are no import cycles', () => {
  expect(circles(root)).toEqual([])
})

test('all directories in the rules contain code', () => {
  expect(Object.keys(rules).filter((directory) => sourceFiles(join(root, directory)).length === 0)).toEqual(
    [],
  )
  const inside = Object.entries(layers).flatMap(([top, directories]) =>
    directories.map((directory) => join(top, directory)),
  )
  expect(inside.filter((directory) => sourceFiles(join(root, directory)).length === 0)).toEqual([])
})

describe('the check finds', () => {
  let planted: string
  beforeAll(() => {
    planted = mkdtempSync(join(tmpdir(), 'quorate-directories-'))
    for (const directory of Object.keys(rules)) mkdirSync(join(planted, directory))
  })
  afterAll(() => rmSync(planted, { recursive: true }))

  test.each([
    ['a value from another directory', 'workflows/a.ts', `import { run } from '../activities/b.ts'`],
    ['a type from another directory', 'workflows/a.ts', `import type { Run } from '../activities/b.ts'`],
    ['a module of Node in `dsl`', 'dsl/a.ts', `import { readFileSync } from 'node:fs'`],
    ['a dynamic import', 'dsl/a.ts', `export const late = () => import('../cli/main.ts')`],
    ['a re-export from another directory', 'lab/a.ts', `export { connect } from '../client/connect.ts'`],
    [
      'a value where only types are permitted',
      'activities/a.ts',
      `import { names } from '../workflows/contract/ports.ts'`,
    ],
  ])('%s', (_what, file, text) => {
    writeFileSync(join(planted, file), `${text}\n`)
    const found = breaches(planted)
    rmSync(join(planted, file))
    expect(found).toHaveLength(1)
    expect(found[0]).toContain(file)
  })

  test('an import from a directory above, and a cycle', () => {
    mkdirSync(join(planted, 'dsl/util'))
    mkdirSync(join(planted, 'dsl/yaml'))
    writeFileSync(join(planted, 'dsl/util/a.ts'), `import type { B } from '../yaml/b.ts'\n`)
    writeFileSync(join(planted, 'dsl/yaml/b.ts'), `import { a } from '../util/a.ts'\n`)
    const [found, cycles] = [upwards(planted), circles(planted)]
    rmSync(join(planted, 'dsl/util'), { recursive: true })
    rmSync(join(planted, 'dsl/yaml'), { recursive: true })
    expect(found).toEqual(['dsl/util/a.ts → dsl/yaml/b.ts: yaml is not below util'])
    expect(cycles).toEqual(['dsl/util/a.ts → dsl/yaml/b.ts → dsl/util/a.ts'])
  })
})

describe('the compiler, with the settings for the sandbox of Temporal,', () => {
  let copy: string
  beforeAll(() => {
    copy = mkdtempSync(join(tmpdir(), 'quorate-sandbox-'))
    for (const entry of [
      'dsl',
      'views',
      'workflows',
      'activities',
      'package.json',
      'tsconfig.base.json',
      'tsconfig.sandbox.json',
    ])
      cpSync(join(root, entry), join(copy, entry), { recursive: true })
    symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))
  })
  afterAll(() => rmSync(copy, { recursive: true }))

  const compile = (): string => {
    try {
      return execFileSync(
        'node',
        ['node_modules/typescript/bin/tsc', '-p', 'tsconfig.sandbox.json', '--noEmit'],
        {
          cwd: copy,
          encoding: 'utf8',
        },
      )
    } catch (error) {
      return (error as { stdout: string }).stdout
    }
  }

  test('accepts the code', () => expect(compile()).toBe(''))

  test.each([
    ['process', 'export const path = process.env', 'TS2591'],
    ['a timer', 'export const timer = setTimeout', 'TS2304'],
    ['node:fs', `export { readFileSync } from 'node:fs'`, 'TS2591'],
    [
      'the type of an activity',
      `import type { Action } from '../activities/engine/action/action.ts'\nexport type A = Action`,
      'TS6307',
    ],
  ])('refuses %s', (_what, text, code) => {
    writeFileSync(join(copy, 'workflows/planted.ts'), `${text}\n`)
    const output = compile()
    rmSync(join(copy, 'workflows/planted.ts'))
    expect(output).toContain('workflows/planted.ts')
    expect(output).toContain(code)
  })
})
