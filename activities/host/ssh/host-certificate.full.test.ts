import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { judgeHostCertificate } from './host-certificate.ts'

// OpenSSH's own ssh-keygen makes the keys and the certificates.

const directory = mkdtempSync(join(tmpdir(), 'quorate-certificates-'))
const keygen = (...words: readonly string[]) =>
  execFileSync('ssh-keygen', ['-q', ...words], { cwd: directory })
const line = (name: string): string => readFileSync(join(directory, `${name}.pub`), 'utf8').trim()
const blob = (name: string): Buffer => Buffer.from(line(name).split(' ')[1] ?? '', 'base64')

const keys = { ed25519: '-t ed25519', rsa: '-t rsa -b 1024', p256: '-t ecdsa', p521: '-t ecdsa -b 521' }

beforeAll(() => {
  for (const [name, type] of Object.entries({ ...keys, host: keys.ed25519 }))
    keygen(...type.split(' '), '-N', '', '-f', name)
})
afterAll(() => rmSync(directory, { recursive: true, force: true }))

function signed(words: string, key = 'host'): Buffer {
  keygen('-I', 'id', ...words.split(' '), `${key}.pub`)
  return blob(`${key}-cert`)
}

const judge = (certificate: Buffer, knownHosts = `@cert-authority *.example ${line('ed25519')}`) =>
  judgeHostCertificate(certificate, { knownHosts, address: 'db1.example', port: 2222 }, Date.now())

test.each(Object.keys(keys))('an authority and a host may have a key of the type %s', (name) => {
  const certificate = signed(`-h -n db0.example,db1.example -s ${name}`, name)
  const knownHosts = `@cert-authority [db1.example]:2222 ${line(name)}`
  expect(judge(certificate, knownHosts)).toEqual({ key: blob(name) })
  const changed = Buffer.from(certificate.toString('latin1').replace('db0.example', 'db2.example'), 'latin1')
  expect(judge(changed, knownHosts)).toEqual({ why: expect.stringContaining('signature') })
})

test.each([
  ['-h -n db2.example -s ed25519', 'is for ["db2.example"], not for db1.example'],
  ['-h -s ed25519', 'is for []'],
  ['-n db1.example -s ed25519', 'is that of a user'],
  ['-h -n db1.example -s p256', 'is from another authority'],
  ['-h -n db1.example -s ed25519 -V -2d:-1d', 'expired at'],
  ['-h -n db1.example -s ed25519 -V +1d:+2d', 'is not valid yet'],
  ['-h -n db1.example -s ed25519 -O critical:more=yes', 'has critical options'],
])('a certificate made with %s does not count', (words, why) => {
  expect(judge(signed(words))).toEqual({ why: expect.stringContaining(why) })
})

test('a certificate does not count with SHA-1, if it is revoked, for other hosts, or if it is cut off', () => {
  const certificate = signed('-h -n *.example -s ed25519')
  const authority = `@cert-authority * ${line('ed25519')}`
  expect(judge(certificate, authority)).toEqual({ key: blob('host') })
  for (const name of ['ed25519', 'host', 'host-cert'])
    expect(judge(certificate, `${authority}\n@revoked * ${line(name)}`)).toEqual({
      why: expect.stringContaining('revoked'),
    })
  expect(judge(certificate, `@cert-authority *.other ${line('ed25519')}`)).toHaveProperty('why')
  expect(judge(certificate, `* ${line('ed25519')}`)).toHaveProperty('why')
  expect(judge(certificate.subarray(0, -1))).toEqual({ why: 'its certificate cannot be read' })
  expect(judge(signed('-h -n db1.example -s rsa -t ssh-rsa'), `@cert-authority * ${line('rsa')}`)).toEqual({
    why: expect.stringContaining('SHA-1'),
  })
})
