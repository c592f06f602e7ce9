import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { render } from '../../dsl/expression/expression.ts'
import { sampleCatalogue } from '../../test/support/samples/catalogue.ts'
import { compiledOnce } from './compiled-once.ts'
import { readRunbooks } from './runbooks.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-templates-'))
afterAll(() => rmSync(root, { recursive: true }))
writeFileSync(join(root, 'outside'), 'not a template')

const outputs = (path: string) => `outputs:\n  text: \${{ template('${path}') }}\n`
const runbook = (path: string) =>
  `runbook: 1\nname: book\ntitle: t\nsteps: [{ set: { a: 1 } }]\n${outputs(path)}`

function directoryWith(files: Readonly<Record<string, string | Buffer>>): string {
  const directory = mkdtempSync(join(root, 'books-'))
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), content)
  }
  return directory
}

const compile = async (directory: string) =>
  compiledOnce('book', await readRunbooks([directory]), sampleCatalogue)

async function textIn(directory: string): Promise<unknown> {
  const { text } = (await compile(directory)).program.outputs
  return text && render(text, {})
}

test.each([
  ['a.conf', Buffer.from('é=${{ 1 + 1 }}\n')],
  ['./a.conf', Buffer.from('\uFEFFé=${{ 1 + 1 }}\r\n')],
  ['templates/a.yaml', Buffer.from('\uFEFFé=${{ 1 + 1 }}\r\n', 'utf16le')],
])('%s is read next to its runbook', async (path, bytes) => {
  expect(await textIn(directoryWith({ 'book.yaml': runbook(path), [path]: bytes }))).toBe('é=2\n')
})

test.each([
  ['missing.conf', /missing\.conf does not exist/],
  ['../outside', /contains "\.\."/],
  [join(root, 'outside'), /is absolute/],
  ['link', /symbolic link leads out/],
  ['up/outside', /symbolic link leads out/],
  ['sub', /not a regular file/],
  ['book.yaml', /read as a runbook/],
  ['sub/latin1', /latin1:1:4 ENCODING[^]*1 \| caf/],
])('the template %s is refused', async (path, message) => {
  const directory = directoryWith({ 'book.yaml': runbook(path), 'sub/latin1': Buffer.from('café', 'latin1') })
  symlinkSync('../outside', join(directory, 'link'))
  symlinkSync('..', join(directory, 'up'))
  await expect(compile(directory)).rejects.toThrow(message)
})

test('files can be links into a hidden directory, as in a mounted ConfigMap', async () => {
  const directory = directoryWith({ '..data/book.yaml': runbook('a.conf'), '..data/a.conf': 'text' })
  for (const name of ['book.yaml', 'a.conf']) symlinkSync(`..data/${name}`, join(directory, name))
  expect(await textIn(directory)).toBe('text')
})

test("an edit of a part's template changes the program of its caller", async () => {
  const directory = directoryWith({
    'book.yaml': 'runbook: 1\nname: book\ntitle: t\nsteps: [{ call: a.part }]\n',
    'parts/a.yaml': `part: 1\nname: a.part\ndescription: d\nsteps: [{ set: { a: 1 } }]\n${outputs('a.conf')}`,
  })
  await expect(compile(directory)).rejects.toThrow(/does not exist/)
  const hashes: string[] = []
  for (const text of ['one\n', 'two\n', 'one\r\n']) {
    writeFileSync(join(directory, 'parts/a.conf'), text)
    hashes.push((await compile(directory)).hash)
  }
  expect(hashes.map((hash) => hashes.indexOf(hash))).toEqual([0, 1, 0])
})
