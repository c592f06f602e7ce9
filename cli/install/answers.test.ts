import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import type { Flags } from '../command.ts'
import { readVariablesFile } from '../settings.ts'
import { answersOf, readAnswers } from './answers.ts'
import { daysLeft, openAuthority, readCertificate } from './certificates.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-answers-'))
afterAll(() => rmSync(root, { recursive: true }))

const flagsOf = (given: Readonly<Record<string, string>>): Flags => ({
  text: (name) => given[name],
  texts: (name) => [given[name] ?? []].flat(),
  on: (name) => name in given,
})
const valid = {
  inventory: 'i',
  url: 'https://q.example',
  operators: 'ada,grace',
  issuer: 'https://id.example/a',
  'client-id': 'q',
}

test.each<Record<string, string>>([
  { url: 'http://q.example' },
  { url: 'https://q.example/path' },
  { operators: 'ada' },
  { operators: 'ada,../b' },
  { operators: 'ada,console' },
  { 'client-id': "a'\nB=1" },
  { postgres: 'postgres://admin:secret@db/postgres' },
  { with: 'irc' },
  { helm: 'out' },
])('%j is refused', (wrong) => {
  expect(answersOf(flagsOf(valid), root, undefined).url).toBe(valid.url)
  expect(() => answersOf(flagsOf({ ...valid, ...wrong }), root, undefined)).toThrow(
    expect.objectContaining({ name: 'UsageError' }),
  )
})

test('several mistakes are reported together', () => {
  const flags = flagsOf({ ...valid, url: 'q.example', issuer: 'id', emergency: 'bob' })
  expect(() => answersOf(flags, root, undefined)).toThrow(/--url.*--issuer.*--emergency/s)
})

test('install/1 can be extended, but not changed', () => {
  const team = {
    operators: ['ada', 'grace'],
    backups: [],
    emergency: [],
    operatorGroups: [],
    auditorGroups: [],
  }
  const stored = {
    format: 'install/1',
    target: 'systemd',
    url: valid.url,
    issuer: valid.issuer,
    clientId: 'q',
    extras: [],
    team,
  }
  writeFileSync(join(root, 'install.json'), JSON.stringify(stored))
  const again = (given: Record<string, string>) => answersOf(flagsOf(given), root, readAnswers(root))
  expect(again({ operators: 'bob' })).toEqual({
    ...stored,
    team: { ...team, operators: ['ada', 'grace', 'bob'] },
  })
  expect(() => again({ url: 'https://other.example' })).toThrow(valid.url)
})

test('a certificate is renewed for a new name or CA, without its private key', () => {
  const issue = (host: string) => {
    openAuthority(join(root, 'authority'), () => undefined)(root, {
      name: 'proxy',
      usage: 'serverAuth',
      host,
    })
    return readCertificate(join(root, 'tls.crt'))
  }
  const first = issue('a.example')
  rmSync(join(root, 'tls.key'))
  expect(issue('a.example')?.serialNumber).toBe(first?.serialNumber)
  const second = issue('192.0.2.1')
  expect(second?.checkIP('192.0.2.1')).toBe('192.0.2.1')
  rmSync(join(root, 'authority/ca.key'))
  const third = issue('192.0.2.1')
  expect(third?.serialNumber).not.toBe(second?.serialNumber)
  expect(first && third?.publicKey.equals(first.publicKey) && Math.round(daysLeft(third))).toBe(397)
})

test('settings are read as people save them', () => {
  writeFileSync(join(root, 'a.env'), "\uFEFF# note\r\nA='x#=y'\r\n\r\nB=''\r\nC=./key.pem\r\n")
  expect(readVariablesFile(join(root, 'a.env'))).toEqual({ A: 'x#=y', B: '', C: join(root, 'key.pem') })
})
