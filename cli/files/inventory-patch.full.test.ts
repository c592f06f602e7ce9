import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { decoded } from '../../activities/common/text-file.ts'
import { patchFor } from './inventory-patch.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-patch-'))
afterAll(() => rmSync(root, { recursive: true }))
const [checkout, sub] = [join(root, 'checkout'), join(root, 'checkout', 'sub')]
mkdirSync(sub, { recursive: true })
execFileSync('git', ['init', '--quiet'], { cwd: checkout })

const moved = (text: string): string => text.replace('h1', 'h4')
const patchOf = (file: string, directory: string) =>
  patchFor({ file, text: moved(decoded(readFileSync(file))) }, directory)

test.each([
  ['plain.yaml', '# a\nm1: h1\n'],
  ['no end of line.yaml', '# a\nm1: h1'],
  ['größe "1".yaml', '\uFEFF# ü\r\nm1: h1\r\n'],
])('git applies the patch for %s, at the top of a checkout and below', (name, text) => {
  const file = join(sub, name)
  for (const cwd of [checkout, sub]) {
    writeFileSync(file, text)
    execFileSync('git', ['apply'], { cwd, input: patchOf(file, cwd).patch, stdio: 'pipe' })
    expect(readFileSync(file, 'utf8')).toBe(moved(text))
  }
})

test('a link into the checkout names its target, and a copy elsewhere its own name', () => {
  const link = join(root, 'link.yaml')
  writeFileSync(join(sub, 'target.yaml'), 'm1: h1\n')
  symlinkSync(join(sub, 'target.yaml'), link)
  expect(patchOf(link, checkout).patch).toMatch(/^--- a\/sub\/target\.yaml\n/)
  expect(patchOf(link, root).patch).toMatch(/^--- a\/link\.yaml\n/)
})

test.each([
  ['utf16le', '\uFEFFm1: h1\n', 'is UTF-16'],
  ['latin1', 'm1: h1\n# café\n', 'line 2 has a character'],
] as const)('a file in %s gets a patch to read, and the cause', (encoding, text, cause) => {
  const file = join(sub, `${encoding}.yaml`)
  writeFileSync(file, text, encoding)
  expect(patchOf(file, sub)).toMatchObject({
    obstacle: expect.stringContaining(cause),
    patch: expect.stringContaining('+m1: h4'),
  })
})
