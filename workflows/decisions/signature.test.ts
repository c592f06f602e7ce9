import { generateKeyPairSync, sign } from 'node:crypto'
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { openSigningKey } from '../../client/signing.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import { decisionStatement, type SignedDecision, signedText } from '../../dsl/policy/signed.ts'
import { checkSignature, type SentDecision } from './signature.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-signature-'))
afterAll(() => rmSync(directory, { recursive: true }))

const chat = openSigningKey(join(directory, 'chat.pem'), 'chat')
const ada = openSigningKey(join(directory, 'ada.pem'), 'ada')
const stranger = openSigningKey(join(directory, 'stranger.pem'), 'stranger')
const policy: Policy = {
  roles: {},
  decisions: {},
  unsigned: 'refuse',
  requesterApproves: false,
  signers: { chat: { key: chat.publicKey }, ada: { key: ada.publicKey, people: ['ada'] } },
}
const nowMs = Date.UTC(2026, 0, 2, 3, 4, 5)
const hash = '0123456789abcdef'
const decision = {
  run: { id: 'run-1', key: 'key-1' },
  decision: 'approve',
  update: 'update-1',
  atMs: nowMs,
  argument: { by: 'ada', step: 'ok', ask: 1, hash, comment: 'schön 👍', door: 'cli', typed: 'h1' },
} as const

const sent = (by: typeof chat, signed: SignedDecision & { atMs: number } = decision): SentDecision => ({
  ...signed,
  argument: { ...signed.argument, signature: by.sign(decisionStatement(signed), signed.atMs) },
  policy,
  nowMs,
})
const whyOf = (one: SentDecision): string => {
  const vouched = checkSignature(one)
  if (vouched.ok) throw new Error('It was taken.')
  return vouched.why
}

test('a signer may sign for the people that the policy lists', () => {
  expect(checkSignature(sent(chat))).toEqual({ ok: true, signer: 'chat' })
  expect(checkSignature(sent(ada))).toEqual({ ok: true, signer: 'ada' })
})

test('empty fields do not change the signature', () => {
  const signed = sent(chat, { ...decision, argument: { ...decision.argument, comment: '' } })
  const { comment: _comment, ...rest } = signed.argument
  expect(checkSignature({ ...signed, argument: rest })).toMatchObject({ ok: true })
})

const good = sent(chat)
const signature = chat.sign(decisionStatement(decision), nowMs)
test.each<[string, Partial<SentDecision>]>([
  ['run', { run: { id: 'run-2', key: 'key-1' } }],
  ['execution', { run: { id: 'run-1', key: 'key-2' } }],
  ['decision', { decision: 'abort' }],
  ['update', { update: 'update-2' }],
  ...Object.entries({
    by: 'grace',
    step: 'other',
    ask: 2,
    hash: 'f'.repeat(16),
    comment: '',
    door: 'chat:matrix',
    value: false,
    typed: 'h2',
    reason: 'more',
    covers: { request: true },
    emergency: true,
    signature: { ...signature, atMs: nowMs + 1 },
  }).map(([name, value]): [string, Partial<SentDecision>] => [
    name,
    { argument: { ...good.argument, [name]: value } },
  ]),
  ['value', { argument: { ...good.argument, signature: { ...signature, value: `${'A'.repeat(86)}==` } } }],
])('a signature does not count for another %s', (_what, other) => {
  expect(whyOf({ ...good, ...other })).toMatch(/^The signature of "chat" does not match this decision/)
})

test.each<[string, SentDecision, RegExp]>([
  [
    'nobody',
    { ...good, argument: decision.argument },
    /^This run accepts only signed decisions\. .*QUORATE_KEY/,
  ],
  [
    'a stranger',
    sent(stranger),
    /"stranger" is not in the policy that applies to this run, which lists chat and ada/,
  ],
  [
    'a name every object has',
    sent({ ...chat, sign: () => ({ ...signature, signer: 'constructor' }) }),
    /not in the policy that applies to this run/,
  ],
  [
    'a stranger in the name of another',
    sent({ ...chat, sign: (...one) => ({ ...stranger.sign(...one), signer: 'chat' }) }),
    /^The signature of/,
  ],
  [
    'one person for another',
    sent(ada, { ...decision, argument: { ...decision.argument, by: 'grace' } }),
    /^"ada" can sign for ada, not for grace\.$/,
  ],
  ['somebody for nobody', sent(chat, { ...decision, argument: {} }), /must identify the user/],
  ['somebody long ago', sent(chat, { ...decision, atMs: nowMs - 300_001 }), /signed at 2026-01-02T02:59:04Z/],
  ['somebody in a time to come', sent(chat, { ...decision, atMs: nowMs + 60_001 }), /check the clocks/],
])('a decision signed by %s is refused', (_who, one, sentence) => expect(whyOf(one)).toMatch(sentence))

test('a policy may accept unsigned decisions, but never invalid signatures', () => {
  const lax: Policy = { ...policy, unsigned: 'accept' }
  expect(checkSignature({ ...good, argument: { by: 'ada' }, policy: lax })).toEqual({ ok: true })
  expect(whyOf({ ...sent(stranger), policy: lax })).toMatch(/not in the policy that applies to this run/)
})

test.each([undefined, { roles: {}, decisions: {} }])('without signers, no signature is needed', (none) => {
  expect(checkSignature({ ...good, policy: none })).toEqual({ ok: true })
  expect(checkSignature({ ...good, argument: {}, policy: none })).toEqual({ ok: true })
})

test('a weak key is refused', () => {
  // With the identity point as the key, the signature (identity, 0) is valid for any text under lax verification.
  const one = Buffer.from([1, ...Array<number>(31).fill(0)])
  const value = Buffer.concat([one, Buffer.alloc(32)]).toString('base64')
  const weak: Policy = { ...policy, signers: { chat: { key: `ed25519:${one.toString('base64')}` } } }
  const forged = { ...good.argument, signature: { ...signature, value } }
  expect(whyOf({ ...good, argument: forged, policy: weak })).toMatch(/^The signature of/)
})

test('a key is created once, and only its owner can read it', () => {
  const file = join(directory, 'new', 'key.pem')
  const made = openSigningKey(file, 'ada')
  expect(statSync(file).mode & 0o777).toBe(0o600)
  expect(openSigningKey(file, 'ada').publicKey).toBe(made.publicKey)
  expect(made.publicKey).toMatch(/^ed25519:[A-Za-z0-9+/]{43}=$/)
  writeFileSync(join(directory, 'open.pem'), 'x', { mode: 0o644 })
  expect(() => openSigningKey(join(directory, 'open.pem'), 'ada')).toThrow(
    /^The decision signing key cannot be used: .*Expected an Ed25519 private key .*open\.pem/,
  )
})

test('the signed text is plain JSON, so that other clients can sign too', () => {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519')
  const text = signedText(decisionStatement(decision), { signer: 'chat', atMs: nowMs })
  expect(JSON.parse(text)).toEqual({ format: 'quorate-decision/1', signer: 'chat', ...decision })
  const key = `ed25519:${publicKey.export({ type: 'spki', format: 'der' }).subarray(-32).toString('base64')}`
  const own = {
    signer: 'chat',
    atMs: nowMs,
    value: sign(null, Buffer.from(text), privateKey).toString('base64'),
  }
  expect(
    checkSignature({
      ...good,
      argument: { ...decision.argument, signature: own },
      policy: { ...policy, signers: { chat: { key } } },
    }),
  ).toMatchObject({ ok: true })
})
