import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { Duplex, PassThrough } from 'node:stream'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { openChannel } from './channel.ts'
import type { EtcdEndpoint } from './cluster.ts'
import { EtcdError } from './errors.ts'
import { writeKey } from '../../../../test/support/etcd3-requests.ts'
import { createEtcdPool, type EtcdPool } from './pool.ts'
import { eventually, until } from '../../../../test/support/until.ts'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import { clientUrl } from '../../../../dsl/etcd/layout.ts'

let etcd: EtcdProcesses
let pool: EtcdPool
const at = (host: string): EtcdEndpoint => pool.cluster(etcd.inventory).endpoint(host)

beforeAll(async () => {
  etcd = await startEtcd({ size: 3, spares: 1 })
  pool = createEtcdPool()
})

afterAll(async () => {
  pool.close()
  await etcd.end()
})

test('a status has IDs in hex and the fields of 3.6', async () => {
  // Members agree on the storage version only some time after they have started.
  const status = await eventually(async () => {
    const seen = await at('a').status()
    expect(seen.storageVersion).toBe('3.6.0')
    return seen
  })
  expect(status).toMatchObject({ version: expect.stringMatching(/^3\.6\./), isLearner: false, errors: [] })
  expect(status.dbQuotaBytes).toBe(2 * 1024 ** 3)
  expect(status.memberId).toMatch(/^[0-9a-f]{1,16}$/)
  expect(status.downgradeTo).toBeUndefined()
  expect(await at('a').usesAuth()).toBe(false)
})

test('every member returns the same membership and its own ID', async () => {
  const lists = await Promise.all(['a', 'b', 'c'].map((host) => at(host).members(true)))
  const [first] = lists
  for (const list of lists) expect(list.members).toEqual(first?.members)
  expect(new Set(lists.map((list) => list.answeredBy)).size).toBe(3)
  expect(first?.members.map((member) => member.name).toSorted()).toEqual(['a', 'b', 'c'])
})

test('a port that now accepts connections without an answer is no longer reported as closed', async () => {
  const links: Socket[] = []
  const server = createServer((link) => links.push(link))
  const listen = (port: number) =>
    new Promise<number>((done) =>
      server.listen(port, '127.0.0.1', () => {
        const address = server.address()
        done(typeof address === 'object' && address !== null ? address.port : 0)
      }),
    )
  const port = await listen(0)
  await new Promise((done) => server.close(done))
  const channel = openChannel({ host: 'a', url: `http://127.0.0.1:${port}` })
  const ask = () => channel.call('Status', {}, { timeoutMs: 1000 })
  try {
    await expect(ask()).rejects.toMatchObject({ code: 'unreachable' })
    await listen(port)
    await expect(ask()).rejects.toMatchObject({ code: 'noAnswerInTime' })
    await expect(ask()).rejects.toMatchObject({ code: 'noAnswerInTime' })
  } finally {
    channel.close()
    for (const link of links) link.destroy()
    server.close()
  }
})

test.each(['http', 'https'])(
  'an %s connection is closed even if its handshake never finishes',
  async (scheme) => {
    const links: Socket[] = []
    const server = createServer((link) => links.push(link.resume().on('error', Boolean)))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    const channel = openChannel({ host: 'a', url: `${scheme}://127.0.0.1:${port}` })
    const ask = () => channel.call('Status', {}, { timeoutMs: 500 })
    const untilAtMost = (count: number) =>
      until(
        `at most ${count} open connections`,
        () => links.filter((link) => !link.closed).length <= count,
        30_000,
      )
    try {
      for (let call = 0; call < 3; call++)
        await expect(ask()).rejects.toMatchObject({ code: 'noAnswerInTime' })
      await untilAtMost(1)
      channel.close()
      await untilAtMost(0)
    } finally {
      channel.close()
      for (const link of links) link.destroy()
      server.close()
    }
  },
)

test('a silent connection, as after a power loss, is not used again', async () => {
  const layout = etcd.inventory.etcd['a']
  if (!layout) throw new Error('no layout')
  const links: Socket[] = []
  const between = createServer((from) => {
    const to = connect(layout.clientPort, layout.address)
    links.push(from, to)
    from.pipe(to).pipe(from)
  })
  await new Promise<void>((done) => between.listen(0, '127.0.0.1', done))
  const listening = between.address()
  if (listening === null || typeof listening === 'string') throw new Error('no port')
  const channel = openChannel({ host: 'a', url: `http://127.0.0.1:${listening.port}` })
  const ask = () => channel.call('Status', {}, { timeoutMs: 2000 })
  try {
    await ask()
    for (const link of links) link.unpipe().pause()
    await expect(ask()).rejects.toMatchObject({ code: 'noAnswerInTime' })
    await ask()
  } finally {
    channel.close()
    for (const link of links) link.destroy()
    between.close()
  }
})

test('a member that was silent gets the longer timeout again if its new connection is merely slow', async () => {
  const layout = etcd.inventory.etcd['a']
  if (!layout) throw new Error('no layout')
  let isFrozen = true
  // A stand-in for SSH forwarding. The first response needs two round trips, which exceeds the read timeout.
  const forward = async () => {
    const socket = connect(layout.clientPort, layout.address).on('error', () => {})
    const readable = new PassThrough()
    socket.on('data', (chunk) => isFrozen || setTimeout(() => readable.write(chunk), 700))
    const stream = Duplex.from({ writable: socket, readable }).on('error', () => {})
    return { route: 'forwarding' as const, stream }
  }
  const way = { connect: forward, connectFromHost: forward, noteAnswer: () => {} }
  const timeouts = timeoutsOf({ timeouts: { read: 1000, retry: 4000 } })
  const channel = openChannel({ host: 'a', url: clientUrl(layout), way, timeouts })
  let retries = 0
  const ask = () => channel.call('Status', {}, { timeoutMs: 1000, patient: true, onRetry: () => retries++ })
  try {
    for (const _ of ['with the longer timeout', 'without it'])
      await expect(ask()).rejects.toMatchObject({ code: 'noAnswerInTime' })
    expect(retries).toBe(1)
    isFrozen = false
    await ask()
    expect(retries).toBe(2)
  } finally {
    channel.close()
  }
})

test('hashes at one revision are equal', async () => {
  const { revision } = await at('a').readThroughQuorum()
  const hashes = await Promise.all(['a', 'b', 'c'].map((host) => at(host).hash(revision)))
  expect(new Set(hashes.map((hash) => JSON.stringify(hash))).size).toBe(1)
  await expect(at('a').hash(revision + 1000)).rejects.toMatchObject({ code: 'futureRevision' })
})

test('leadership moves when the leader is asked, and only then', async () => {
  const { leader } = await at('a').status()
  const { members } = await at('a').members(true)
  const other = members.find((member) => member.id !== leader)
  const leading = members.find((member) => member.id === leader)?.name ?? ''
  await expect(at(other?.name ?? '').moveLeader(other?.id ?? '')).rejects.toMatchObject({ code: 'notLeader' })
  await at(leading).moveLeader(other?.id ?? '')
  await eventually(async () => expect((await at('a').status()).leader).toBe(other?.id))
})

test('a peer URL is updated, and an unknown member has its own error', async () => {
  const { members } = await at('a').members(true)
  const moved = members.find((member) => member.name === 'c')
  const before = moved?.peerUrls ?? []
  const after = await at('a').updateMember(moved?.id ?? '', [...before, 'http://127.0.0.1:1'])
  expect(after.find((member) => member.name === 'c')?.peerUrls).toHaveLength(2)
  await at('a').updateMember(moved?.id ?? '', before)
  await expect(at('a').updateMember('abc', ['http://127.0.0.1:1'])).rejects.toMatchObject({
    code: 'memberNotFound',
  })
})

test('a learner is added, cannot be promoted before it is in sync, and is removed', async () => {
  await eventually(async () => {
    const { added } = await at('a').addMember(['http://127.0.0.1:2'], true)
    expect(added).toMatchObject({ name: '', isLearner: true })
  })
  await expect(at('a').addMember(['http://127.0.0.1:2'], true)).rejects.toMatchObject({
    code: expect.stringMatching(/peerUrlExists|memberExists/),
  })
  await expect(at('a').addMember(['http://127.0.0.1:3'], true)).rejects.toMatchObject({
    code: 'tooManyLearners',
  })
  const learner = (await at('a').members(true)).members.find((member) => member.isLearner)
  await expect(at('a').promoteMember(learner?.id ?? '')).rejects.toMatchObject({ code: 'learnerNotInSync' })
  expect(await at('a').removeMember(learner?.id ?? '')).toHaveLength(3)
})

test('a port where nothing listens is unreachable, at once', async () => {
  // A call that waited for this deadline would outlast the test.
  const asked = at('d').status({ timeoutMs: 3_600_000 })
  await expect(asked).rejects.toMatchObject({ code: 'unreachable', ambiguous: true })
})

test('a frozen member takes no longer than the timeout, and answers again afterwards', async () => {
  etcd.signal('b', 'SIGSTOP')
  const failures: [timeoutMs: number, failure: unknown][] = []
  const ask = (timeoutMs: number) =>
    at('b')
      .status({ timeoutMs })
      .catch((error: unknown) => failures.push([timeoutMs, error]))
  const started = Date.now()
  // If both calls had the same deadline, the first one would finish first.
  await Promise.all([ask(1500), ask(300)])
  const tookMs = Date.now() - started
  etcd.signal('b', 'SIGCONT')
  const timedOut = expect.objectContaining({ code: 'noAnswerInTime', host: 'b' })
  expect(failures[0]).toEqual([300, timedOut])
  expect(failures[0]?.[1]).toBeInstanceOf(EtcdError)
  expect(tookMs).toBeGreaterThanOrEqual(290)
  await eventually(() => at('b').status())
})

test('an aborted call ends at once', async () => {
  etcd.signal('b', 'SIGSTOP')
  const stop = new AbortController()
  setTimeout(() => stop.abort(), 50)
  const failure = await at('b')
    .status({ timeoutMs: 5000, signal: stop.signal })
    .catch((error: unknown) => error)
  etcd.signal('b', 'SIGCONT')
  expect(failure).toMatchObject({ code: 'cancelled' })
})

test('a restarted member is reachable within a second, without a back-off of gRPC', async () => {
  await etcd.stop('c')
  await expect(at('c').status()).rejects.toMatchObject({ code: 'unreachable' })
  etcd.start('c')
  await eventually(() => at('c').readThroughQuorum())
})

test('the observer is called before and after each change, and not for reads', async () => {
  const seen: string[] = []
  const cluster = pool.cluster(etcd.inventory, async ({ call }) => {
    seen.push(`before ${call}`)
    return ({ error }) => void seen.push(`after ${call}: ${error === undefined ? 'ok' : 'failed'}`)
  })
  await cluster.endpoint('a').status()
  await cluster
    .endpoint('a')
    .removeMember('abc')
    .catch(() => undefined)
  expect(seen).toEqual(['before MemberRemove', 'after MemberRemove: failed'])
})

test('a full backend raises NOSPACE, which the quorum names, and which can be disarmed', async () => {
  const full = await startEtcd({ size: 1, flags: ['--quota-backend-bytes', '1'] })
  try {
    const own = createEtcdPool()
    const endpoint = own.cluster(full.inventory).endpoint('a')

    await expect(writeKey(endpoint.url, 'k', 'v')).rejects.toThrow('database space exceeded')
    const { memberId } = await endpoint.status()
    expect(await endpoint.alarms()).toEqual([{ memberId, kind: 'NOSPACE' }])
    await endpoint.disarm({ memberId, kind: 'NOSPACE' })
    expect(await endpoint.alarms()).toEqual([])
    own.close()
  } finally {
    await full.end()
  }
})
