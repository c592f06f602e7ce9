import { execFile } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { prune } from '../scripts/prune.mjs'
import { packageRoot } from '../lab/layout.ts'
import { campaignTest } from './support/breadth.ts'

const root = packageRoot()

interface Packed {
  readonly filename: string
  readonly size: number
  readonly files: readonly { readonly path: string }[]
}

let folder: string
let packed: Packed
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-installed-'))
  prune(root, true)
  const { stdout } = await run(
    'npm',
    ['pack', '--ignore-scripts', '--json', '--pack-destination', folder],
    root,
  )
  packed = JSON.parse(stdout)[0]
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

describe('the npm package', () => {
  const paths = () => packed.files.map(({ path }) => path).filter((path) => !path.startsWith('node_modules/'))

  test('contains no tests of its own, sources or settings of tools, and is small', () => {
    const needed =
      /^(package\.json|(README|CHANGELOG|CONTRIBUTING|SECURITY)\.md|LICENSE|(cli|deploy|dist|docs|examples|runbooks)\/.+|(activities|lab)\/.+\.(sh|py|pl)|lab\/programs\/.+\.(mod|sum|txt))$/
    expect(paths().filter((path) => !needed.test(path))).toEqual([])
    expect(
      paths().filter((path) => /(?<!\.d)\.ts$|^(?!examples\/).*\.test\.|^dist\/(bench|test)/.test(path)),
    ).toEqual([])
    expect(packed.size).toBeLessThan(16_000_000)
  })

  test.each(['rabbitmq', 'redis', 'zookeeper'])('has the tests that the %s example says to run', (name) => {
    expect(paths()).toContain(`examples/${name}/runbooks/${name}-rolling-restart.test.yaml`)
  })

  test('has no dead link in its pages', () => {
    const all = paths()
    const dead = all
      .filter((path) => path.endsWith('.md'))
      .flatMap((page) =>
        [
          ...readFileSync(join(root, page), 'utf8')
            .replace(/`[^`\n]+`/g, '')
            .matchAll(/\]\((?!\w+:)([^)#\s]+)/g),
        ]
          .map(([, link = '']) => join(dirname(page), link).replace(/\/$/, ''))
          .filter((file) => !all.some((path) => path === file || path.startsWith(`${file}/`)))
          .map((file) => `${page}: ${file}`),
      )
    expect(all).toContain('docs/explanation/safety.md')
    expect(dead).toEqual([])
  })

  test('has the licences of what its bundles hold', () => {
    const notices = readFileSync(join(root, 'dist/NOTICES.txt'), 'utf8')
    expect(paths()).toContain('dist/NOTICES.txt')
    for (const name of ['@temporalio/worker', '@temporalio/workflow', '@slack/bolt', 'fflate', 'zod'])
      expect(notices).toMatch(new RegExp(`^==== ${name} .*\n\n[^=]`, 'm'))
  })

  test('has no path of the machine that built it in the workflows', () => {
    const [, map = ''] =
      /sourceMappingURL=.*base64,(.*)/.exec(readFileSync(join(root, 'dist/workflow-bundle.js'), 'utf8')) ?? []
    const { sources } = JSON.parse(Buffer.from(map, 'base64').toString()) as { sources: string[] }
    expect(sources).toContain('./workflows/run/turns.ts')
    expect(sources.filter((source) => source.includes(root))).toEqual([])
  })

  test('contains all pages that messages name', () => {
    const named = paths()
      .filter((path) => /^dist\/.*(?<!bundle)\.js$/.test(path))
      .flatMap((path) => readFileSync(join(root, path), 'utf8').split('\n'))
      .filter((line) => !/^\s*(\/\/|\/?\*)/.test(line))
      .flatMap((line) => line.match(/(?<!-)\bdocs\/[\w/-]+\.md/g) ?? [])
    expect(named).toContain('docs/reference/functions.md')
    expect(named.filter((page) => !paths().includes(page))).toEqual([])
  })
})

// The two dependencies that npm would fetch are symlinked. The campaign installs the package with npm.
describe('the unpacked package', () => {
  const at = (...path: readonly string[]): string => join(folder, 'node_modules', ...path)
  const quorate = (...args: readonly string[]) =>
    run(process.execPath, [at('quorate/cli/bootstrap.mjs'), ...args], folder)

  beforeAll(async () => {
    mkdirSync(at('quorate'), { recursive: true })
    await run('tar', ['-xzf', packed.filename, '-m', '--strip-components=1', '-C', at('quorate')], folder)
    const { dependencies, bundleDependencies } = JSON.parse(readFileSync(at('quorate/package.json'), 'utf8'))
    for (const name of Object.keys(dependencies).filter((one) => !bundleDependencies.includes(one))) {
      mkdirSync(dirname(at(name)), { recursive: true })
      symlinkSync(join(root, 'node_modules', name), at(name))
    }
  })

  test.each(['--version', '-V'])('prints its version: %s', async (flag) => {
    const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
    expect(await quorate(flag)).toEqual({ stdout: `quorate ${version}\n`, stderr: '' })
  })

  test.each([
    [['--help'], 'quorate COMMAND'],
    [['actions'], 'etcd.inspect'],
    [['lint', 'node_modules/quorate/runbooks/etcd-migrate-node.yaml'], 'etcd-migrate-node.yaml'],
  ])('runs `quorate` with %j', async (args, text) => {
    expect((await quorate(...args)).stdout).toContain(text)
  })

  test('loads the worker with nothing beside it but its native dependencies', async () => {
    writeFileSync(join(folder, 'inventory.yaml'), 'clusters: {}')
    await expect(quorate('worker', '--inventory', 'inventory.yaml')).rejects.toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/An inventory requires "inventory"/),
    })
  })

  test('creates a runbook with a valid schema path and tests that pass', async () => {
    await quorate('new', 'mine')
    const [, schema = ''] = /\$schema=(\S+)/.exec(readFileSync(join(folder, 'mine.yaml'), 'utf8')) ?? []
    expect(resolve(folder, schema)).toBe(at('quorate/docs/runbook.schema.json'))
    expect(existsSync(resolve(folder, schema))).toBe(true)
    expect((await quorate('test', 'mine.test.yaml')).stdout).toMatch(/passed/)
  })

  test.each(['github', 'gitlab'] as const)('starts a repository whose %s job passes', async (ci) => {
    const place = join(folder, ci)
    await quorate('init', place, '--ci', ci)
    await quorate('new', 'action', 'node.space', '--out', join(place, 'runbooks'))
    await quorate('inventory', 'import', ansibleSample, '--out', join(place, 'inventory.yaml'))
    for (const file of ['restart-follower.yaml', 'node.space.yaml']) {
      const [, schema = ''] = /\$schema=(\S+)/.exec(readFileSync(join(place, 'runbooks', file), 'utf8')) ?? []
      expect([schema.split('/', 2), existsSync(join(place, 'runbooks', schema))]).toEqual([
        ['..', '.quorate-schemas'],
        true,
      ])
    }
    const script = ciScript(place, ci)
    await expect(runJob(script, place, 'quorate')).rejects.toMatchObject({
      code: 1,
      stdout: expect.stringContaining('.tgz'),
    })
    // The campaign runs the installation too.
    mkdirSync(join(place, 'bin'))
    symlinkSync(at('quorate/cli/bootstrap.mjs'), join(place, 'bin/quorate'))
    const { stdout } = await runJob(script.replace(/^npm install.*/m, ''), place, packed.filename)
    expect(stdout).toMatch(/inventory.yaml is valid[^]*6 passed, 0 failed\n$/)
  })

  test('exports its client', async () => {
    const code = `console.log(Object.keys(await import('quorate/client')).join())`
    const { stdout } = await run(process.execPath, ['--input-type=module', '-e', code], folder)
    expect(stdout.trim()).toBe('Rejected,Unreachable,connect')
  })

  test('exports its schemas', async () => {
    const code = `console.log(import.meta.resolve('quorate/docs/inventory.schema.json'))`
    const { stdout } = await run(process.execPath, ['--input-type=module', '-e', code], folder)
    expect(stdout.trim()).toBe(`file://${at('quorate/docs/inventory.schema.json')}`)
  })

  test('uses its bundle of workflows, even if the file has an old date', async () => {
    const bundle = at('quorate/dist/workflow-bundle.js')
    utimesSync(bundle, 1000, 1000)
    // The package includes these two files only inside the worker's bundle.
    for (const file of ['dist/worker/workflow-bundle.js', 'dist/activities/common/package-root.js'])
      cpSync(join(root, file), at('quorate', file))
    const code = `console.log(await (await import('${at('quorate/dist/worker/workflow-bundle.js')}')).loadWorkflowBundle())`
    const { stdout } = await run(process.execPath, ['--input-type=module', '-e', code], folder)
    expect(stdout.trim()).toBe(bundle)
    expect(statSync(bundle).mtimeMs).toBe(1_000_000)
  })
})

const ansibleSample = join(root, 'cli/ansible/samples/list.txt')

function ciScript(place: string, ci: 'github' | 'gitlab'): string {
  const read = (file: string) => parse(readFileSync(join(place, file), 'utf8'))
  return ci === 'github'
    ? read('.github/workflows/runbooks.yaml').jobs.runbooks.steps.at(-1).run
    : read('.gitlab-ci.yml').runbooks.script.join('\n')
}

/** Runs a CI job's script. npm installs into `place`. */
function runJob(script: string, place: string, file: string) {
  const variables = [
    `PATH=${place}/bin:${process.env['PATH']}`,
    `npm_config_prefix=${place}`,
    `QUORATE_PACKAGE=${file}`,
  ]
  return run('env', [...variables, 'bash', '-ec', script], place)
}

campaignTest(
  'the job of a new repository installs Quorate and passes',
  async () => {
    const place = join(folder, 'new-repository')
    await run(process.execPath, [join(root, 'cli/bootstrap.mjs'), 'init', place], folder)
    const { stdout } = await runJob(ciScript(place, 'github'), place, join(folder, packed.filename))
    expect([stdout, existsSync(join(place, 'bin/quorate'))]).toEqual([
      expect.stringMatching(/4 passed, 0 failed/),
      true,
    ])
  },
  10 * 60_000,
)

describe('`quorate demo` runs after an installation by npm', () => {
  const sources = {
    'from the packed file': () => ['--omit=dev', join(folder, packed.filename)],
    'from a git URL': () => [`git+file://${root}`],
    'for all users': () => ['--global', join(folder, packed.filename)],
  }
  for (const [name, source] of Object.entries(sources))
    campaignTest(
      name,
      async () => {
        const place = mkdtempSync(join(folder, 'place-'))
        await run('npm', ['install', '--no-audit', '--no-fund', '--prefix', place, ...source()], place)
        const program = ['bin/quorate', 'node_modules/.bin/quorate']
          .map((path) => join(place, path))
          .find(existsSync)
        const { stdout } = await run(program ?? 'missing', ['demo', '--json'], place)
        expect(JSON.parse(stdout)).toMatchObject({ held: true })
        rmSync(place, { recursive: true })
      },
      15 * 60_000,
    )
})

/** Runs a program. If its exit code is not 0, throws an error with its output. */
function run(program: string, args: readonly string[], cwd: string) {
  const { TEMPORAL_ADDRESS: _address, QUORATE_INVENTORY: _inventory, ...environment } = process.env
  return promisify(execFile)(program, args, {
    cwd,
    env: { ...environment, NODE_NO_WARNINGS: '1', QUORATE_HOME: join(cwd, 'home') },
    maxBuffer: 64 * 2 ** 20,
  })
}
