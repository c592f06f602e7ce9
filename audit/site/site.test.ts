import { request } from 'node:http'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { all } from '../../test/support/record.ts'
import { openBundle } from '../verify/bundle-read.ts'
import type { Archive } from '../record/archive.ts'
import { beganOf, ended, replacedMember, sampleBlobs, storyOf } from '../../test/support/samples/record.ts'
import { seal } from '../verify/seal.ts'
import { openSealKey } from '../verify/seal-key.ts'
import { openSqliteStore } from '../record/sqlite.ts'
import { StoreError } from '../record/store.ts'
import { verify } from '../verify/verify.ts'
import { isAllowedHost } from './request.ts'
import { type Served, serveSite } from './serve.ts'
import { campaignTest } from '../../test/support/breadth.ts'

let directory: string
let store: Archive
let site: Served
const logged: string[] = []
const many = 10_000

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-site-'))
  store = openSqliteStore(join(directory, 'audit.db'))
  for (const blob of sampleBlobs) await store.putBlob(Buffer.from(blob))
  await addManyRuns()
  const key = openSealKey(join(directory, 'seal.pem'))
  for (const [at, run] of ['run-a', 'run-b'].entries()) {
    await store.append(replacedMember(run, Date.UTC(2026, 2, 3 + at, 3, 12, 5)))
    await seal(store, run, key)
  }
  const ui = { base: 'http://localhost:8233', namespace: 'default' }
  site = await serveSite({
    store: counting(store),
    port: 0,
    ui,
    names: ['record.example'],
    log: (line) => logged.push(line),
  })
})
afterAll(async () => {
  await site?.close()
  await store?.close()
  rmSync(directory, { recursive: true, force: true })
})

/** Counts the reads of a run's events, and the runs that the store has listed. */
const work = { calls: 0, rows: 0 }

const counting = (archive: Archive): Archive =>
  new Proxy(archive, {
    get(target, name: keyof Archive) {
      const value: unknown = target[name]
      if (typeof value !== 'function') return value
      return (...given: unknown[]) => {
        if (name.startsWith('event')) work.calls++
        const result = value.apply(target, given)
        if (name === 'snapshot') return result.then(counting)
        if (name === 'runs')
          result.then(
            ({ runs }: { runs: unknown[] }) => (work.rows += runs.length),
            () => undefined,
          )
        return result
      }
    },
  })

/** Adds runs with two events each. */
async function addManyRuns(): Promise<void> {
  for (let from = 0; from < many; from += 1000) {
    const stories = Array.from({ length: 1000 }, (_, at) => {
      const number = from + at
      const beganMs = Date.UTC(2025, 0, 1) + number * 3_000_000
      const story = storyOf(`many-${number}`, `etcd-defrag-c${number % 7}-${number}`, beganMs)
      story.tell(
        'run.began',
        {},
        beganOf('etcd-defrag', 'Defragment', `cluster-${number % 7}`, `person-${number % 5}`),
      )
      story.pass(20_000 + ((number * 7919) % 300_000))
      ended(
        story,
        beganMs,
        number % 17 === 0 ? 'failed' : 'done',
        number % 17 === 0 ? 'It was too late.' : '',
      )
      return story.events
    })
    await store.append(stories.flat())
  }
}

interface Got {
  readonly status: number
  readonly headers: Readonly<Record<string, unknown>>
  readonly body: Buffer
}

/** Sends a request like a browser, with any Host header. */
function get(path: string, { method = 'GET', host }: { method?: string; host?: string } = {}): Promise<Got> {
  return new Promise((resolve, reject) => {
    const asked = request(new URL(path, site.url), {
      method,
      agent: false,
      ...(host !== undefined && { headers: { host } }),
    })
    asked.on('error', reject).on('response', (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.on('end', () =>
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks) }),
      )
    })
    asked.end()
  })
}

/** Returns the minimum CPU time over several rounds, to exclude other load on the machine. */
async function leastOf(rounds: number, work: () => Promise<unknown>): Promise<number> {
  const took: number[] = []
  for (let round = 0; round < rounds; round += 1) {
    const before = process.cpuUsage()
    await work()
    const { user, system } = process.cpuUsage(before)
    took.push((user + system) / 1000)
  }
  return Math.min(...took)
}

const leastMs = (path: string, rounds: number): Promise<number> =>
  leastOf(rounds, async () => expect((await get(path)).status).toBe(200))

const textOf = async (path: string): Promise<string> => (await get(path)).body.toString()

describe('access', () => {
  test.each(['POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS'])('%s is refused', async (method) => {
    expect((await get('/', { method })).status).toBe(405)
  })
  test.each([
    ['evil.example', 421],
    ['evil.example:80', 421],
    ['127.0.0.1.evil.example', 421],
    ['localhost.evil.example', 421],
    ['localhost:9', 200],
    ['LOCALHOST', 200],
    ['[::1]:80', 200],
    ['10.1.2.3', 200],
    ['record.example', 200],
  ])('the host name “%s” gets status %d', async (host, status) => {
    expect((await get('/durations?runbook=none', { host })).status).toBe(status)
  })
  test('a missing host name is refused', () => {
    expect([isAllowedHost(undefined, ['']), isAllowedHost('', [''])]).toEqual([false, false])
  })
  test.each(['/', '/runs/run-a', '/none', '/runs/run-a/report.json'])(
    '%s has strict headers',
    async (path) => {
      const { headers, body } = await get(path)
      expect(headers['content-security-policy']).toMatch(
        /^default-src 'none'; style-src 'sha256-[^']+'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'$/,
      )
      expect(headers).toMatchObject({
        'x-content-type-options': 'nosniff',
        'referrer-policy': 'same-origin',
        'cache-control': 'no-store',
      })
      expect(headers['set-cookie']).toBeUndefined()
      expect(body.toString()).not.toMatch(/<script|style="|\son\w+=/)
    },
  )
  test('HEAD returns only the headers', async () => {
    const [head, whole] = [await get('/runs/run-a', { method: 'HEAD' }), await get('/runs/run-a')]
    expect([head.status, head.body.length]).toEqual([200, 0])
    expect(head.headers['content-length']).toBe(whole.headers['content-length'])
  })
})

describe('the list', () => {
  test.each([
    ['', many + 2],
    ['?cluster=demo', 2],
    ['?person=grace', 2],
    ['?outcome=failed', 589],
    ['?text=too+late', 589],
    ['?since=2026-03-03&until=2026-03-03', 1],
    ['?since=nonsense&cluster=demo', 2],
    ['?cluster=nowhere', 0],
  ])('%s finds %d', async (search, total) => {
    expect(await textOf(`/${search}`)).toMatch(
      new RegExp(`${String(total).replace(/\B(?=(\d{3})+$)/g, ',')} (matching )?run`),
    )
  })
  test('shows each run on exactly one page and keeps the filter', async () => {
    const seen: string[] = []
    let path: string | undefined = '/?cluster=cluster-3&since=2025-03-01&until=2025-04-30'
    for (let pages = 0; path !== undefined && pages < 20; pages += 1) {
      const text: string = await textOf(path)
      seen.push(...[...text.matchAll(/href="\/runs\/(many-\d+)"/g)].map(([, run]) => run ?? ''))
      path = /<a href="([^"]+)" rel="next"/.exec(text)?.[1]?.replaceAll('&amp;', '&')
    }
    const { total } = await store.runs({
      cluster: 'cluster-3',
      sinceMs: Date.UTC(2025, 2, 1),
      untilMs: Date.UTC(2025, 4, 1),
    })
    expect([seen.length, new Set(seen).size]).toEqual([total, total])
    expect(total).toBeGreaterThan(200)
  })
  test('the form shows the current filter, escaped', async () => {
    expect(await textOf('/?cluster=%22%3E%3Cb%3E')).toContain('value="&quot;&gt;&lt;b&gt;"')
  })
  test.each([
    '/',
    '/?person=person-3',
    '/?text=late',
    '/?outcome=open',
    '/durations',
    '/durations?runbook=etcd-defrag',
    '/runs/run-a',
  ])('%s reads only a small part of ten thousand runs', async (path) => {
    Object.assign(work, { calls: 0, rows: 0 })
    expect((await get(path)).status).toBe(200)
    expect(work.calls).toBeGreaterThan(0)
    expect(work.calls + work.rows).toBeLessThan(many / 10)
  })
})

describe('a run', () => {
  test('is found by its key and its workflow ID', async () => {
    const text = await textOf('/runs/run-a')
    expect(text).toContain('not verified: signed by an unknown key')
    expect(await textOf('/runs?text=0303')).toContain('UNKNOWN KEY')
    expect(text).toContain('http://localhost:8233/namespaces/default/workflows/etcd-replace-member-demo-0303')
    expect(await textOf('/runs/etcd-replace-member-demo-0303')).toContain('run-b')
    expect((await get('/runs/none')).status).toBe(404)
  })
  test('can be downloaded in each format', async () => {
    for (const kind of ['html', 'md', 'json']) {
      const { headers, body } = await get(`/runs/run-a/report.${kind}`)
      expect(headers['content-disposition']).toBe(
        `attachment; filename="etcd-replace-member-demo-0303.${kind}"`,
      )
      expect(body.toString()).toContain('etcd-replace-member-demo-0303')
    }
    expect(JSON.parse(await textOf('/runs/run-a/report.json'))).toMatchObject({
      v: 1,
      verification: { ok: false, wrong: [] },
    })
  })
  test('can be downloaded as a valid bundle', async () => {
    const path = join(directory, 'taken.quorate-audit')
    writeFileSync(path, (await get('/runs/run-a/bundle')).body)
    expect(
      await verify(await openBundle(path), { trusted: [openSealKey(join(directory, 'seal.pem')).publicKey] }),
    ).toMatchObject({ ok: true, events: replacedMember().length })
  })
  test('shows its events, and offers blobs only as downloads', async () => {
    const [program] = await all(store.events('run-a'))
    const digest = program?.event.name === 'run.began' ? program.event.data.program : ''
    expect(await textOf('/runs/run-a/events')).toContain(`Events 1 to ${replacedMember().length}`)
    expect(await textOf('/runs/run-a/events?after=50')).toContain('Events 51 to')
    expect((await get(`/blobs/${digest}`)).headers).toMatchObject({
      'content-type': 'application/octet-stream',
      'content-disposition': expect.stringContaining('attachment'),
    })
    expect((await get('/blobs/..%2f..%2fetc')).status).toBe(404)
  })
  test('can be compared with another', async () => {
    const text = await textOf('/compare?a=run-a&b=many-1')
    expect(text).toContain('differs')
    expect(text).toContain('not in this run')
    expect(await textOf('/compare?run=run-a&run=run-b')).toContain('>same<')
    expect(await textOf('/compare?run=1&run=2&run=3')).toContain('more than two')
    expect((await get('/compare?a=run-a&b=none')).status).toBe(404)
  })
})

test.each(['/none', '/runs/run-a/none', '/runs/run-a/report.html/x', '/durations/x', '/%00', '/%zz'])(
  '%s is not found',
  async (path) => {
    const { status } = await get(path)
    expect([404]).toContain(status)
  },
)

test('a record that cannot be read is reported', async () => {
  const message = 'The record lies on a disk that is gone: mount it.'
  const broken = { ...store, snapshot: undefined, runs: () => Promise.reject(new StoreError(message)) }
  const other = await serveSite({ store: broken, port: 0, log: (line) => logged.push(line) })
  try {
    const response = await fetch(other.url)
    expect([response.status, await response.text()]).toEqual([503, expect.stringContaining(message)])
    expect(logged.at(-1)).toContain(message)
  } finally {
    await other.close()
  }
})

campaignTest('a run with fifty thousand events is shortened with a note', async () => {
  const story = storyOf('long', 'etcd-long', Date.UTC(2026, 4, 1))
  story.tell('run.began', {}, beganOf('etcd-long', 'Long', 'demo', 'ada'))
  for (let number = 0; number < 25_000; number += 1) {
    const at = { step: `each[${number % 500}]`, action: 'a', host: `h${number % 20}` }
    const asked = { call: 'Range', request: { key: `k${number}` } }
    story.tell('etcd.begun', at, asked)
    story.pass(3)
    story.tell('etcd.done', at, { call: 'Range', ms: 3 })
  }
  for (let from = 0; from < story.events.length; from += 5000)
    await store.append(story.events.slice(from, from + 5000))
  // The report takes about twice as long as reading the events.
  const readMs = await leastOf(2, () => all(store.events('long')))
  expect(await leastMs('/runs/long', 2)).toBeLessThan(4 * readMs)
  const text = await textOf('/runs/long')
  expect(text).toContain('50,001 events recorded')
  expect(text).toMatch(/(349|350) more steps can be found/)
  expect(text).toContain('Verify this run (takes a few seconds)')
  expect(text.length).toBeLessThan(3_000_000)
  expect(await textOf('/runs/long/events?after=49900')).toContain('to 50001')
})

test('a viewer sees only the runs of their clusters, on every page', async () => {
  const own = await serveSite({
    store,
    port: 0,
    viewer: async ({ headers: { user } }) =>
      user === undefined ? undefined : ({ cluster }) => cluster === user,
  })
  const ask = (path: string, user?: string) =>
    fetch(new URL(path, own.url), { headers: user ? { user } : {} })
  const list = await (await ask('/', 'cluster-3')).text()
  const pages = [
    '/runs/many-3',
    '/runs/many-4',
    '/runs/many-4/bundle',
    '/runs/many-4/report.json',
    '/runs/run-a/events',
  ]
  const statuses = await Promise.all(pages.map(async (path) => (await ask(path, 'cluster-3')).status))
  const others = [(await ask('/')).status, (await ask('/runs/many-3', 'nobody')).status]
  await own.close()
  expect(new Set(list.match(/cluster-\d/g))).toEqual(new Set(['cluster-3']))
  expect([...statuses, ...others]).toEqual([200, 404, 404, 404, 404, 401, 404])
})
