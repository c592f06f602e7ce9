import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { connectTo } from '../../cli/connect-to.ts'
import { readUp, type Up } from '../../cli/home.ts'
import { connect, Unreachable } from '../../client/index.ts'
import { summarizeRun } from '../../client/run.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import { isListening } from '../../lab/ports.ts'
import { browserPath, launchBrowser, openPage } from '../support/browser.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { quorate } from '../support/command.ts'
import { until } from '../support/until.ts'
import { campaignTest } from '../support/breadth.ts'

// The sites of `quorate up --inventory`, which are also those of `--local`. The run needs no hosts.

const directory = mkdtempSync(join(tmpdir(), 'quorate-sites-'))
const [home, inventory] = [join(directory, 'home'), join(directory, 'inventory.yaml')]
const settings = { QUORATE_HOME: home, QUORATE_RUNBOOKS: join(directory, 'runbooks') }
let child: ChildProcess
let up: Up
let printed: string
let id: string

async function start(): Promise<void> {
  const words = [resolve(__dirname, '../../cli/bootstrap.mjs'), 'up', '--inventory', inventory]
  child = spawn(process.execPath, words, { env: { ...process.env, ...settings } })
  printed = ''
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => (printed += String(chunk)))
  await until('the servers', () => child.exitCode !== null || printed.includes('Ctrl-C'), 180_000)
  const found = readUp(home)
  if (found === undefined) throw new Error(printed)
  up = found
}

async function stop(): Promise<void> {
  if (child.kill('SIGTERM')) await once(child, 'exit')
}

beforeAll(async () => {
  mkdirSync(settings.QUORATE_RUNBOOKS)
  writeFileSync(inventory, 'inventory: 1\nhosts: {}\n')
  writeFileSync(
    join(settings.QUORATE_RUNBOOKS, 'ask.yaml'),
    'runbook: 1\nname: ask\ntitle: Ask\ninputs:\n  asks: { type: boolean, default: true }\n  note: { type: string, required: false }\nsteps:\n  - approve: { message: Drop the private table? }\n    if: inputs.asks\n',
  )
  await start()
  const { out } = await quorateProcess(['run', 'ask', '--local', '--inventory', inventory], settings)
  id = /ask-\w+/.exec(out)?.[0] ?? out
})
afterAll(async () => {
  await stop()
  rmSync(directory, { recursive: true })
})

const runData = (): string => `/api/v1/namespaces/default/workflows/${id}/history`
const pages = () => [`${up.consoleUrl}live/${id}`, `${up.recordUrl}runs/${id}`, up.uiUrl + runData()]
const statuses = (cookie: string) =>
  Promise.all(pages().map(async (url) => (await fetch(url, { headers: { cookie } })).status))

async function logIn(link = '', cookie = ''): Promise<string> {
  const { headers } = await fetch(link, { redirect: 'manual', headers: { cookie } })
  return headers.getSetCookie()[0]?.split(';')[0] ?? cookie
}

/** Returns the TCP ports of the command and its child processes. Source: proc_net(5); state 0A is LISTEN. */
function portsOfServers(): number[] {
  const children = execFileSync('ps', ['-o', 'pid=', '--ppid', String(up.pid)], { encoding: 'utf8' })
  const files = [up.pid, ...children.trim().split(/\s+/)].map((pid) => `/proc/${pid}/fd`)
  const sockets = execFileSync('sh', ['-c', 'ls -l "$@" 2>&1 || true', 'sh', ...files], { encoding: 'utf8' })
  return readFileSync('/proc/net/tcp', 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter((row) => row[3] === '0A' && sockets.includes(`socket:[${row[9]}]`))
    .map(([, address = '']) => parseInt(address.slice(-4), 16))
}

test('every printed link logs its reader in to all sites, which refuse everyone else', async () => {
  expect(await statuses('')).toEqual([401, 401, 401])
  const ofLink = await quorateProcess(['link', id], settings)
  const links = (printed + ofLink.out).match(/http:\S+/g) ?? []
  expect(links).toHaveLength(6)
  for (const link of links) {
    expect((await fetch(`${link}x`)).status).toBe(401)
    expect(await statuses(await logIn(link))).toEqual([200, 200, 200])
  }
})

test('a program finds the servers and the key of their owner, unless it names another server', async () => {
  const client = await connect({ by: 'deploy', settings })
  let last
  for await (const run of client.follow(await client.start('ask', { asks: false }))) {
    last = run
    if (run.waiting) break
  }
  await client.close()
  expect(last?.phase).toBe('done')
  const elsewhere = { ...settings, TEMPORAL_ADDRESS: '127.0.0.1:1' }
  await expect(connect({ by: 'deploy', settings: elsewhere })).rejects.toThrow(Unreachable)
})

test('a waiting run lends its values to `eval`, and a finished one its inputs to `--like`', async () => {
  const { out: atStep } = await quorateProcess(
    ['eval', '[inputs.asks, run.id]', '--run', id, '--json'],
    settings,
  )
  expect(JSON.parse(atStep)).toMatchObject({ value: [true, id], step: 'approve-1' })
  const client = await connect({ by: 'deploy', settings })
  const skipped = await client.start('ask', { asks: false, note: 'first' })
  await client.close()
  const refused = await quorate(['run', '--like', skipped], settings)
  expect(refused).toEqual({ code: 2, out: expect.stringContaining('-i asks=false approved') })
  const planned = await quorate(['plan', '--like', skipped.slice(-5), '-i', 'asks=true'], settings)
  expect(planned).toEqual({ code: 0, out: expect.stringContaining('ask -i note=first -i asks=true') })
})

campaignTest(
  'the audit log has the inputs of a local run, and of one that Temporal has deleted',
  async () => {
    const like = async (run: string) => {
      const { out } = await quorateProcess(['run', '--like', run, '-i', 'asks=false', '--json'], settings)
      return JSON.parse(out.trim().split('\n').at(-1) ?? '')
    }
    const words = ['run', 'ask', '-i', 'asks=false', '-i', 'note=old', '--local', '--inventory', inventory]
    const local = /ask-\w+/.exec((await quorateProcess(words, settings)).out)?.[0] ?? ''
    expect(await like(local)).toMatchObject({ phase: 'done', inputs: { note: 'old' } })

    const client = await connect({ by: 'deploy', settings })
    const old = await client.start('ask', { asks: false, note: 'deleted' })
    await until('the end of the run', async () => !(await client.show(old)).open)
    await client.close()
    await closeAfter(await connectTo(settings, up), async (connection) => {
      const workflowExecution = { workflowId: old }
      await connection.client.workflowService.deleteWorkflowExecution({
        namespace: up.namespace,
        workflowExecution,
      })
      await until('its deletion', async () => (await summarizeRun(connection, old)) === undefined, 120_000)
    })
    expect(await like(old)).toMatchObject({ phase: 'done', inputs: { note: 'deleted' } })
    expect(await quorate(['eval', 'inputs.note', '--run', old], settings)).toEqual({
      code: 0,
      out: '"deleted"',
    })
    const { out } = await quorate(['eval', 'vars.a', '--run', old], settings)
    expect(out).toContain('only its inputs are known')
  },
)

test('the UI takes changes only from its own pages, and only under its own name', async () => {
  const cookie = await logIn(up.consoleLogin)
  const terminate = up.uiUrl + runData().replace('history', 'terminate')
  for (const headers of [{ cookie }, { cookie, origin: 'http://127.0.0.1:1' }])
    expect((await fetch(terminate, { method: 'POST', headers })).status).toBe(403)
  expect((await fetch(terminate, { method: 'POST', headers: { origin: up.uiUrl } })).status).toBe(401)
  const headers = { cookie, origin: up.uiUrl }
  expect((await fetch(terminate, { method: 'POST', headers, body: '{' })).status).toBe(400)
  expect((await fetch(terminate.replace(id, 'none'), { method: 'POST', headers })).status).toBe(404)
  const request = get(up.uiUrl, { headers: { cookie, host: 'other.example' } })
  const [answer] = (await once(request, 'response')) as IncomingMessage[]
  expect(answer?.resume().statusCode).toBe(421)
})

const withBrowser = browserPath === undefined ? test.skip : campaignTest
withBrowser('the Temporal UI lists the run, and shows its question and the runbooks', async () => {
  const browser = await launchBrowser()
  try {
    const page = await openPage(browser, 1100)
    page.setDefaultTimeout(60_000)
    await page.goto(/Runs in the browser +(\S+)/.exec(printed)?.[1] ?? '')
    const href = await page.getByRole('link', { name: id, exact: true }).first().getAttribute('href')
    await page.goto(new URL(href ?? '', page.url()).href)
    await page.getByText('User Metadata').first().click()
    expect(await page.frameLocator('iframe').last().getByText('private table').first().innerText()).toContain(
      'Drop the private table?',
    )
    await page.goto(/Runbooks in the browser +(\S+)/.exec(printed)?.[1] ?? '')
    await page.getByText('User Metadata').first().click()
    await page.frameLocator('iframe').last().getByText('etcd-recover').first().waitFor()
  } finally {
    await browser.close()
  }
})

const onLinux = process.platform === 'linux' ? test : test.skip
onLinux('no port of the servers shows the run over HTTP without the token', async () => {
  const ports = portsOfServers()
  expect(ports.length).toBeGreaterThan(6)
  const answers = await Promise.all(
    ports.flatMap((port) =>
      [runData(), `/runs/${id}`, '/metrics'].map((path) =>
        fetch(`http://127.0.0.1:${port}${path}`, { signal: AbortSignal.timeout(10_000) }).then(
          (answer) => answer.text(),
          () => '',
        ),
      ),
    ),
  )
  expect(answers.filter((text) => /"eventId"|private table/.test(text))).toEqual([])
  expect(answers.some((text) => text.startsWith('# HELP'))).toBe(true)
})

test('the token is in no log, no piped output and no file that others can read', async () => {
  const { token = '', state } = up
  const shown = await quorateProcess(['show', id], settings)
  expect(shown.out).toContain(up.uiUrl)
  expect(shown.out + shown.err).not.toContain(token)
  const holders = readdirSync(home, { recursive: true, encoding: 'utf8' })
    .map((path) => join(home, path))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
    .filter((path) => readFileSync(path).includes(token))
  expect(holders.toSorted()).toEqual(
    [join(state, 'console.token'), join(state, 'up.json'), join(home, 'up.json')].toSorted(),
  )
  for (const path of [state, ...holders]) expect(statSync(path).mode & 0o077).toBe(0)
})

test('the pages and commands trust the key that the worker has created', async () => {
  const cookie = await logIn(up.consoleLogin)
  const { out } = await quorateProcess(
    ['run', 'ask', '--detach', '--json', '--local', '--inventory', inventory, '--input', 'asks=false'],
    settings,
  )
  for (const site of [up.recordUrl, up.consoleUrl])
    await until(`${site} to verify the run`, async () =>
      (await (await fetch(`${site}runs/${JSON.parse(out).id}`, { headers: { cookie } })).text()).includes(
        'signed by a trusted key',
      ),
    )
  // The worker has kept a copy, for the time after a rotation.
  for (const name of ['seal.pem', 'seal.pem.pub']) rmSync(join(up.state, 'audit', name))
  expect(await quorateProcess(['audit', 'verify'], settings)).toMatchObject({ code: 0 })
})

test('a logout ends that session on all sites, also after a restart, and no other session', async () => {
  const [cookie, other] = [await logIn(up.consoleLogin), await logIn(up.consoleLogin)]
  expect(await logIn(up.consoleLogin, cookie)).toBe(cookie)
  const { origin } = new URL(up.consoleUrl ?? '')
  await fetch(`${origin}/logout`, { method: 'POST', headers: { cookie, origin } })
  expect(await statuses(cookie)).toEqual([401, 401, 401])
  const ports = process.platform === 'linux' ? portsOfServers() : []
  await stop()
  expect(await Promise.all(ports.map(isListening))).not.toContain(true)
  await start()
  expect([await statuses(cookie), await statuses(other)]).toEqual([
    [401, 401, 401],
    [200, 200, 200],
  ])
})
