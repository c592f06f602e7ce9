import { readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { describe, expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { filesCompiler } from '../cli/files/runbook-files.ts'
import { loadTests } from '../cli/files/test-files.ts'
import { everyStep } from '../dsl/program/every-step.ts'
import { runTest } from '../runbook-tests/run-tests.ts'
import { quorate } from './support/command.ts'

/** The runbooks and tests in `released/` are copies from released commits. Never edit them: users have such files. */

const released = (path: string): string => join(__dirname, 'released', path)
const library = join(__dirname, '..', 'runbooks')

describe.each([
  ['004bc7e/runbooks', 20, {}],
  ['635f835/runbooks', 57, {}],
  ['635f835/examples/rabbitmq/runbooks', 8, { QUORATE_ACTIONS: released('635f835/actions') }],
  ['bb3342c8/runbooks', 378, {}],
  ['bb3342c8/examples', 24, {}],
  ['73336c69/runbooks', 402, {}],
  ['73336c69/examples', 24, {}],
])('the files of %s', (directory, tests, environment) => {
  test('are valid', async () => {
    expect(await quorate(['lint', released(directory)], environment)).toMatchObject({ code: 0 })
  })

  test('pass their tests', async () => {
    const { out } = await quorate(['test', released(directory)], environment)
    expect(out).toContain(`\n${tests} passed, 0 failed`)
  })
})

test('the released inventory and own actions are valid', async () => {
  const files = ['635f835/actions', '635f835/examples/rabbitmq/inventory.yaml'].map(released)
  const environment = { QUORATE_ACTIONS: released('635f835/actions') }
  expect(await quorate(['lint', ...files], environment)).toMatchObject({ code: 0 })
})

/** Files and tests from 004bc7e that already failed against the library of 635f835. */
const outdated: ReadonlySet<string> = new Set([
  // It refers to the steps `stop` and `start`, which are now a single `restart` step.
  '004bc7e/etcd-rolling-restart.test.yaml',
  // These match runbook text that has changed.
  '004bc7e/a backup that cannot be found again is none',
  '004bc7e/starts the members that have their data, once somebody has approved it',
  '004bc7e/says so when nothing is left',
  '004bc7e/the members were started and do not serve',
])

// The tests of later releases script the read-only steps and match the library's wording, which may change.
const testFiles = ['004bc7e', '635f835'].flatMap((commit) =>
  readdirSync(released(`${commit}/runbooks`))
    .filter((name) => name.endsWith('.test.yaml') && !outdated.has(`${commit}/${name}`))
    .map((name) => [name, commit] as const),
)

const compile = filesCompiler({})

test.each(testFiles)('the library passes %s of %s', async (name, commit) => {
  const [file] = await loadTests([released(`${commit}/runbooks/${name}`)], catalogue, (paths) =>
    compile(paths.map((path) => join(library, basename(path)))),
  )
  if (file === undefined || 'problems' in file.loaded) throw new Error(JSON.stringify(file?.loaded, null, 2))
  const { tests, program } = file.loaded
  for (const one of tests.tests.filter(({ name }) => !outdated.has(`${commit}/${name}`))) {
    const result = await runTest(
      tests,
      one,
      program,
      (action, given, input) => catalogue.get(action)?.complete?.(given, input) ?? given,
    )
    expect(result).toEqual({ name: one.name, misses: [] })
  }
})

test('the questions of the last release keep their paths, which scripts pass to --step', async () => {
  const questionsIn = async (directory: string) => {
    const names = readdirSync(released('73336c69/runbooks')).filter((name) => /^[\w-]+\.yaml$/.test(name))
    const { files } = await filesCompiler({ QUORATE_RUNBOOKS: directory })(
      names.map((name) => join(directory, name)),
    )
    return files.flatMap(({ compiled }) => {
      if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
      const { name, steps } = compiled.value
      return everyStep(steps).flatMap(({ kind, key }) => (kind === 'approve' ? `${name} ${key}` : []))
    })
  }
  const former = await questionsIn(released('73336c69/runbooks'))
  expect(former.length).toBeGreaterThan(40)
  expect(await questionsIn(library)).toEqual(expect.arrayContaining(former))
})
