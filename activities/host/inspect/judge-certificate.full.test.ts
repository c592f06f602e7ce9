import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { createAuthority } from '../../../lab/hosts/pki.ts'
import { runCommand } from '../../../lab/programs/run-command.ts'
import { certificateProblems, expiryOf } from './judge-certificate.ts'

const dayMs = 86_400_000
let directory: string
const text = (name: string) => readFileSync(join(directory, name), 'utf8')

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-certificate-'))
  const [ours, theirs] = await Promise.all([
    createAuthority(join(directory, 'ours'), 'ours'),
    createAuthority(join(directory, 'theirs'), 'theirs'),
  ])
  const subject = { commonName: 'm1', names: ['10.0.0.4', 'h4.example', 'fd00::4'] }
  await Promise.all([
    ours.issue(join(directory, 'm1'), subject, 10),
    theirs.issue(join(directory, 'stranger'), subject, 10),
    runCommand(
      'openssl',
      [
        'req',
        '-x509',
        '-config',
        '/dev/null',
        '-subj',
        '/CN=m1',
        '-days',
        '10',
        '-noenc',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:prime256v1',
        '-keyout',
        join(directory, 'server.key'),
        '-out',
        join(directory, 'server.crt'),
        '-addext',
        'subjectAltName=IP:10.0.0.4',
        '-addext',
        'extendedKeyUsage=serverAuth',
        '-CA',
        ours.certificate,
        '-CAkey',
        ours.key,
      ],
      { timeoutMs: 30_000 },
    ),
  ])
})

afterAll(() => rmSync(directory, { recursive: true, force: true }))

interface Case {
  readonly file?: string
  readonly address?: string
  readonly inDays?: number
  readonly spareDays?: number
  readonly authority?: string
}

const problems = ({
  file = 'm1.crt',
  address = '10.0.0.4',
  inDays = 0,
  spareDays = 0,
  authority = text('theirs/ca.crt') + text('ours/ca.crt'),
}: Case) =>
  certificateProblems({
    where: 'it',
    pem: text(file),
    address,
    nowMs: Date.now() + inDays * dayMs,
    spareMs: spareDays * dayMs,
    authority: { where: 'ca.crt', pem: authority },
  })

test.each(['10.0.0.4', 'h4.example', 'fd00::4'])('a trusted certificate for %s has no problem', (address) => {
  const authority = { where: 'ca.crt', pem: text('ours/ca.crt') }
  const pem = text('m1.crt')
  expect(certificateProblems({ where: 'it', pem, address, authority, nowMs: Date.now() })).toEqual([])
})

test.each<[string, Case, RegExp]>([
  [
    'for another address',
    { address: '10.0.0.5' },
    /^it is not valid for 10\.0\.0\.5 \(it covers .*10\.0\.0\.4.*\)/,
  ],
  ['for another name', { address: 'h5.example' }, /^it is not valid for h5\.example/],
  ['that has expired', { inDays: 11 }, /^it expired on \d{4}-\d\d-\d\d\. Renew it\.$/],
  ['that is not valid yet', { inDays: -1 }, /^it is not valid before/],
  ['that expires soon', { spareDays: 11 }, /^it expires on \d{4}-\d\d-\d\d\. Renew it\.$/],
  ['for servers only', { file: 'server.crt' }, /^it is not valid for client authentication/],
  ['without an authority', { authority: '' }, /^ca\.crt contains no valid PEM certificate/],
  ['that is a key', { file: 'm1.key' }, /^it contains no valid PEM certificate/],
])('a certificate %s has one problem', (_what, given, problem) => {
  expect(problems(given)).toEqual([expect.stringMatching(problem)])
})

test('the problem of a certificate from another authority names the trusted one', () => {
  const authority = { where: 'ca.crt of h1', pem: text('ours/ca.crt') }
  const pem = text('stranger.crt')
  expect(
    certificateProblems({ where: 'it', pem, address: '10.0.0.4', authority, nowMs: Date.now() }),
  ).toEqual(['it was not signed by ca.crt of h1, which the other members trust. Reissue it from that CA.'])
})

test('expiryOf returns the end of a certificate', () => {
  const inDays = ((expiryOf(text('m1.crt')) ?? 0) - Date.now()) / dayMs
  expect(inDays).toBeGreaterThan(9)
  expect(inDays).toBeLessThan(11)
  expect(expiryOf('nothing')).toBeUndefined()
})
