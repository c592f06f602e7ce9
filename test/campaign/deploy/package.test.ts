import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { packageRoot } from '../../../lab/layout.ts'
import { runCommand } from '../../../lab/programs/run-command.ts'
import { install, packInto } from '../../support/package.ts'
import { startWorld } from '../../support/world.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-package-'))
const read = (path: string) => readFileSync(join(packageRoot(), path), 'utf8')
let file: string
beforeAll(async () => void (file = await packInto(directory)))
afterAll(() => rmSync(directory, { recursive: true }))

test('an installation is small, and has the versions that were tested', async () => {
  const prefix = join(directory, 'global')
  await install(file, '--global', '--prefix', prefix)
  const megabytes = Number.parseInt(await runCommand('du', ['-sm', prefix], { timeoutMs: 60_000 }), 10)
  expect(megabytes).toBeLessThan(280)
  const { packages } = JSON.parse(read('package-lock.json')) as {
    packages: Record<string, { version: string }>
  }
  const tested = new Set(
    Object.entries(packages).map(
      ([path, { version }]) => `${path.replace(/.*node_modules\//, '')}@${version}`,
    ),
  )
  const listed = await runCommand(
    'npm',
    ['ls', '--global', '--all', '--parseable', '--long', '--prefix', prefix],
    { timeoutMs: 60_000 },
  )
  const installed = listed
    .trim()
    .split('\n')
    .slice(2)
    .map((line) => line.split(':')[1] ?? '')
  expect(installed).toContain('@temporalio/core-bridge@1.24.0')
  // node-addon-api contains only C++ headers.
  expect(installed.filter((one) => !tested.has(one) && !one.startsWith('node-addon-api@'))).toEqual([])
})

test('a global installation from a git URL names the flag that it needs, and works with it', async () => {
  const prefix = join(directory, 'from-git')
  // `npm run --silent` would pass its log level on, and hide the message.
  const options = ['--global', '--prefix', prefix, '--loglevel=error']
  const installFromGit = (...flags: readonly string[]) =>
    runCommand('npm', ['install', ...options, ...flags, `git+file://${packageRoot()}`], {
      cwd: directory,
      timeoutMs: 840_000,
      linesInError: 10,
    })
  await expect(installFromGit()).rejects.toThrow('Run: npm install --global --install-links GIT_URL')
  await installFromGit('--install-links')
  expect(await runCommand(join(prefix, 'bin/quorate'), ['actions'], { timeoutMs: 60_000 })).toContain(
    'etcd.inspect',
  )
})

test('the program of the manual compiles with the types of the package, and restarts a cluster', async () => {
  const project = join(directory, 'project')
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  await install(file, '--prefix', project)
  writeFileSync(join(project, 'main.ts'), /```ts\n(.*?)```/s.exec(read('docs/how-to/client.md'))?.[1] ?? '')
  const tsc = join(packageRoot(), 'node_modules/typescript/bin/tsc')
  await runCommand(
    process.execPath,
    [tsc, '--strict', '--module', 'nodenext', '--target', 'es2022', 'main.ts'],
    { cwd: project, timeoutMs: 120_000 },
  )
  const world = await startWorld({ spares: 0 })
  try {
    const env = { ...process.env, ...world.environment }
    expect(
      await runCommand(process.execPath, ['main.js'], { cwd: project, env, timeoutMs: 300_000 }),
    ).toMatch(/^done \{/)
  } finally {
    await world.close()
  }
})
