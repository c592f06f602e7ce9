import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import ssh2 from 'ssh2'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { hostNamed } from '../../common/look-up.ts'
import { createHosts } from './hosts.ts'
import { LoginRefused } from './login.ts'

let lab: HostsFixture
const closers: (() => unknown)[] = []
const ownAgent = process.env['SSH_AUTH_SOCK'] ?? ''

beforeAll(async () => {
  lab = await launchHosts(['a'])
})
afterEach(async () => {
  for (const close of closers.splice(0)) await close()
  process.env['SSH_AUTH_SOCK'] = ownAgent
})
afterAll(() => lab.stop())

/** Logs in with an agent that has the lab's key. Without `listsAfterMs` the agent never responds. */
async function logIn(given: {
  hasFile: boolean
  sshLogin: number
  listsAfterMs?: number
  signsAfterMs?: number
}) {
  const { hasFile, sshLogin, listsAfterMs, signsAfterMs = 0 } = given
  const a = hostNamed(lab.inventory, 'a')
  const key = ssh2.utils.parseKey(readFileSync(a.ssh.identity))
  if (key instanceof Error) throw key
  const server = createServer((socket) => {
    const agent = new ssh2.AgentProtocol(false)
    closers.push(() => socket.destroy())
    socket
      .on('error', () => {})
      .pipe(agent)
      .pipe(socket)
    if (listsAfterMs === undefined) return
    agent.on('identities', (asked) => setTimeout(() => agent.getIdentitiesReply(asked, [key]), listsAfterMs))
    agent.on('sign', (asked, _key, data) =>
      setTimeout(() => agent.signReply(asked, key.sign(data)), signsAfterMs),
    )
  })
  const path = (process.env['SSH_AUTH_SOCK'] = join(lab.home('a'), 'agent'))
  await once(server.listen(path), 'listening')
  const ssh = { ...a.ssh, identity: hasFile ? a.ssh.identity : join(lab.home('a'), 'no-key') }
  const hosts = createHosts({ ...lab.inventory, hosts: { a: { ...a, ssh, timeouts: { sshLogin } } } })
  closers.push(
    () => hosts.close(),
    () => server.close(),
  )
  return hosts.host('a').exec({ argv: ['true'] })
}

test('an agent may be slow to list its keys, and may take longer to sign than a login', async () => {
  const slow = { hasFile: false, sshLogin: 4000, listsAfterMs: 2200, signsAfterMs: 4100 }
  expect(await logIn(slow)).toMatchObject({ code: 0 })
})

test('an agent that does not answer is named, and not the key file', async () => {
  const refused = logIn({ hasFile: false, sshLogin: 200 })
  await expect(refused).rejects.toBeInstanceOf(LoginRefused)
  await expect(refused).rejects.toThrow('the SSH agent did not respond within 0.2 s')
})

test('a key file that works does not wait for the agent', async () => {
  expect(await logIn({ hasFile: true, sshLogin: 3_600_000 })).toMatchObject({ code: 0 })
})
