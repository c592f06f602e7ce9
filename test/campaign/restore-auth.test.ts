import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { approve, waitingOf } from '../hosts/decisions.ts'
import { startRun, startWorld, textOf, type World } from '../support/world.ts'

let world: World
beforeAll(async () => {
  world = await startWorld({
    members: 1,
    spares: 0,
    etcdSettings: { ETCD_BCRYPT_COST: '4' },
    settings: { PASSWORD: 'secret' },
  })
})
afterAll(() => world?.close())

/** Runs a command line as an operator would. */
function type(line: string, input = '') {
  const PATH = `${world.lab.host('h1').layout.bin}:${process.env['PATH']}`
  const env = { PATH, ETCDCTL_ENDPOINTS: world.endpoints.join() }
  const { status, stdout, stderr } = spawnSync('sh', ['-c', line], { env, input, encoding: 'utf8' })
  return { status, text: stdout + stderr }
}
const succeed = (line: string) => expect(type(line)).toMatchObject({ status: 0 })
const run = (runbook: string, inputs: object = {}) =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs })

test('a restore that disables authentication and revives a user asks, and its commands undo both', async () => {
  const [identity, file] = [await generateX25519Identity(), join(world.directory, 'identity.txt')]
  writeFileSync(file, `${identity}\n`)
  const settings = [
    "auth: { user: root, password: 'env:PASSWORD' }",
    `backup: { directory: ${join(world.directory, 'store')}, recipients: [${await identityToRecipient(identity)}], identity: ${file} }`,
  ]
  const inventory = readFileSync(world.lab.inventory, 'utf8')
  writeFileSync(
    world.lab.inventory,
    inventory.replace(/^( +)members:/m, `$1${settings.join('\n$1')}\n$1members:`),
  )
  const former = `"o'neil \\$HOME"`
  succeed('etcdctl put key value && etcdctl user add root:secret && etcdctl user grant-role root root')
  succeed(`etcdctl user add ${former}:old && etcdctl user add app:old && etcdctl user add kept:same`)
  const { outputs: backup } = await (await run('etcd-backup')).result()
  const path = `${textOf(backup['path'])}.json`
  const manifest = readFileSync(path, 'utf8')
  expect(JSON.parse(manifest)).toMatchObject({ auth: { isEnabled: false }, sealedUsers: expect.any(String) })
  expect(manifest).not.toContain("o'neil")
  // As with the manifest of an older release, only the snapshot itself has the settings.
  writeFileSync(path, JSON.stringify({ ...JSON.parse(manifest), auth: undefined, sealedUsers: undefined }))
  succeed(`etcdctl user delete ${former} && echo new | etcdctl user passwd app --interactive=false`)
  succeed('etcdctl auth enable')
  expect(type('etcdctl get key').text).toContain('user name is empty')
  await world.lab.kill('h1')

  const restoring = await run('etcd-restore-snapshot', { approved: true, stable: '500ms' })
  const { consequences = [] } = (await waitingOf(restoring)).approval ?? {}
  const warnings = consequences.filter(({ kind }) => kind === 'warning')
  expect(warnings[0]).toMatchObject({
    code: 'auth-disabled',
    text: expect.stringContaining('the data on h1'),
  })
  expect(warnings.slice(-2)).toMatchObject([
    { code: 'users-revived', text: expect.stringContaining(`: "o'neil $HOME".`) },
    { code: 'passwords-reverted', text: expect.stringContaining('for "app",') },
  ])
  await approve(restoring)
  const todo = (await restoring.result()).outputs['todo'] as string[]

  expect(type('etcdctl get key').text).toContain('value')
  expect(type('etcdctl user list').text).toContain("o'neil $HOME")
  for (const [command] of todo.join('\n').matchAll(/etcdctl [^`]*/g))
    expect(type(command.replace('passwd', '$& --interactive=false'), 'new\n')).toMatchObject({ status: 0 })
  expect(type('etcdctl get key').text).toContain('user name is empty')
  expect(type('etcdctl --user root:secret user list').text).toBe('app\nkept\nroot\n')
  expect(type('etcdctl --user app:old user get app').text).toContain('authentication failed')
  succeed('etcdctl --user app:new user get app')
})
