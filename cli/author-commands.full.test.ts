import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { quorate as inProcess } from '../test/support/command.ts'

const root = resolve(__dirname, '..')

let directory: string
const at = (...path: readonly string[]) => join(directory, ...path)
beforeAll(() => void (directory = mkdtempSync(join(tmpdir(), 'quorate-authors-'))))
afterAll(() => rmSync(directory, { recursive: true }))

const quorate = (...argv: readonly string[]) => inProcess(argv)

test('the tests of the library pass, through the built command', () => {
  const bootstrap = join(root, 'cli', 'bootstrap.mjs')
  const { status, stdout } = spawnSync(process.execPath, [bootstrap, 'test', 'runbooks'], {
    cwd: root,
    encoding: 'utf8',
  })
  expect(stdout).toMatch(/\n\d{2,} passed, 0 failed\n$/)
  expect(stdout).not.toContain('✗')
  expect(status).toBe(0)
})

test('the examples are valid, and their tests pass', async () => {
  const example = join(root, 'examples', 'rabbitmq')
  const [actions, runbooks] = [join(example, 'actions'), join(example, 'runbooks')]
  const own = { QUORATE_ACTIONS: actions }
  expect((await inProcess(['lint', example, actions, runbooks], own)).out).toBe('All 11 files are valid.')
  const { code, out: said } = await inProcess(['test', runbooks], own)
  expect(said).toMatch(/\d passed, 0 failed$/)
  expect(code).toBe(0)
})

test('so are the everyday runbooks', async () => {
  const everyday = join(root, 'examples', 'everyday')
  expect(await inProcess(['lint', everyday])).toMatchObject({ code: 0 })
  expect((await inProcess(['test', everyday])).out).toMatch(/9 passed, 0 failed$/)
})

test('an action that was just begun is sound, and so is the runbook that uses it', async () => {
  const out = at('action')
  expect(await quorate('new', 'action', 'node.space', '--out', out)).toMatchObject({ code: 0 })
  const own = { QUORATE_ACTIONS: out }
  expect(await inProcess(['lint', out], own)).toMatchObject({ code: 0 })
  const { code, out: said } = await inProcess(['test', out], own)
  expect(said).toMatch(/2 passed, 0 failed$/)
  expect(code).toBe(0)
  expect((await inProcess(['actions', 'node.space'], own)).out).toMatch(
    /percent +integer: The percentage of space in use/,
  )
  expect((await quorate('new', 'action', 'space', '--out', out)).out).toMatch(
    /"space" is not a valid name for an action/,
  )
})

test('`quorate init` keeps every file that exists, and writes nothing past an obstacle', async () => {
  const init = async () => JSON.parse((await quorate('init', at('initialized'), '--json')).out)
  const [runbook, test] = (await init()).written
  writeFileSync(runbook, 'mine')
  rmSync(test)
  rmSync(at('initialized', 'README.md'))
  expect(await init()).toEqual({
    written: [at('initialized', 'README.md')],
    kept: expect.arrayContaining([runbook]),
  })
  expect(readFileSync(runbook, 'utf8')).toBe('mine')
  writeFileSync(at('.github'), '')
  expect(await quorate('init', directory)).toMatchObject({ code: 2 })
  expect(existsSync(at('runbooks'))).toBe(false)
})

describe('a runbook that was just begun', () => {
  beforeAll(async () => {
    const { code } = await quorate('new', 'my-restart', '--title', 'Say "hello": twice', '--out', at('new'))
    expect(code).toBe(0)
  })

  test('is sound, and its tests pass', async () => {
    expect(await quorate('lint', at('new', 'my-restart.yaml'))).toMatchObject({ code: 0 })
    const { code, out } = await quorate('test', at('new'))
    expect(out).toMatch(/4 passed, 0 failed$/)
    expect(code).toBe(0)
  })

  test('is not written over', async () => {
    const before = readFileSync(at('new', 'my-restart.test.yaml'), 'utf8')
    rmSync(at('new', 'my-restart.yaml'))
    const { code, out } = await quorate('new', 'my-restart', '--out', at('new'))
    expect({ code, out }).toMatchObject({
      code: 2,
      out: expect.stringMatching(/my-restart\.test\.yaml already exists/),
    })
    expect(readFileSync(at('new', 'my-restart.test.yaml'), 'utf8')).toBe(before)
    rmSync(at('new', 'my-restart.test.yaml'))
    expect((await quorate('new', 'my-restart', '--out', at('new'))).code).toBe(0)
  })

  test('is told when its name cannot be one', async () => {
    const { code, out } = await quorate('new', 'My_restart', '--out', at('new'))
    expect(code).toBe(2)
    expect(out).toContain('"My_restart" is not a valid name for a runbook.')
  })

  test('fails its tests once it does something else', async () => {
    const text = readFileSync(at('new', 'my-restart.yaml'), 'utf8')
    writeFileSync(at('new', 'my-restart.yaml'), text.replace('leader != inputs.member', 'leader != ""'))
    const { code, out } = await quorate('test', at('new', 'my-restart.yaml'))
    writeFileSync(at('new', 'my-restart.yaml'), text)
    expect(out).toMatch(/✗ the leader is left alone/)
    expect(out).toMatch(/my-restart\.test\.yaml:26:20 end\n +expected failed, but the run succeeded/)
    expect(out).toMatch(/\+ service\.stop \{ cluster: demo, host: host-1 \} at stop/)
    expect(out).toMatch(/3 passed, 1 failed$/)
    expect(code).toBe(1)
  })

  test('only tests with a word in their name, for machines', async () => {
    const { code, out } = await quorate('test', at('new'), '-t', 'leader', '--json')
    expect(JSON.parse(out)).toMatchObject({
      passed: 1,
      failed: 0,
      problems: [],
      tests: [{ name: 'the leader is left alone', passed: true, misses: [] }],
    })
    expect(code).toBe(0)
  })

  test('a test file that does not fit is told where, and is no test that passed', async () => {
    const text = readFileSync(at('new', 'my-restart.test.yaml'), 'utf8')
    writeFileSync(
      at('new', 'other.test.yaml'),
      text.replace('isLeader', 'isLeadr').replace('inputs:', 'runbook: my-restart.yaml\ninputs:'),
    )
    const { code, out } = await quorate('test', at('new'))
    rmSync(at('new', 'other.test.yaml'))
    expect(out).toMatch(/other\.test\.yaml:12:\d+ UNKNOWN_INPUT\n.*"isLeadr"/)
    expect(out).toContain('Did you mean "isLeader"?')
    expect(out).toMatch(/4 passed, 0 failed; 1 file is invalid$/)
    expect(code).toBe(2)
  })
})

describe('the reference', () => {
  const out = () => at('reference')

  test("has a page of each action and runbook, those of one's own too, with links that lead there", async () => {
    await quorate('new', 'my-own', '--title', 'Mine | alone', '--out', at('mine'))
    const { code, out: said } = await quorate('docs', at('mine'), '--out', out())
    expect(said).toMatch(/^\d\d pages written\. Start with .*README\.md\.$/)
    expect(code).toBe(0)
    const list = readFileSync(join(out(), 'runbooks', 'README.md'), 'utf8')
    expect(list).toContain('[my-own](my-own.md) | Mine \\| alone |')
    expect(list).toContain('[etcd-backup](etcd-backup.md)')
    const page = readFileSync(join(out(), 'runbooks', 'my-own.md'), 'utf8')
    expect(page).toContain('```mermaid\nflowchart TD')
    const [, link = ''] = /^Generated from \[[^\]]+\]\(([^)]+)\) by `quorate docs`/m.exec(page) ?? []
    expect(resolve(out(), 'runbooks', link)).toBe(at('mine', 'my-own.yaml'))
    expect(readFileSync(join(out(), 'actions.md'), 'utf8')).toContain('\n## service.stop\n')
  })

  test('is not written for the name of a page, nor for a directory without runbooks', async () => {
    await quorate('new', 'action', 'my.check', '--out', at('repository', 'actions'))
    mkdirSync(at('repository', 'notes'))
    const docs = (name: string) =>
      spawnSync(process.execPath, [join(root, 'cli', 'bootstrap.mjs'), 'docs', name], {
        cwd: at('repository'),
        encoding: 'utf8',
      })
    expect(docs('actions')).toMatchObject({
      status: 0,
      stdout: expect.stringContaining('## host.run.change'),
    })
    expect(docs('notes')).toMatchObject({ status: 2, stderr: expect.stringContaining('No manual page') })
    expect(readdirSync(at('repository')).toSorted()).toEqual(['actions', 'notes'])
  })

  test('is written anew, but never over a page that somebody else wrote', async () => {
    expect((await quorate('docs', '--out', out())).code).toBe(0)
    writeFileSync(join(out(), 'actions.md'), '# My own words\n')
    const { code, out: said } = await quorate('docs', '--out', out())
    expect(said).toMatch(/actions\.md was not generated by quorate docs and will not be overwritten/)
    expect(code).toBe(2)
    expect(readFileSync(join(out(), 'actions.md'), 'utf8')).toBe('# My own words\n')
  })

  test('says which runbook is broken, and writes the rest', async () => {
    writeFileSync(at('mine', 'broken.yaml'), 'runbook: 1\nname: broken\n')
    writeFileSync(at('mine', 'twin.yaml'), readFileSync(at('mine', 'my-own.yaml')))
    const { code, out: said } = await quorate('docs', at('mine'), '--out', at('other'))
    expect(said).toMatch(/broken\.yaml:1:1 MISSING/)
    expect(said).toMatch(
      /Two runbooks are named "my-own": .*my-own\.yaml and .*twin\.yaml\. Only the first gets a page/,
    )
    expect(said).toMatch(/\d\d pages written/)
    expect(code).toBe(1)
  })
})

test.each([
  ['a directory without tests', ['test', join(root, 'docs', 'images')], /No tests found in .*images/],
  ['a file that is not there', ['test', 'nope.yaml'], /No such file or directory: nope\.yaml/],
  [
    'a runbook without tests',
    ['test', join(root, 'docs', 'guide', 'runbooks', 'restart-member.yaml')],
    /has no tests\. Add them in .*restart-member\.test\.yaml/,
  ],
  [
    'a word that no test has',
    ['test', join(root, 'runbooks', 'etcd-backup.yaml'), '-t', 'nope'],
    /No test name contains "nope"/,
  ],
  ['a schema that is none', ['schema', 'tests'], /Unknown schema "tests"\. Did you mean "test"\?/],
])('%s is wrong usage', async (_what, argv, message) => {
  const { code, out } = await quorate(...argv)
  expect(out).toMatch(message)
  expect(code).toBe(2)
})
