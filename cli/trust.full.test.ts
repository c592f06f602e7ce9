import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { openSqliteStore } from '../audit/record/sqlite.ts'
import { keepPublicKey } from '../audit/verify/installed-keys.ts'
import { openSealKey } from '../audit/verify/seal-key.ts'
import { seal } from '../audit/verify/seal.ts'
import { quorate } from '../test/support/command.ts'
import { record } from '../test/support/record.ts'
import { prepareWorkspace, resolveLocalWorkspace } from './stack/local-place.ts'

let root: string
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'quorate-trust-'))))
afterEach(() => rmSync(root, { recursive: true }))

const at = (path: string): string => join(root, path)
const audit = (words: readonly string[], settings = {}) =>
  quorate(['audit', ...words], { QUORATE_HOME: at('home'), ...settings })
const [ownLog, ownKey] = ['home/audit/record.db', 'home/audit/seal.pem']

/** Adds a run to an audit log, and seals it with the key in this file. */
async function addRun(log: string, run: string, keyFile?: string): Promise<void> {
  const store = openSqliteStore(at(log))
  await record(store, { run })
  if (keyFile !== undefined) await seal(store, run, openSealKey(at(keyFile)))
  await store.close()
}

const verified = { code: 0, saysVerified: true, ok: true }
const unverified = { code: 1, saysVerified: false, ok: false }

async function verdict(words: readonly string[] = [], settings = {}) {
  const { code, out } = await audit(['verify', ...words], settings)
  const { ok } = JSON.parse((await audit(['verify', '--json', ...words], settings)).out)
  return { code, saysVerified: /verified/i.test(out), ok }
}

const readers = () => [
  ['list'],
  ['show', 'one'],
  ['export'],
  ['report', 'one'],
  ['report', 'one', '--format', 'bundle', '-o', at('bundle')],
]

test('a log that was rewritten under a new key fails every command that reads it', async () => {
  openSealKey(at(ownKey))
  await addRun(ownLog, 'one', 'forger/seal.pem')
  expect(await verdict()).toEqual(unverified)
  for (const words of readers())
    expect([words, await audit(words)]).toMatchObject([
      words,
      { code: 1, out: expect.stringContaining('UNKNOWN KEY: ') },
    ])
  expect(await verdict([at('bundle')])).toEqual(unverified)
  const { out } = await audit(['list', '--json'])
  const [listed] = JSON.parse(out.slice(out.indexOf('\n{'))).runs
  expect([listed.unknownKey, listed.changed]).toEqual([true, undefined])
  expect((await audit(['report', 'one'])).out).toContain('not verified: signed by an unknown key')
})

test("the worker's next seal does not vouch for a rewritten run", async () => {
  await addRun(ownLog, 'one', 'forger/seal.pem')
  await addRun(ownLog, 'two', ownKey)
  expect(await verdict()).toEqual(unverified)
})

test('a log without any seal is not verified', async () => {
  await addRun(ownLog, 'one')
  expect(await verdict()).toEqual(unverified)
})

test('a key that comes with a log counts only as --key, and the log can be read without it', async () => {
  openSealKey(at(ownKey))
  await addRun('given/record.db', 'one', 'given/seal.pem')
  const given = ['--record', at('given/record.db')]
  expect(await verdict(given)).toEqual(unverified)
  expect(await verdict([...given, '--key', at('given/seal.pem.pub')])).toEqual(verified)
  for (const words of readers())
    expect([words, await audit([...words, ...given])]).toMatchObject([
      words,
      { code: 0, out: expect.stringContaining('UNKNOWN KEY: ') },
    ])
})

test('--key replaces the key files, and must be a key', async () => {
  await addRun(ownLog, 'one', ownKey)
  openSealKey(at('other.pem'))
  expect(await verdict()).toEqual(verified)
  expect(await verdict(['--key', at('other.pem.pub')])).toEqual(unverified)
  expect(await audit(['verify', '--key', at(ownLog)])).toMatchObject({ code: 2 })
})

test('the public half of the key is enough', async () => {
  await addRun(ownLog, 'one', ownKey)
  rmSync(at(ownKey))
  expect(await verdict()).toEqual(verified)
})

test('earlier keys and those of other workers are found, unless anyone could have put them there', async () => {
  const settings = { QUORATE_AUDIT_KEY: at('keys/current.pem') }
  for (const key of ['keys/seal.pem', 'keys/current.pem', 'used/old.pem', 'worker-2/seal.pem'])
    await addRun(ownLog, key, key)
  keepPublicKey(at('home/audit'), openSealKey(at('used/old.pem')))
  copyFileSync(at('worker-2/seal.pem.pub'), at('keys/ada.pem.pub'))
  expect(await verdict([], settings)).toEqual(unverified)
  renameSync(at('keys/ada.pem.pub'), at('keys/seal-worker-2.pem.pub'))
  expect(await verdict([], settings)).toEqual(verified)
  chmodSync(at('keys'), 0o1777)
  expect(await verdict([], settings)).toEqual(unverified)
})

test('the log and the bundles of --local need no key', async () => {
  mkdirSync(at('home'))
  writeFileSync(at('inventory.yaml'), 'inventory: 1\nhosts: {}\n')
  const place = resolveLocalWorkspace(at('inventory.yaml'), { QUORATE_HOME: at('home') })
  prepareWorkspace(place)
  const state = place.directory.slice(root.length)
  await addRun(`${state}/audit/record.db`, 'one', `${state}/audit/seal.pem`)
  const local = ['--local', '--inventory', place.inventory]
  expect(await verdict(local)).toEqual(verified)
  expect(await audit(['report', 'one', '--format', 'bundle', '-o', at('bundle'), ...local])).toMatchObject({
    code: 0,
  })
  expect(await verdict([at('bundle')])).toEqual(verified)
})
