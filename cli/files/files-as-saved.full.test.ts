import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decoded } from '../../activities/common/text-file.ts'
import { readCustomAction } from '../../dsl/compile/own-action.ts'
import { readInventory } from '../../dsl/inventory/inventory-file.ts'
import { readPolicy } from '../../dsl/policy/policy.ts'
import type { Checked } from '../../dsl/yaml/problem.ts'
import { compile } from '../../test/support/samples/runbook.ts'
import { readTests } from '../../runbook-tests/read-tests.ts'
import { quorate } from '../../test/support/command.ts'

/** One file of each user-written kind. Each has content that every transformation below affects. */
const files = {
  'inventory.yaml': `inventory: 1
defaults:
  etcd: { service: { manager: systemd } }
hosts:
  h1: { address: 10.0.0.1, ssh: { sudo: true } }
clusters:
  demo:
    members: { m1: h1 } # the café
`,
  'book.yaml': `runbook: 1
name: look-around
title: Look around in the café
inputs:
  cluster: { type: cluster, required: true }
steps:
  - uses: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
`,
  'policy.yaml': `roles:
  operator: [ada, René]
decisions:
  approve: operator
requesterApproves: true
`,
  'book.test.yaml': `inputs: { cluster: demo }
tests:
  - name: it looks around in the café
    given: { etcd.inspect: { healthy: true } }
    expect: { end: done }
`,
  'act.yaml': `action: 1
name: node.look
title: look at the café
description: Looks at it.
effect: read
inputs:
  host: { description: The host }
  token: { description: A token, secret: true }
run: [echo, café]
`,
}
type Name = keyof typeof files
const names: readonly Name[] = ['inventory.yaml', 'book.yaml', 'policy.yaml', 'book.test.yaml', 'act.yaml']

const readers: Readonly<Record<Name, (text: string) => Checked<unknown>>> = {
  'inventory.yaml': (text) => readInventory({ file: 'f', text, baseDirectory: '/', home: '/' }),
  'book.yaml': (text) => compile(text),
  'policy.yaml': (text) => readPolicy('f', text),
  'act.yaml': (text) => readCustomAction('f', text),
  'book.test.yaml': (text) => {
    const read = readTests('f', text)
    return read.ok ? { ok: true, value: read.value.tests.map(({ node: _place, ...rest }) => rest) } : read
  },
}

/** Parses a file and drops source positions, which a byte-order mark or different line endings can shift. */
const meaning = (name: Name, bytes: Buffer): unknown => {
  const read = readers[name](decoded(bytes))
  const places = new Set(['at', 'line', 'column'])
  return JSON.parse(JSON.stringify(read, (key, value: unknown) => (places.has(key) ? undefined : value)))
}

const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')

test.each<[string, (text: string) => Buffer | string]>([
  ['with a byte-order mark', (text) => `\uFEFF${text}`],
  ['in UTF-16', utf16],
  ['in big-endian UTF-16', (text) => utf16(text).swap16()],
  ['with Windows line ends', (text) => text.replaceAll('\n', '\r\n')],
  ['with two kinds of line ends', (text) => text.replace('\n', '\r\n')],
  ['with old Mac line ends', (text) => text.replaceAll('\n', '\r')],
  ['without a last line end', (text) => text.trimEnd()],
  ['with blanks at the ends of lines', (text) => text.replaceAll('\n', '  \n')],
  ['with a document marker', (text) => `---\n${text}`],
  ['with a True in another case', (text) => text.replaceAll('true', 'True')],
  [
    'with a comment in Windows-1252',
    (text) => Buffer.concat([Buffer.from('# caf\xE9\n', 'latin1'), Buffer.from(text)]),
  ],
])('%s every file means the same', (_what, saved) => {
  for (const name of names) {
    const clean = meaning(name, Buffer.from(files[name]))
    expect(clean).toMatchObject({ ok: true })
    expect(meaning(name, Buffer.from(saved(files[name])))).toEqual(clean)
  }
})

const latin = (text: string) => Buffer.from(text, 'latin1')
const replaced = (from: string | RegExp, to: string) => (text: string) => text.replace(from, to)

test.each<[string, readonly Name[], (text: string) => Buffer | string, RegExp]>([
  [
    'Windows-1252',
    ['book.yaml', 'policy.yaml', 'book.test.yaml'],
    latin,
    /^\d:\d+ ENCODING This character is not valid UTF-8/,
  ],
  ['no text', ['policy.yaml'], replaced('René', 'a\0b'), /^2:\d+ ENCODING The file contains a NUL byte/],
  [
    'UTF-16 without a mark',
    names,
    (text) => utf16(text).subarray(2),
    /^1:2 ENCODING .* without a byte-order mark/,
  ],
  [
    'big-endian UTF-16 without a mark',
    names,
    (text) => utf16(text).swap16().subarray(2),
    /^1:1 ENCODING .* without a byte-order mark/,
  ],
  [
    'no-break spaces',
    names,
    replaced(/^(\w+:) /m, '$1\u00A0'),
    /^\d:\d+ .* Column \d+ is a non-breaking space/,
  ],
  [
    'no-break spaces at the left',
    names,
    replaced(/^ {2}/m, '\u00A0\u00A0'),
    /^\d:1 .* Column 1 is a non-breaking space/,
  ],
  [
    'no-break spaces in braces',
    ['inventory.yaml'],
    replaced('sudo: ', 'sudo:\u00A0'),
    /UNKNOWN_KEY .* Column 40 is a non-breaking/,
  ],
  ['tabs', names, replaced(/^ {2}/m, '\t'), /^\d:1 YAML_SYNTAX .*Tabs/],
  ['the fence of a page', names, (text) => `\`\`\`yaml\n${text}\`\`\`\n`, /^1:1 YAML_SYNTAX .* Delete it/],
  [
    'curly quotes',
    ['inventory.yaml'],
    replaced('10.0.0.1', '“10.0.0.1”'),
    /WRONG_VALUE .* is a typographic quote \(“\): .* Use 10\.0\.0\.1\./,
  ],
  [
    'curly quotes',
    ['policy.yaml'],
    replaced('approve: operator', 'approve: “operator”'),
    /WRONG_VALUE .* is a typographic quote \(“\)/,
  ],
  [
    'curly quotes',
    ['book.yaml'],
    replaced("'${{ inputs.cluster }}'", "'${{ inputs[“cluster”] }}'"),
    /EXPRESSION_SYNTAX .* is a typographic quote \(“\)/,
  ],
  [
    'full-width letters',
    ['book.test.yaml'],
    replaced('done', 'ｄone'),
    /WRONG_VALUE .* is a full-width ｄ: use d/,
  ],
  [
    'another letter case',
    ['book.test.yaml'],
    replaced('done', 'Done'),
    /WRONG_VALUE .* Did you mean "done"\?/,
  ],
  [
    'another letter case',
    ['policy.yaml'],
    replaced('approve: o', 'approve: O'),
    /WRONG_VALUE .* Did you mean "operator"\?/,
  ],
  [
    'another letter case',
    ['inventory.yaml'],
    replaced('m1: h1', 'm1: H1'),
    /UNKNOWN_HOST .* Did you mean "h1"\?/,
  ],
  [
    'another letter case',
    ['book.yaml', 'inventory.yaml'],
    (text) => text.charAt(0).toUpperCase() + text.slice(1),
    /Did you mean "\w+"\?/,
  ],
  [
    'a number in quotes',
    ['book.yaml', 'inventory.yaml'],
    replaced(': 1', ': "1"'),
    /WRONG_VALUE .* Remove the quotes\./,
  ],
  [
    'true in quotes',
    ['inventory.yaml', 'policy.yaml'],
    replaced('true', '"true"'),
    /WRONG_TYPE .* Remove the quotes\./,
  ],
])('%s in %j: the cause is named', (_what, of, saved, expected) => {
  for (const name of of) {
    const read = readers[name](decoded(Buffer.from(saved(files[name]))))
    const said = read.ok
      ? []
      : read.problems.map(
          ({ from, code, message, hint = '' }) => `${from.line}:${from.column} ${code} ${message} ${hint}`,
        )
    expect(said).toContainEqual(expect.stringMatching(expected))
  }
})

describe('lint', () => {
  let directory: string
  beforeAll(() => void (directory = mkdtempSync(join(tmpdir(), 'quorate-saved-'))))
  afterAll(() => rmSync(directory, { recursive: true }))

  test('takes each file as what it is, however it was saved', async () => {
    for (const name of names) writeFileSync(join(directory, name), utf16(files[name]))
    expect(await quorate(['lint', directory])).toEqual({ code: 0, out: 'All 5 files are valid.' })
    const renamed = join(directory, 'site.yaml')
    writeFileSync(renamed, files['policy.yaml'].replace('approve:', 'aprove:'))
    const { code, out } = await quorate(['lint', renamed])
    expect(out).toContain('site.yaml:4:3 UNKNOWN_KEY\n  "decisions" does not accept the key "aprove".')
    expect(code).toBe(2)
  })

  test('takes the inventory files of a directory together, unless each is a whole one', async () => {
    const parts = join(directory, 'parts')
    const write = (name: string, text: string) => writeFileSync(join(parts, name), `inventory: 1\n${text}\n`)
    const hosts = 'hosts: { h1: { address: 10.0.0.1 } }'
    const clusters = 'clusters: { demo: { members: { m1: h1 } } }'
    mkdirSync(parts)
    write('a.yaml', hosts)
    write('b.yaml', clusters)
    expect(await quorate(['lint', parts])).toEqual({ code: 0, out: 'All 2 files are valid.' })
    write('b.yaml', `${hosts}\n${clusters}`)
    expect(await quorate(['lint', parts])).toMatchObject({ code: 2, out: expect.stringContaining('twice') })
    write('a.yaml', `${hosts}\n${clusters}`)
    expect(await quorate(['lint', parts])).toMatchObject({
      code: 0,
      out: expect.stringContaining('1 warning'),
    })
    const inUse = { QUORATE_INVENTORY: parts }
    expect(await quorate(['lint', join(parts, 'a.yaml')], inUse)).toMatchObject({ code: 2 })
  })

  test('warns of a duration without a unit, and refuses one below a second', async () => {
    const book = join(directory, 'waits', 'book.yaml')
    mkdirSync(join(directory, 'waits'))
    writeFileSync(
      book,
      files['book.yaml'].replace('steps:', '  pause: { type: duration, default: 2000 }\nsteps:'),
    )
    const { code, out } = await quorate(['lint', book])
    expect(out).toMatch(
      /:6:37 NO_UNIT\n.*This means 2s.*\n[^]*Write 2s, or 2000s if you meant seconds\.\n.*is valid, with 1 warning\.$/,
    )
    expect(code).toBe(0)
    const json = await quorate(['lint', '--json', book])
    expect(JSON.parse(json.out)).toMatchObject({ problems: [], warnings: [{ code: 'NO_UNIT' }] })
    writeFileSync(book, readFileSync(book, 'utf8').replace('default: 2000', 'default: 30'))
    const refused = await quorate(['lint', '--json', book])
    expect(JSON.parse(refused.out)).toMatchObject({ problems: [{ code: 'WRONG_VALUE' }] })
  })
})
