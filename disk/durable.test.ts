import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals'
import { appendToFile, createFile, makeDirectory, overwriteFile, removeFile, replaceFile } from './durable.ts'

let root: string
let calls: string[]
const at = (name: string): string => join(root, name)
const shown = (path: unknown): string =>
  (relative(root, String(path)) || '.').replace(/\.quorate-new-.*/, 'DRAFT')

/** Records the real calls that make a change durable. `test/campaign/local-power-cut.test.ts` cuts a real disk. */
beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), 'quorate-durable-'))
  fs.writeFileSync(at('old'), 'the former content')
  calls = []
  const { openSync, fsyncSync, renameSync, linkSync } = fs
  const paths = new Map<number, unknown>()
  jest.spyOn(fs, 'openSync').mockImplementation((path, ...rest) => {
    const descriptor = openSync(path, ...rest)
    paths.set(descriptor, path)
    return descriptor
  })
  jest.spyOn(fs, 'fsyncSync').mockImplementation((descriptor) => {
    calls.push(`flush ${shown(paths.get(descriptor))}`)
    fsyncSync(descriptor)
  })
  for (const [name, real] of [
    ['renameSync', renameSync],
    ['linkSync', linkSync],
  ] as const)
    jest.spyOn(fs, name).mockImplementation((from, to) => {
      calls.push(`name ${shown(to)}`)
      real(from, to)
    })
})
afterEach(() => {
  jest.restoreAllMocks()
  fs.rmSync(root, { recursive: true })
})

const contents = () =>
  Object.fromEntries(
    fs
      .readdirSync(root, { withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ name }) => [name, fs.readFileSync(at(name), 'utf8')]),
  )
const old = 'the former content'

test.each([
  ['replaceFile', () => replaceFile(at('old'), 'ä'), ['flush DRAFT', 'name old', 'flush .'], { old: 'ä' }],
  ['createFile', () => createFile(at('new'), 'ä'), ['flush DRAFT', 'name new', 'flush .'], { old, new: 'ä' }],
  ['overwriteFile', () => overwriteFile(at('old'), 'ä'), ['flush old', 'flush .'], { old: 'ä' }],
  ['appendToFile', () => appendToFile(at('old'), '!'), ['flush old', 'flush .'], { old: `${old}!` }],
  ['removeFile', () => removeFile(at('old')), ['flush .'], {}],
  ['makeDirectory', () => makeDirectory(at('a/b')), ['flush .', 'flush a'], { old }],
])('%s flushes contents before names', (_, change, expected, files) => {
  change()
  expect([calls, contents()]).toEqual([expected, files])
})

test('createFile leaves an existing file alone', () => {
  expect(() => createFile(at('old'), 'new')).toThrow(expect.objectContaining({ code: 'EEXIST' }))
  expect(contents()).toEqual({ old })
})

test('a file that cannot be flushed does not replace the old one', () => {
  jest.spyOn(fs, 'fsyncSync').mockImplementation(() => {
    throw Object.assign(new Error('i/o error'), { code: 'EIO' })
  })
  expect(() => replaceFile(at('old'), 'new')).toThrow('i/o error')
  expect(contents()).toEqual({ old })
})

test('a device can be written although it cannot be flushed', () => {
  overwriteFile('/dev/null', 'a plan')
  expect(calls).not.toContainEqual(expect.stringMatching(/null/))
})
