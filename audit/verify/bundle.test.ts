import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { all, record } from '../../test/support/record.ts'
import { type Anchor, anchorLine, readAnchors } from './anchor-line.ts'
import { openBundle } from './bundle-read.ts'
import { type BundleLine, writeBundle } from './bundle.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { link, noHash } from '../record/chain.ts'
import type { AuditEvent } from '../record/event.ts'
import { removeRuns } from './retention.ts'
import { seal } from './seal.ts'
import { openSealKey, type SealKey } from './seal-key.ts'
import { openSqliteStore } from '../record/sqlite.ts'
import type { Verification } from '../record/store.ts'
import { verify } from './verify.ts'

let directory: string
let path: string
let key: SealKey
let anchors: readonly Anchor[]

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-bundle-'))
  path = join(directory, 'a.quorate')
  key = openSealKey(join(directory, 'seal.pem'))
  const store = openSqliteStore(join(directory, 'audit.db'))
  await record(store, { run: 'other' })
  await seal(store, 'other', key)
  await record(store, { run: 'a', decidedBy: 'ben', prints: 'ü'.repeat(100_000) })
  await seal(store, 'a', key)
  await record(store, { run: 'gone' })
  await removeRuns(store, key, { what: { runs: ['gone'] }, dryRun: false, reason: 'a year', by: 'gc' })
  await writeBundle(store, 'a', path)
  await writeBundle(store, 'gone', join(directory, 'gone.quorate'))
  await expect(writeBundle(store, 'nobody', join(directory, 'n'))).rejects.toThrow(
    'Run nobody is not in the audit log.',
  )
  await expect(writeBundle(store, 'a', path)).rejects.toThrow(/Cannot write the bundle .*EEXIST/)
  anchors = readAnchors((await all(store.checkpoints())).map(anchorLine).join('\n'))
  await store.close()
})
afterAll(() => rmSync(directory, { recursive: true }))

const verified = async (
  file: string,
  more: { readonly anchors?: readonly Anchor[] } = {},
): Promise<Verification> => verify(await openBundle(file), { trusted: [key.publicKey], ...more })

test('a bundle can be verified with only the public key', async () => {
  expect(statSync(path).mode & 0o777).toBe(0o600)
  expect(await verified(path)).toMatchObject({ ok: true, events: 7, checkpoints: 1, wrong: [], notes: [] })
  expect(await verified(path, { anchors })).toMatchObject({ ok: true, anchored: 1, wrong: [] })
})

test('the bundle of a removed run has a note', async () => {
  const { ok, events, notes } = await verified(join(directory, 'gone.quorate'))
  expect({ ok, events }).toEqual({ ok: true, events: 0 })
  expect(notes[0]?.message).toMatch(/was removed on .* by gc: a year/)
})

describe('verification finds', () => {
  const lines = (): BundleLine[] =>
    gunzipSync(readFileSync(path))
      .toString()
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as BundleLine)

  /** Modifies the lines and corrects the final line count, as a careful attacker would. */
  async function attacked(change: (lines: BundleLine[]) => BundleLine[], more = {}): Promise<Verification> {
    const changed = change(lines()).filter(({ kind }) => kind !== 'end')
    const file = join(directory, 'attacked')
    const text = [...changed, { kind: 'end', lines: changed.length }].map(
      (line) => `${JSON.stringify(line)}\n`,
    )
    writeFileSync(file, gzipSync(text.join('')))
    return verified(file, more)
  }

  const isEvent = (seq: number) => (line: BundleLine) =>
    line.kind === 'event' && (JSON.parse(line.text) as AuditEvent).seq === seq

  function rehashed(lines: readonly BundleLine[], change: (event: AuditEvent) => AuditEvent): BundleLine[] {
    let prev = noHash
    return lines.map((line) => {
      if (line.kind !== 'event') return line
      const text = canonicalText(change(JSON.parse(line.text) as AuditEvent))
      prev = link(prev, text)
      return { ...line, text, hash: prev }
    })
  }

  test.each<[string, (lines: BundleLine[]) => BundleLine[], number | undefined, RegExp]>([
    ['an event deleted', (all) => all.filter((line) => !isEvent(3)(line)), 3, /Event 3 is missing/],
    [
      'the tail cut off',
      (all) => all.filter((line) => !isEvent(7)(line)),
      7,
      /Event 7 is missing: checkpoint 2/,
    ],
    [
      'a duplicated event',
      (all) => all.flatMap((line) => (isEvent(3)(line) ? [line, line] : [line])),
      4,
      /Found event 3 where event 4 was expected/,
    ],
    [
      'two swapped',
      (all) => {
        const [two, three] = [all.find(isEvent(2)), all.find(isEvent(3))]
        return all.map((line) => (isEvent(2)(line) ? three : isEvent(3)(line) ? two : line) ?? line)
      },
      2,
      /Event 2 is missing/,
    ],
    [
      'an event changed, with all hashes after it',
      (all) =>
        rehashed(all, (event) =>
          event.name === 'run.began' ? { ...event, data: { ...event.data, by: 'eve' } } : event,
        ),
      7,
      /The events up to 7 were rewritten/,
    ],
    [
      'a blob removed',
      (all) => all.filter(({ kind }) => kind !== 'blob'),
      1,
      /the blob [0-9a-f]{64} is missing/,
    ],
    [
      'a blob changed',
      (all) => all.map((line) => (line.kind === 'blob' ? { ...line, base64: 'AAAA' } : line)),
      1,
      /the blob [0-9a-f]{64} does not match its digest/,
    ],
    [
      'another blob with the same digest before it',
      (all) =>
        all.flatMap((line): BundleLine[] =>
          line.kind === 'blob' ? [{ ...line, base64: 'AAAA' }, line] : [line],
        ),
      1,
      /the blob [0-9a-f]{64} does not match its digest/,
    ],
    [
      'another public key',
      (all) =>
        all.map((line) =>
          line.kind === 'checkpoint'
            ? { ...line, publicKey: openSealKey(join(directory, 'eve.pem')).publicKey }
            : line,
        ),
      undefined,
      /its signature does not match its text and public key/,
    ],
    [
      'another run in the header',
      (all) => all.map((line) => (line.kind === 'quorate-audit-bundle' ? { ...line, run: 'other' } : line)),
      undefined,
      /specifies a different run/,
    ],
  ])('%s', async (_what, change, seq, message) => {
    const { ok, wrong } = await attacked(change)
    expect(ok).toBe(false)
    if (seq !== undefined) expect(wrong[0]).toMatchObject({ run: 'a', seq })
    expect(wrong.map((finding) => finding.message).join('\n')).toMatch(message)
  })

  test.each([
    ['text', 'x'],
    ['hash', noHash],
    ['signature', 'AAAA'],
    ['publicKey', 'x'],
  ])('the %s of a checkpoint changed', async (field, value) => {
    const said = await attacked((all) =>
      all.map((line) => (line.kind === 'checkpoint' ? { ...line, [field]: value } : line)),
    )
    expect(said.ok).toBe(false)
  })

  test('a missing checkpoint, but only with an anchor', async () => {
    const without = (all: BundleLine[]): BundleLine[] => all.filter(({ kind }) => kind !== 'checkpoint')
    const alone = await attacked(without)
    expect(alone).toMatchObject({ ok: true, checkpoints: 0 })
    expect(alone.notes[0]?.message).toMatch(/has finished but is not sealed yet/)
    const { wrong } = await attacked(without, { anchors })
    expect(wrong[0]?.message).toMatch(
      /Checkpoint 2 of run a .* has an anchor but is missing from the audit log/,
    )
  })
})

describe('an invalid file is rejected', () => {
  const whole = (): Buffer => gunzipSync(readFileSync(path))
  test.each<[string, () => Buffer, RegExp]>([
    ['an empty file', () => Buffer.alloc(0), /is not a valid bundle: (unexpected end of file|it is empty)/],
    ['an empty archive', () => gzipSync(''), /it is empty/],
    ['plain text', () => Buffer.from('hello'), /incorrect header check/],
    ['cut in the middle of the archive', () => readFileSync(path).subarray(0, 400), /unexpected end of file/],
    ['cut in the middle of a line', () => gzipSync(whole().subarray(0, -5)), /the last line is incomplete/],
    [
      'without its end',
      () => gzipSync(whole().subarray(0, whole().lastIndexOf('{"kind":"end"'))),
      /the end marker is missing/,
    ],
    [
      'with more after its end',
      () => gzipSync(Buffer.concat([whole(), Buffer.from('{"kind":"end","lines":3}\n')])),
      /line \d+ comes after the end marker/,
    ],
    [
      'another version',
      () => gzipSync('{"kind":"quorate-audit-bundle","v":2,"run":"a"}\n'),
      /line 1 is invalid/,
    ],
    [
      'fields that are not its own',
      () => gzipSync('{"kind":"quorate-audit-bundle","v":1,"run":"a","x":1}\n'),
      /line 1 is invalid/,
    ],
    [
      'bytes that are not text',
      () => gzipSync(Buffer.from([0xff, 0xfe, 0x0a])),
      /encoded data was not valid/,
    ],
    [
      'a line without an end',
      () => gzipSync(Buffer.alloc(129 * 1024 ** 2, 'x'), { level: 1 }),
      /a line is longer than/,
    ],
  ])('%s', async (_what, content, message) => {
    const file = join(directory, 'hostile')
    writeFileSync(file, content())
    await expect(openBundle(file)).rejects.toMatchObject({
      name: 'StoreError',
      message: expect.stringMatching(message),
    })
  })

  test('a missing file', async () => {
    await expect(openBundle(join(directory, 'nothing'))).rejects.toThrow(/ENOENT/)
  })
})
