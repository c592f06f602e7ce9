import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { describe, expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { compileRunbook } from '../dsl/compile/compile.ts'
import { whyNotOverride } from '../dsl/policy/guards.ts'
import { checkInputs } from '../dsl/program/inputs.ts'
import { readInventory } from '../dsl/inventory/inventory-file.ts'
import { readPolicy } from '../dsl/policy/policy.ts'
import type { Program } from '../dsl/program/program.ts'
import { printProblems } from '../dsl/yaml/print.ts'
import { readCommandLine } from './command-line.ts'
import { commands } from './commands/all.ts'
import { readInputs } from './files/read-inputs.ts'
import { loadLocalRunbook } from './files/runbook-files.ts'

/** The manual can be used as it stands: every command, file, link, inventory and policy in it is valid. */

const root = resolve(__dirname, '..')
const generated = new Set(['actions.md', 'audit-events.md', 'errors.md', 'findings.md', 'functions.md'])
const pages = [
  'README.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  ...readdirSync(join(root, 'docs'))
    .filter((name) => name.endsWith('.md') && !generated.has(name))
    .map((name) => `docs/${name}`),
].map((name) => ({ name, text: readFileSync(join(root, name), 'utf8') }))

const blocks = (text: string, language: string): readonly string[] =>
  [...text.matchAll(new RegExp(`^( *)\`\`\`${language}\\n(.*?)^ *\`\`\`$`, 'gms'))].map(
    ([, indent = '', block = '']) => block.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  )

/** The lines of a shell block; a line that ends with "\" continues. */
const shellLines = (text: string): readonly string[] =>
  blocks(text, 'sh').flatMap((block) =>
    block
      .replaceAll(/\\\n\s*/g, '')
      .trimEnd()
      .split('\n'),
  )

/** The words a shell would make of it, without a comment. */
const wordsOf = (line: string): readonly string[] =>
  [...line.matchAll(/(?:[^\s'"#]|'[^']*'|"[^"]*")+|#.*/g)]
    .map(([word]) => word)
    .filter((word) => !word.startsWith('#'))
    .map((word) => word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'))

/** The arguments of `quorate`, if the line calls it. */
function called(line: string): readonly string[] | undefined {
  const words = wordsOf(line)
  const first = words.findIndex((word) => !/^[A-Z_]+=/.test(word) && word !== 'sudo')
  return words[first] === 'quorate' ? words.slice(first + 1) : undefined
}

const typed = pages.flatMap(({ name, text }) =>
  shellLines(text).flatMap((line) => {
    const argv = called(line)
    return argv === undefined ? [] : [{ page: name, line: `${name}: ${line}`, argv }]
  }),
)

test('a line is read as a shell reads it', () => {
  expect(called(`QUORATE_BY=grace quorate approve --comment "yes, it's gone" # why`)).toEqual([
    'approve',
    '--comment',
    "yes, it's gone",
  ])
  expect(called('export QUORATE_BY=ada')).toBeUndefined()
  expect(typed.length).toBeGreaterThan(40)
})

test.each(typed)('$line', ({ argv }) => {
  const { flags } = readCommandLine(argv, commands)
  const override = flags.texts('override').flatMap((names) => names.split(','))
  expect(whyNotOverride(override, flags.text('reason') ?? '')).toBeUndefined()
})

test('a command that is named in a sentence exists', () => {
  const names = new Set(commands.map(({ name }) => name))
  const wrong = pages.flatMap(({ name, text }) =>
    [...text.matchAll(/`(?:[A-Z_]+=[^\s`]+ )*quorate ([a-z][^`]*)`/g)].flatMap(([, words = '']) => {
      const [first = '', second = '', third = ''] = words.split(/\s+/)
      const known = [first, `${first} ${second}`, `${first} ${second} ${third}`].some((one) => names.has(one))
      return known ? [] : [`${name}: quorate ${words}`]
    }),
  )
  expect(wrong).toEqual([])
})

test('the runbooks and inputs that the guide gives exist', async () => {
  const starting = typed
    .filter(({ page }) => page === 'docs/guide.md')
    .map(({ line, argv }) => ({ line, ...readCommandLine(argv, commands) }))
    .filter(({ command }) => ['run', 'plan', 'link', 'fleet', 'schedule'].includes(command.name))
    .map((one) => ({ ...one, runbook: one.positionals[0] ?? '' }))
    // `quorate new` writes my-restart; a run from a plan names no runbook.
    .filter(({ runbook }) => runbook !== '' && runbook !== 'my-restart')
  const programs = new Map<string, Program>()
  for (const name of new Set(starting.map(({ runbook }) => runbook))) {
    const { found } = await loadLocalRunbook(name, { QUORATE_RUNBOOKS: join(root, 'docs/guide/runbooks') })
    if (found?.compiled.ok === true) programs.set(name, found.compiled.value)
  }
  expect([...programs.keys()]).toContain('restart-member')
  const wrong = starting.flatMap(({ line, command, flags, runbook }) => {
    const program = programs.get(runbook)
    if (program === undefined) return [line]
    const cluster = command.name === 'fleet' ? 'demo' : flags.text('cluster')
    return checkInputs(program.inputs, readInputs(flags.texts('input'), cluster)).ok ? [] : [line]
  })
  expect(wrong).toEqual([])
})

/** The anchor that GitHub gives a heading. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')

function isThere(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#')
  const file = path === '' ? join(root, page) : join(root, dirname(page), path)
  if (!existsSync(file)) return false
  if (anchor === undefined) return true
  const headings = [...readFileSync(file, 'utf8').matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => heading)
  return headings.some((heading) => anchorOf(heading) === anchor)
}

describe('what a page links to or names exists', () => {
  test.each(pages)('$name', ({ name, text }) => {
    const links = [...text.matchAll(/\]\(((?!https?:)[^)]+)\)/g)].map(([, link = '']) => link)
    const files = [...text.matchAll(/(?<![\w./-])docs\/[\w./-]*\w/g)].map(([file]) => file)
    expect(links.filter((link) => !isThere(name, link))).toEqual([])
    expect(files.filter((file) => !existsSync(join(root, file)))).toEqual([])
  })

  test.each(pages)('$name names only source files that exist', ({ text }) => {
    const paths = [
      ...text.matchAll(
        /`((?:activities|chatops|cli|dsl|lab|test|worker|workflows)\/[a-z\d./-]+\.(?:ts|mjs|sh))`/g,
      ),
    ]
    expect(paths.map(([, path = '']) => path).filter((path) => !existsSync(join(root, path)))).toEqual([])
  })

  test('the README leads to every page', () => {
    const readme = pages.find(({ name }) => name === 'README.md')?.text ?? ''
    const others = pages.map(({ name }) => name).filter((name) => name !== 'README.md')
    expect(others.filter((name) => !readme.includes(`(${relative('.', name)})`))).toEqual([])
  })
})

const yaml = pages.flatMap(({ name, text }) => blocks(text, 'yaml').map((block) => ({ name, text: block })))

test('every runbook in it is valid, and the README has one', () => {
  const runbooks = yaml.filter(({ text }) => /^runbook: /m.test(text))
  expect(runbooks.map(({ name }) => name)).toContain('README.md')
  for (const { name, text } of runbooks) {
    const compiled = compileRunbook({ file: name, text, catalogue })
    expect(compiled.ok ? '' : printProblems(compiled.problems, new Map([[name, text]]))).toBe('')
  }
})

test('every promise names tests that exist', () => {
  const files = ['activities', 'audit', 'chatops', 'cli', 'dsl', 'test', 'views', 'worker', 'workflows']
    .flatMap((top) =>
      readdirSync(join(root, top), { recursive: true, encoding: 'utf8' }).map((path) => join(top, path)),
    )
    .filter((path) => path.endsWith('.test.ts'))
  const page = readFileSync(join(root, 'docs/promises.md'), 'utf8')
  const patterns = [...page.matchAll(/\| `([^`]+)`/g)].flatMap(([, cell = '']) => cell.split(' '))
  expect(patterns.length).toBeGreaterThan(30)
  expect(patterns.filter((pattern) => !files.some((path) => path.includes(pattern)))).toEqual([])
})

test('every inventory in it is valid', () => {
  const inventories = yaml.filter(({ text }) => text.startsWith('inventory:'))
  expect(inventories.length).toBeGreaterThan(1)
  for (const { name, text } of inventories)
    expect(
      readInventory({ file: name, text, baseDirectory: '/etc/quorate', home: '/home/ops' }),
    ).toMatchObject({
      ok: true,
    })
})

test('every policy in it is valid', () => {
  const policies = yaml.filter(({ text }) => text.startsWith('roles:'))
  expect(policies).not.toEqual([])
  const key = `ed25519:${Buffer.alloc(32, 1).toString('base64')}`
  for (const { name, text } of policies)
    expect(readPolicy(name, text.replaceAll(/ed25519:[^']*/g, key))).toMatchObject({ ok: true })
})
