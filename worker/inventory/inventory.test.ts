import { mkdirSync, mkdtempSync, symlinkSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { InputError } from '../../activities/common/failure.ts'
import { loadInventory } from './inventory.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-inventory-'))
afterAll(() => rmSync(directory, { recursive: true }))

test('the inventory is as its file is now, right or wrong, and read once while that stays the same', async () => {
  const file = join(directory, 'inventory.yaml')
  const host = (address: string): void =>
    writeFileSync(
      file,
      `inventory: 1\nhosts:\n  a: { address: ${address}, ssh: { user: ops, identity: id } }\nclusters: {}\n`,
    )
  const address = async (): Promise<string | undefined> => (await loadInventory(file)).hosts['a']?.address
  host('10.0.0.1')
  expect(await address()).toBe('10.0.0.1')
  expect(await loadInventory(file)).toBe(await loadInventory(file))
  host('10.0.0.2')
  expect(await address()).toBe('10.0.0.2')
  writeFileSync(file, 'hosts: 12')
  await expect(loadInventory(file)).rejects.toThrow(InputError)
  host('10.0.0.3')
  expect(await address()).toBe('10.0.0.3')
  rmSync(file)
  await expect(loadInventory(file)).rejects.toThrow('set QUORATE_INVENTORY')
})

function directoryOf(name: string, files: Readonly<Record<string, string>>): string {
  const path = join(directory, name)
  mkdirSync(path, { recursive: true })
  for (const [file, text] of Object.entries(files)) writeFileSync(join(path, file), `inventory: 1\n${text}\n`)
  return path
}

const parts = {
  'a.yaml': 'defaults: { ssh: { identity: keys/id } }',
  'b.yml': 'hosts: { h1: { address: 10.0.0.1 } }',
  'c.yaml': 'groups: { web: [h1] }\nclusters: { demo: { members: { m1: h1 } } }',
}

test('a directory is one inventory, and follows files that change, come and go', async () => {
  const path = directoryOf('whole', { ...parts, '.#c.yaml': '[', 'c.yaml.quorate-1': '[', 'notes.txt': '[' })
  const first = await loadInventory(path)
  expect(first).toMatchObject({
    hosts: { h1: { ssh: { identity: join(path, 'keys/id') } } },
    groups: { web: ['h1'] },
    parts: { hosts: { h1: join(path, 'b.yml') }, clusters: { demo: join(path, 'c.yaml') } },
  })
  expect(await loadInventory(path)).toBe(first)
  directoryOf('whole', { 'b.yml': 'hosts: { h1: { address: 10.0.0.9 } }' })
  expect((await loadInventory(path)).clusters['demo']?.etcd['h1']?.address).toBe('10.0.0.9')
  directoryOf('whole', { 'd.yaml': 'hosts: { h2: { address: 10.0.0.2 } }' })
  expect(Object.keys((await loadInventory(path)).hosts)).toEqual(['h1', 'h2'])
  rmSync(join(path, 'c.yaml'))
  expect((await loadInventory(path)).clusters).toEqual({})
  symlinkSync('gone', join(path, 'e.yaml'))
  await expect(loadInventory(path)).rejects.toThrow('e.yaml does not exist')
})

test.each([
  ['hosts: { h1: { address: a } }', /The host "h1" is defined twice: in \S+b\.yml:2 and in \S+d\.yaml:2\./],
  ['groups: { web: [] }', /The group "web" is defined twice: in \S+c\.yaml:2 and in \S+d\.yaml:2\./],
  ['defaults: {}', /"defaults" is defined twice: in \S+a\.yaml:2 and in \S+d\.yaml:2\./],
  ['groups: { db: [h2] }', /d\.yaml:2:16 UNKNOWN_HOST[^]*groups: \{ db/],
  ['clusters: { two: { members: { m1: h1 } } }', /d\.yaml:2:35 SAME_ENDPOINT/],
  ['hots: {}', /d\.yaml:2:1 UNKNOWN_KEY/],
  ['#'.repeat(270_000), /d\.yaml:1:1 FILE_TOO_BIG[^]*Split it into several files in one directory/],
])('a mistake in a directory names its files (%#)', async (text, message) => {
  await expect(loadInventory(directoryOf('wrong', { ...parts, 'd.yaml': text }))).rejects.toThrow(message)
})

test('a directory without files is no inventory', async () => {
  await expect(loadInventory(directoryOf('empty', {}))).rejects.toThrow('contains no .yaml or .yml files')
})
