import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { type HostsFixture, launchHosts } from '../../../../lab/ssh-host/fixture.ts'
import { createHosts, type Hosts, SshHost } from '../../../host/ssh/hosts.ts'
import { decryptWith, encryptedTo } from './age.ts'
import { hostFiles } from './files.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { sendBetweenHosts } from './send-direct.ts'
import { sendFile, type Sending } from './send-file.ts'

let lab: HostsFixture
let hosts: Hosts
let root: string
const bytes = Buffer.alloc(3_000_000, 'something that is no multiple of anything ')
const sha256 = (data: Buffer): string => createHash('sha256').update(data).digest('hex')

beforeAll(async () => {
  lab = await launchHosts(['a', 'b'])
  hosts = createHosts(lab.inventory)
  root = mkdtempSync(join(tmpdir(), 'quorate-send-'))
  writeFileSync(join(root, 'source'), bytes)
})
afterAll(async () => {
  await hosts.close()
  await lab.stop()
  rmSync(root, { recursive: true, force: true })
})

const { signal } = new AbortController()
const send = (name: string, more: Partial<Sending> = {}, source = 'source') =>
  sendFile(
    { from: { files: hostFiles(hosts.host('a'), signal), path: join(root, source) }, signal, ...more },
    { host: hosts.host('b'), path: join(root, 'to', name) },
  )
const arrived = (): string[] => readdirSync(join(root, 'to')).toSorted()

test('a file arrives completely, also over an existing one, and no temporary file remains', async () => {
  const sent = { sizeBytes: bytes.length, sha256: sha256(bytes) }
  expect(await send('plain', { sha256: sha256(bytes) })).toEqual(sent)
  expect(await send('plain')).toEqual(sent)
  expect(readFileSync(join(root, 'to', 'plain')).equals(bytes)).toBe(true)
  expect(arrived()).toEqual(['plain'])
})

test('an encrypted file can be decrypted with the identity', async () => {
  const [identity, stranger] = [await generateX25519Identity(), await generateX25519Identity()]
  writeFileSync(join(root, 'identity'), `# of a test\n\n${identity}\n`)
  writeFileSync(join(root, 'stranger'), stranger)
  const through = encryptedTo([await identityToRecipient(identity)])
  const sent = await send('secret', { sha256: sha256(bytes), through })
  expect(sent.sha256).not.toBe(sha256(bytes))
  const back = await send('back', { through: await decryptWith(join(root, 'identity')) }, 'to/secret')
  expect(back.sha256).toBe(sha256(bytes))
  const wrong = send('never', { through: await decryptWith(join(root, 'stranger')) }, 'to/secret')
  await expect(wrong).rejects.toThrow(/Could not decrypt the backup with .*stranger/)
  expect(arrived()).toEqual(['back', 'plain', 'secret'])
})

test.each<[string, Partial<Sending>, RegExp]>([
  [
    'is not what it was said to be',
    { sha256: sha256(Buffer.from('x')) },
    /source on a was not read completely/,
  ],
  [
    'is not what should arrive',
    { arrives: sha256(Buffer.from('x')) },
    /Could not transfer .*never to b: its SHA-256/,
  ],
])('a file that %s is never renamed to its final name', async (_what, more, says) => {
  await expect(send('never', more)).rejects.toThrow(says)
  expect(arrived()).not.toContain('never')
  expect(arrived().filter((name) => name.includes('part'))).toEqual([])
})

test('an incomplete encrypted file is refused', async () => {
  writeFileSync(join(root, 'cut'), readFileSync(join(root, 'to', 'secret')).subarray(0, 1_000_000))
  const through = await decryptWith(join(root, 'identity'))
  await expect(send('never', { through }, 'cut')).rejects.toThrow(/Could not decrypt/)
  expect(arrived()).not.toContain('never')
})

test('a missing source is reported', async () => {
  await expect(send('never', { sha256: sha256(bytes) }, 'nothing')).rejects.toThrow(
    /nothing on a cannot be read: .*No such file/,
  )
})

test('invalid recipients and identities are reported', async () => {
  expect(() => encryptedTo(['age1nonsense'])).toThrow(/"age1nonsense" is not a valid age recipient/)
  await expect(decryptWith(join(root, 'nowhere'))).rejects.toThrow(/Could not read .*nowhere: ENOENT/)
  writeFileSync(join(root, 'empty'), '# nothing\n')
  await expect(decryptWith(join(root, 'empty'))).rejects.toThrow(/contains no age identity/)
})

const sendDirectly = (directory: string, expected: string) => {
  const context = { run: { key: directory }, step: 'step', signal, progress() {} } as unknown as ActionContext
  const file = { sizeBytes: bytes.length, sha256: expected }
  const from = { host: hosts.host('a'), path: join(root, 'source') }
  const to = { host: hosts.host('b'), path: join(root, directory, 'backup') }
  return sendBetweenHosts(context, { cluster: 'demo', from, file, bytesPerSecond: 0 }, to)
}

test('a file goes from host to host without the worker, and replaces what an interrupted attempt left', async () => {
  const relayed = jest.spyOn(SshHost.prototype, 'receiveFrom')
  for (const directory of [root, join(root, 'direct')]) {
    mkdirSync(join(directory, '.demo.transit'), { recursive: true })
    writeFileSync(join(directory, '.demo.transit', 'older'), 'x')
  }
  expect(await sendDirectly('direct', sha256(bytes))).toBe(true)
  expect(readFileSync(join(root, 'direct', 'backup')).equals(bytes)).toBe(true)
  expect(readdirSync(join(root, 'direct'))).toEqual(['backup'])
  expect(readdirSync(root)).not.toContain('.demo.transit')
  expect(relayed).not.toHaveBeenCalled()
})

test('a file that has changed on its host does not arrive directly', async () => {
  await expect(sendDirectly('changed', sha256(Buffer.from('other')))).rejects.toThrow(/still differs/)
  expect(readdirSync(join(root, 'changed'))).toEqual([])
})
