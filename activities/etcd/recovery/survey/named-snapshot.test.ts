import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, expect, test } from '@jest/globals'
import type { DestinationContext } from '../../backup/snapshots/files.ts'
import { findSnapshot } from './named-snapshot.ts'

const folder = mkdtempSync(join(tmpdir(), 'quorate-named-'))
afterAll(() => rmSync(folder, { recursive: true }))

const database = Buffer.alloc(4096)
database.writeUInt32LE(0xed0cdaed, 16)
database.writeUInt32LE(4096, 24)
database.writeUInt32LE(1, 56)
const snapshot = Buffer.concat([database, Buffer.alloc(32)])
const find = (path: string) =>
  findSnapshot({} as DestinationContext, { name: 'demo' }, { host: '@worker', path })
const refused = (why: RegExp) => ({ is: 'no', why: expect.stringMatching(why) })

test.each([
  ['a.db', snapshot, { bytes: 4128, packings: [], isBare: false }],
  ['db', database, { bytes: 4096, packings: [], isBare: true }],
  ['b.db', gzipSync(snapshot), { bytes: 4096, packings: ['gzip'], isBare: false }],
  ['c.db', 'age-encryption.org/v1\n', refused(/is encrypted, but the inventory specifies no identity/)],
  ['d.db', database.subarray(0, 512), refused(/is truncated/)],
  ['notes.txt', 'any other file of the worker, such as a key', refused(/is not an etcd snapshot/)],
  ['empty.db', '', refused(/is not an etcd snapshot/)],
])("%s on the worker's machine", async (name, content, found) => {
  writeFileSync(join(folder, name), content)
  expect(await find(join(folder, name))).toEqual(found)
})

test.each([
  ['a.db', /must be an absolute path/],
  [folder, /^File .* not found/],
  [join(folder, 'none.db'), /^File .* not found/],
])('a path that names no file is refused (%#)', async (path, why) => {
  expect(await find(path)).toEqual(refused(why))
})
