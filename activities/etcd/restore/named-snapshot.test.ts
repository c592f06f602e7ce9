import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { findSnapshot } from './named-snapshot.ts'

const folder = mkdtempSync(join(tmpdir(), 'quorate-named-'))
afterAll(() => rmSync(folder, { recursive: true }))

const database = Buffer.concat([Buffer.alloc(16), Buffer.from('edda0ced', 'hex'), Buffer.alloc(44)])
const encrypted = 'age-encryption.org/v1\n'
const noHosts = {
  host: () => {
    throw new Error('No host may be asked.')
  },
}
const find = (path: string) => findSnapshot(noHosts, { cluster: 'demo', host: '@worker', path })
const refused = (why: RegExp) => ({ is: 'no', why: expect.stringMatching(why) })

test.each([
  ['a.db', database, { bytes: 64, backup: undefined }],
  ['b.db.age', encrypted, { bytes: 22, backup: undefined }],
  ['c.db', encrypted, refused(/is encrypted with age, so its name must end with \.age/)],
  ['d.age', database, refused(/is not encrypted/)],
  ['notes.txt', 'any other file of the worker, such as a key', refused(/is not a snapshot of etcd/)],
  ['empty.db', '', refused(/is not a snapshot of etcd/)],
])("%s on the worker's machine", async (name, content, found) => {
  writeFileSync(join(folder, name), content)
  expect(await find(join(folder, name))).toEqual(found)
})

test.each([
  ['a.db', /must be an absolute path/],
  [folder, /cannot be read \(EISDIR\)/],
  [join(folder, 'none.db'), /cannot be read \(ENOENT\)/],
])('a path that names no file is refused (%#)', async (path, why) => {
  expect(await find(path)).toEqual(refused(why))
})
