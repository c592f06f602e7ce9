import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { untilStored } from '../support/changes.ts'
import { quorate } from '../support/command.ts'
import { ageSettings } from '../support/keys.ts'
import { editInventory } from '../support/managed.ts'
import type { Untyped } from '../support/untyped.ts'
import { startRun, startWorld, withClient, type World } from '../support/world.ts'

// The tests build on each other.

let world: World
let [older, newer]: Untyped[] = []
const at = (...path: string[]): string => join(world.directory, ...path)
const put = (key: string) => withClient(world, (client) => client.putAll([[key, 'x']]))
const backups = (...words: string[]) =>
  quorate(['backups', 'demo', '--inventory', world.lab.inventory, ...words], { QUORATE_HOME: at('cli') })
async function save(name: string, ...words: string[]): Promise<Untyped> {
  const { code, out } = await backups('--save', at('saved', name), '--json', ...words)
  expect(code === 0 || out).toBe(true)
  return JSON.parse(out.slice(out.indexOf('{"')))
}
const copyOf = (backup: Untyped, place: string): string => backup.path.replace(/\/(one|two)\//, `/${place}/`)
function damage(path: string): void {
  const bytes = readFileSync(path)
  writeFileSync(path, bytes.fill(7, 5000, 5010))
}

beforeAll(async () => {
  world = await startWorld({ spares: 0 })
  mkdirSync(at('saved'))
  editInventory(world.lab.inventory, ['clusters', 'demo', 'backup'], {
    places: { one: { host: 'h1', directory: at('one') }, two: { host: 'h2', directory: at('two') } },
    continuous: true,
    ...(await ageSettings(world.directory)),
  })
  await untilStored(world, 'h1')
  const backUp = async (key: string) => {
    await put(key)
    return (await (await startRun(world.connection, 'etcd-backup', { cluster: 'demo' })).result()).outputs
  }
  older = await backUp('a')
  newer = await backUp('b')
  await put('c')
  await untilStored(world, 'h1')
  await world.worker.kill()
  await world.temporal.kill9()
}, 300_000)
afterAll(() => world?.close())

test('the newest backup is saved decrypted and private, and its missing changes are named', async () => {
  const saved = await save('a.db')
  expect(saved).toMatchObject({
    revision: newer.revision,
    encrypted: false,
    laterRevision: newer.revision + 1,
  })
  expect(saved.warnings).toEqual([expect.stringContaining('lacks the later changes')])
  expect(createHash('sha256').update(readFileSync(saved.file)).digest('hex')).toBe(newer.sha256)
  expect(JSON.parse(readFileSync(saved.manifest, 'utf8'))).toMatchObject({
    storedSha256: newer.sha256,
    recipients: [],
  })
  expect([saved.file, saved.manifest].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600])
})

test.each([
  [['--save', 'a.db'], 2, /never overwritten/],
  [['--save', 'none/a.db'], 2, /not a directory/],
  [['--dest', 'h1'], 2, /--save FILE/],
  [['--save', 'b.db', '--path', '/none.db'], 1, /No such backup/],
])('%j is refused', async (words, code, text) => {
  const given = words.map((word, index) => (words[index - 1] === '--save' ? at('saved', word) : word))
  expect(await backups(...given)).toEqual({ code, out: expect.stringMatching(text) })
})

test('another backup can be named', async () => {
  const path = copyOf(older, 'two')
  expect(await save('named.db', '--dest', 'h2', '--path', path)).toMatchObject({ path, sha256: older.sha256 })
})

test('a damaged copy gives way to another copy, and then to an older backup', async () => {
  damage(copyOf(newer, 'one'))
  expect(await save('copy.db', '--dest', 'h1')).toMatchObject({ host: 'h2', sha256: newer.sha256 })
  damage(copyOf(newer, 'two'))
  const saved = await save('older.db')
  expect([saved.sha256, saved.warnings.join()]).toEqual([
    older.sha256,
    expect.stringContaining('no intact copy'),
  ])
  const before = readdirSync(at('saved'))
  expect(await backups('--save', at('saved/broken.db'), '--path', newer.path)).toMatchObject({ code: 1 })
  expect(readdirSync(at('saved'))).toEqual(before)
  expect(before.filter((name) => name.startsWith('.'))).toEqual([])
})

test('without the identity, the backup is saved as stored', async () => {
  editInventory(world.lab.inventory, ['clusters', 'demo', 'backup', 'identity'], at('lost.key'))
  const { code, out } = await backups('--save', at('saved/a.db.age'))
  expect([code, out]).toEqual([0, expect.stringMatching(/is encrypted[^]*saved as stored[^]*later changes/)])
  expect(readFileSync(at('saved/a.db.age')).equals(readFileSync(older.path))).toBe(true)
})
