import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { prune } from './prune.mjs'

let root: string
const put = (path: string, text = '') => {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
}
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'quorate-prune-'))
  put('dsl/kept.ts')
  for (const file of ['kept.js', 'kept.js.map', 'kept.d.ts', 'gone.js', 'gone.js.map', 'gone.d.ts'])
    put(`dist/dsl/${file}`)
  put('dist/workflow-bundle.js')
  put('dist/command/main.js', 'import "./chunk-A.js"; await import("./late-B.js")')
  put('dist/command/chunk-A.js', 'import "./chunk-C.js"')
  for (const part of ['chunk-C', 'late-B', 'chunk-OLD', 'chunk-OLDER']) put(`dist/command/${part}.js`)
  utimesSync(join(root, 'dist/command/chunk-OLDER.js'), 1000, 1000)
})
afterEach(() => rmSync(root, { recursive: true }))

test('modules whose sources are gone are removed, those of today’s earlier builds stay a while', () => {
  prune(root)
  expect(readdirSync(join(root, 'dist/dsl'))).toEqual(['kept.d.ts', 'kept.js', 'kept.js.map'])
  expect(readdirSync(join(root, 'dist/command'))).toEqual([
    'chunk-A.js',
    'chunk-C.js',
    'chunk-OLD.js',
    'late-B.js',
    'main.js',
  ])
  expect(existsSync(join(root, 'dist/workflow-bundle.js'))).toBe(true)
})

test('a package has the parts of the last build alone', () => {
  prune(root, true)
  expect(readdirSync(join(root, 'dist/command'))).toEqual([
    'chunk-A.js',
    'chunk-C.js',
    'late-B.js',
    'main.js',
  ])
})
