import { expect, test } from '@jest/globals'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readVariablesFile } from '../../cli/settings.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { resolveSecret } from './redact/secret-value.ts'
import { decoded, encodedLike } from './text-file.ts'
import { workerFiles } from '../engine/execute/worker-files.ts'

const text = 'name: café € 😀\n'
const utf16 = (content: string) => Buffer.from(content, 'utf16le')
const latin = Buffer.from('# café\n', 'latin1')

test.each([
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\uFEFF${text}`)],
  ['UTF-16 with a byte-order mark', utf16(`\uFEFF${text}`)],
  ['big-endian UTF-16', utf16(`\uFEFF${text}`).swap16()],
])('%s is decoded, and encoded back to the same bytes', (_what, bytes) => {
  expect(decoded(bytes)).toBe(text)
  expect(encodedLike(bytes, text)).toEqual(bytes)
})

test('a file with invalid bytes is not replaced', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-encoding-'))
  const file = join(directory, 'inventory.yaml')
  const former = Buffer.concat([Buffer.from(text), latin])
  writeFileSync(file, former)
  await expect(workerFiles.replace(file, decoded(former), `${file}.before`)).rejects.toThrow(
    /line 2 has a character that is not valid UTF-8/,
  )
  expect(readFileSync(file)).toEqual(former)
  rmSync(directory, { recursive: true })
})

test.each([
  [utf16('A=secret'), 'UTF-16 without a byte-order mark'],
  [Buffer.from('A=pässwort\r\n', 'latin1'), 'not valid UTF-8'],
  [Buffer.concat([Buffer.from('A=pässwort\r\n'), latin]), undefined],
])('a secret or a setting is read intact or refused (%#)', async (bytes, cause) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-encoding-'))
  const file = join(directory, 'secret')
  writeFileSync(file, bytes)
  const secret = await resolveSecret(`file:${file}`, 'password').catch(messageOf)
  const setting = await (async () => `A=${readVariablesFile(file)['A']}`)().catch(messageOf)
  for (const result of [secret, setting]) expect(result).toContain(cause ?? 'A=pässwort')
  rmSync(directory, { recursive: true })
})

test('lines may end with a carriage return alone, and a file may be empty', () => {
  expect(decoded(Buffer.from('a: 1\rb: 2\r'))).toBe('a: 1\nb: 2\n')
  expect(decoded(Buffer.from('a: 1\r\nb: 2\r\n'))).toBe('a: 1\r\nb: 2\r\n')
  expect(decoded(Buffer.alloc(0))).toBe('')
})

test('a replaced file keeps its encoding, and its first version stays', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-encoding-'))
  const file = join(directory, 'inventory.yaml')
  const former = utf16('\uFEFFmembers: { m1: h1 }\r\n')
  writeFileSync(file, former)
  await workerFiles.replace(file, 'members: { m1: h2 }\r\n', `${file}.before`)
  expect(readFileSync(file)).toEqual(utf16('\uFEFFmembers: { m1: h2 }\r\n'))
  await workerFiles.replace(file, 'members: { m1: h3 }\r\n', `${file}.before`)
  expect(readFileSync(`${file}.before`)).toEqual(former)
  rmSync(directory, { recursive: true })
})
