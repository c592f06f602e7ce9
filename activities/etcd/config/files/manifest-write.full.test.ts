import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { manifestFunctions } from './manifest-place.ts'
import { manifestScripts } from './manifest-write.ts'

let root: string
let manifest: string
let next: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'manifests-'))
  mkdirSync(join(root, 'manifests'))
  manifest = join(root, 'manifests/etcd.yaml')
  next = join(root, 'quorate/etcd.yaml')
  writeFileSync(manifest, 'old\n')
})
afterEach(() => rmSync(root, { recursive: true }))

const digest = (text: string) => createHash('sha256').update(text).digest('hex')
const run = (script: string, input = '', ...words: readonly string[]) => {
  const { status, stdout, stderr } = spawnSync('sh', ['-c', script, 'sh', manifest, ...words], {
    input,
    encoding: 'utf8',
  })
  return { code: status, out: `${stdout}${stderr}`.trim() }
}
const write = (text: string, seen: string) => run(manifestScripts.write, text, 'run', digest(seen))
const startsFrom = () => run(`${manifestFunctions} starts_from`).out

test('new settings wait outside the folder until the next start, and can be given up', () => {
  expect(startsFrom()).toBe(manifest)
  expect(write('new\n', 'old\n')).toEqual({ code: 0, out: '' })
  expect(write('newer\n', 'new\n')).toEqual({ code: 0, out: '' })
  expect([startsFrom(), readFileSync(next, 'utf8')]).toEqual([next, 'newer\n'])
  expect([readdirSync(join(root, 'manifests')), readFileSync(manifest, 'utf8')]).toEqual([
    ['etcd.yaml'],
    'old\n',
  ])
  expect(run(manifestScripts.restore, '', 'run').code).toBe(0)
  expect([startsFrom(), readdirSync(join(root, 'quorate'))]).toEqual([manifest, []])
})

test('the former manifest is put back although etcd has started with the new one', () => {
  write('new\n', 'old\n')
  writeFileSync(manifest, 'new\n')
  rmSync(`${next}.replaces`)
  rmSync(next)
  expect(run(manifestScripts.restore, '', 'run').code).toBe(0)
  expect([startsFrom(), readFileSync(next, 'utf8')]).toEqual([next, 'old\n'])
})

test('a host without a manifest has none again afterwards', () => {
  rmSync(manifest)
  expect(write('new\n', '')).toEqual({ code: 0, out: '' })
  expect([startsFrom(), existsSync(manifest)]).toEqual([next, false])
  run(manifestScripts.restore, '', 'run')
  expect(readdirSync(join(root, 'quorate'))).toEqual([])
})

test('a change by somebody else is not overwritten', () => {
  writeFileSync(manifest, 'theirs\n')
  expect(write('new\n', 'old\n')).toMatchObject({
    code: 91,
    out: expect.stringMatching(/was modified while .*try again/),
  })
  expect([startsFrom(), readFileSync(manifest, 'utf8')]).toEqual([manifest, 'theirs\n'])
})
