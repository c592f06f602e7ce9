import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { parse, stringify } from 'yaml'
import { readCustomKind, remedyWarnings } from '../dsl/compile/own-kind.ts'
import { printProblems } from '../dsl/yaml/print.ts'
import type { Problem } from '../dsl/yaml/problem.ts'
import { packageRoot } from '../lab/layout.ts'
import { quorate } from '../test/support/command.ts'
import { codeBlocks } from '../test/support/manual.ts'
import { loadActionSpecs } from './action-specs.ts'
import { lintFiles } from './files/lint-files.ts'
import { loadLocalRunbook, programsOf } from './files/runbook-files.ts'

/** Checks the manual's YAML and TypeScript examples as a user would. `manual.full.test.ts` checks its commands. */

const directory = mkdtempSync(join(tmpdir(), 'quorate-manual-'))
afterAll(() => rmSync(directory, { recursive: true }))

/** Defaults that complete an example which shows only part of a file, by kind of file. */
const surroundings = {
  runbook: parse(`
    runbook: 1
    name: example
    title: An example
    inputs:
      cluster: { type: cluster }
      member: { type: member }
      host: { type: host }
      from: { type: host }
      to: { type: host }
      web: { type: hosts }
      serial: { type: integer }
      workers: { type: integer }
      method: { type: string }
    steps: [{ id: snapshot, uses: etcd.backup }]`),
  inventory: parse(`
    inventory: 1
    hosts:
      h1: { address: 10.0.0.1 }
      h2: { address: 10.0.0.2 }
      h3: { address: 10.0.0.3 }
      h4: { address: 10.0.0.4 }
      bastion: { address: 10.0.0.5 }
      worker: { address: localhost, ssh: { transport: local } }`),
  cluster: parse('members: { etcd-1: h1, etcd-2: h2, etcd-3: h3 }'),
  policy: parse('roles: { operator: [ada, grace] }'),
  kind: parse(
    '{ kind: 1, name: redis, title: Redis, rule: primary, member: redis.member, spare: redis.spare }',
  ),
}

/** Completes a fragment to a file. Returns undefined for the configuration of another program. */
function completed(text: string): string | undefined {
  const given = parse(text)
  const { runbook, inventory, cluster, policy, kind } = surroundings
  if (Array.isArray(given)) return stringify({ ...runbook, steps: [...runbook.steps, ...given] })
  const [first = ''] = Object.keys(given)
  const startsWith = (...keys: readonly string[]) => keys.includes(first)
  if (startsWith('route', 'rule_files')) return undefined
  if ('lock' in given && !('runbook' in given))
    return stringify({ ...runbook, steps: [{ end: 'done' }], ...given })
  if (startsWith('defaults', 'clusters'))
    return stringify({ ...inventory, ...given, hosts: { ...inventory.hosts, ...given.hosts } })
  if (startsWith('backup', 'etcd', 'timeouts'))
    return stringify({ ...inventory, clusters: { prod: { ...cluster, ...given } } })
  if (startsWith('require', 'signers', 'chat')) return stringify({ ...policy, ...given })
  return startsWith('findings') ? stringify({ ...kind, ...given }) : text
}

/** The manual abbreviates keys. */
const withKeys = (text: string): string => {
  let keys = 0
  return text
    .replaceAll(/ed25519:\w*…=?/g, () => `ed25519:${Buffer.alloc(32, ++keys).toString('base64')}`)
    .replaceAll('age1…', `age1${'q'.repeat(58)}`)
}

const examples = codeBlocks('yaml').flatMap(({ page, place, text }) => {
  const whole = completed(withKeys(text))
  return whole === undefined ? [] : [{ page, place, text: whole }]
})

/** A test belongs to the first runbook of its page, and lies next to it. All other files get their own directory. */
const files = examples.map((example) => {
  const isTest = /^tests:/m.test(example.text)
  const { place, text } = isTest
    ? (examples.find((one) => one.page === example.page && /^runbook:/m.test(one.text)) ?? example)
    : example
  const name = `${parse(text).name ?? 'example'}${isTest ? '.test' : ''}.yaml`
  return { ...example, isTest, path: join(directory, place.replaceAll(/\W/g, '-'), name) }
})

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

const redis = (name: string) => join(packageRoot(), 'examples/redis', name)
const environment = {
  QUORATE_HOME: directory,
  QUORATE_ACTIONS: redis('actions'),
  QUORATE_RUNBOOKS: redis('runbooks'),
}

/** Does what lint does for a kind, which would compile the whole library to find the one runbook. */
async function problemsOfKind({ path, text }: (typeof files)[number]): Promise<readonly Problem[]> {
  const read = readCustomKind(path, text, await loadActionSpecs(environment))
  if (!read.ok) return read.problems
  const { found } = await loadLocalRunbook('redis-start-replica', environment)
  return remedyWarnings(path, text, programsOf(found ? [found] : []))
}

let found: readonly Problem[]
beforeAll(async () => {
  for (const { path, text } of files) write(path, text)
  const kinds = files.filter(({ text }) => /^findings:/m.test(text))
  const others = files.filter((file) => !kinds.includes(file)).map(({ path }) => path)
  found = [
    ...(await lintFiles(others, environment)).flatMap(({ problems, warnings }) => [...problems, ...warnings]),
    ...(await Promise.all(kinds.map(problemsOfKind))).flat(),
  ]
})

test('the examples are found', () => {
  expect(files.length).toBeGreaterThan(30)
  expect(files.map(({ page }) => page)).toContain('README.md')
  expect(files.filter(({ isTest }) => isTest)).not.toEqual([])
})

test.each(files)('$place passes lint without a warning', ({ path, text }) => {
  // A problem in a file that an example uses, such as a runbook that it calls, fails every example.
  const own = found.filter(({ file }) => file === path || !files.some((one) => one.path === file))
  expect(own.length === 0 ? '' : printProblems(own, new Map([[path, text]]))).toBe('')
})

test.each(files.filter(({ isTest }) => isTest))('the tests of $place pass', async ({ path }) => {
  expect(await quorate(['test', path], { QUORATE_HOME: directory })).toMatchObject({
    code: 0,
    out: expect.stringContaining('passed'),
  })
})

test('the programs type-check with the types of the package', () => {
  const project = join(directory, 'project')
  const programs = codeBlocks('ts').filter(({ text }) => text.includes('quorate/client'))
  const names = programs.map(({ place, text }) => {
    const name = `${place.replaceAll(/\W/g, '-')}.mts`
    write(join(project, name), text)
    return name
  })
  expect(names).not.toEqual([])
  mkdirSync(join(project, 'node_modules'))
  symlinkSync(packageRoot(), join(project, 'node_modules/quorate'))
  const tsc = join(packageRoot(), 'node_modules/typescript/bin/tsc')
  const flags = [
    '--noEmit',
    '--strict',
    '--skipDefaultLibCheck',
    '--module',
    'nodenext',
    '--target',
    'es2022',
  ]
  const { status, stdout } = spawnSync(process.execPath, [tsc, ...flags, ...names], {
    cwd: project,
    encoding: 'utf8',
  })
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' })
})
