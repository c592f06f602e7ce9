import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { marksIn } from '../../activities/host/files/marks.ts'
import { allocatePorts } from '../../lab/ports.ts'
import { judgeHostSigns } from './host-signs.ts'
import { findSignOnMachine } from './installation-signs.ts'

const base = mkdtempSync(join(tmpdir(), 'quorate-signs-'))
afterAll(() => rmSync(base, { recursive: true }))

async function signOf(variables: NodeJS.ProcessEnv, file?: string, isListening = false) {
  const root = mkdtempSync(join(base, 'machine-'))
  if (file !== undefined) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), '')
  }
  const { ports, release } = await allocatePorts(1)
  const [port = 0] = ports
  const server = createServer((socket) => socket.destroy())
  if (isListening) await new Promise<void>((done) => server.listen(port, '127.0.0.1', done))
  const environment = { HOME: join(root, 'ada'), QUORATE_HOME: join(root, 'ada/.quorate'), ...variables }
  const sign = await findSignOnMachine(environment, { root, port })
  server.close()
  release()
  return sign?.replace(root, '').replace(String(port), 'PORT')
}

test.each<[NodeJS.ProcessEnv, string | undefined, string | undefined]>([
  [{ TEMPORAL_ADDRESS: '', QUORATE_INVENTORY: 'i.yaml', QUORATE_BY: 'ada' }, undefined, undefined],
  [{}, 'ada/.quorate/local/0123/owner.pem', undefined],
  [{}, 'ada/.quorate/up/audit/record.db', undefined],
  [{ TEMPORAL_ADDRESS: 'down:7233' }, undefined, 'TEMPORAL_ADDRESS is set'],
  [{ TEMPORAL_PROFILE: 'prod' }, undefined, 'TEMPORAL_PROFILE is set'],
  [{ QUORATE_AUDIT: 'postgres://x' }, undefined, 'QUORATE_AUDIT is set'],
  [{}, 'ada/.config/temporalio/temporal.toml', '/ada/.config/temporalio/temporal.toml exists'],
  [{}, 'etc/quorate/install.json', '/etc/quorate exists'],
  [{}, 'etc/systemd/system/quorate-worker.service', '/etc/systemd/system/quorate-worker.service exists'],
  [{}, 'ada/.quorate/owner.pem', '/ada/.quorate/owner.pem exists'],
])('the sign of a machine with %j and %s', async (variables, file, expected) => {
  expect(await signOf(variables, file)).toBe(expected)
})

test("a server on Temporal's port is a sign", async () => {
  expect(await signOf({}, undefined, true)).toBe('localhost:PORT is in use')
})

const observed = (answered: readonly string[], printed = '') => ({
  marks: marksIn(printed, 'h1'),
  answered,
  silent: ['h1', 'h2', 'h3'].filter((host) => !answered.includes(host)),
  isBlind: answered.length < 2,
})

test.each<[string, readonly string[], string, string, string]>([
  ['clean hosts', ['h1', 'h2', 'h3'], '', '', 'none'],
  ['one clean host, and two that are dead', ['h1'], '', '', 'none'],
  ['no host that answers', [], '', '', 'unknown'],
  ["a team's mark, however old", ['h1'], 'team 99999999 {}', '', 'found'],
  ["the mark of this user's `quorate up`", ['h1'], 'mine 5 {}', '', 'none'],
  ["the lease of a team's run, even if it has expired", ['h1'], '', 'k 999 {"run":"theirs"}', 'found'],
  ["the lease of this user's suspended run", ['h1'], '', 'k 5 {"run":"my-run"}', 'none'],
])('the hosts, given %s', (_, answered, installations, leases, kind) => {
  const seen = {
    cluster: 'prod',
    installations: observed(answered, installations),
    leases: observed(answered, leases),
  }
  expect(judgeHostSigns([seen], { keys: ['mine'], runs: ['my-run'] }).kind).toBe(kind)
})
