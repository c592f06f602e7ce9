import { execFileSync } from 'node:child_process'
import { setMaxListeners } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { Client, status } from '@grpc/grpc-js'
import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals'
import { collect } from '../../activities/common/in-order.ts'
import { type Channel, openChannel } from '../../activities/etcd/access/client/channel.ts'
import { etcdEndpoint } from '../../activities/etcd/access/client/endpoint.ts'
import { EtcdError } from '../../activities/etcd/access/client/errors.ts'
import { allKeys, type Keyspace } from '../../activities/etcd/access/client/keyspace.ts'
import { readAddedLog } from '../../activities/etcd/access/temporary/added-log.ts'
import { patientChannel } from '../../activities/etcd/access/temporary/patient-channel.ts'
import { foreignRequests } from '../../activities/etcd/access/temporary/proof.ts'
import { forEachLease, writeAll } from '../../activities/etcd/applications/leases/rewrite.ts'
import { SshHost } from '../../activities/host/ssh/hosts.ts'
import { timeoutsOf } from '../../dsl/inventory/timeouts.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'

const { signal } = new AbortController()
setMaxListeners(0, signal)
const leaseCount = 300
let at: LabActions
let channel: Channel
let live: Keyspace
let [snapshot, revision, runs] = ['', 0, 0]

const endpointOn = (used: Channel) =>
  etcdEndpoint({ host: 'h1', url: '', channel: used, clusterVersion: async () => undefined })

beforeAll(async () => {
  const inventory = (text: string) => `${text}    timeouts: { retry: 1s, write: 2s }\n`
  at = await startLabActions({ members: 1, spares: 0, inventory })
  const { address, clientPort, layout } = at.lab.host('h1')
  const url = `http://${address}:${clientPort}`
  channel = openChannel({ host: 'h1', url })
  live = endpointOn(channel).keyspace(signal)
  const ids = Array.from({ length: leaseCount }, (_, index) => String(index + 1))
  await forEachLease(ids, (id) => live.grantLease(3600, id))
  await writeAll(
    live,
    ids.map((lease) => ({ key: Buffer.from(`/events/${lease}`), value: Buffer.from(lease), lease })),
  )
  snapshot = join(at.root, 'snapshot.db')
  execFileSync(join(layout.bin, 'etcdctl'), ['--endpoints', url, 'snapshot', 'save', snapshot], {
    stdio: 'ignore',
  })
  ;({ revision } = await live.now())
})
afterEach(() => void jest.restoreAllMocks())
afterAll(async () => {
  channel?.close()
  await at?.close()
})

/** Replaces the leases, and sends signals to the temporary etcd before the connections with these numbers. */
async function replaceWith(signals: Readonly<Record<number, NodeJS.Signals>>) {
  const run = `patient-${++runs}`
  const scratch = join(at.lab.host('h1').layout.workDir, 'restore', `${run}.h1.scratch`)
  const dial = Reflect.get(SshHost.prototype, 'dial')
  let dials = 0
  jest.spyOn(SshHost.prototype, 'dial').mockImplementation(function (this: SshHost, ...target) {
    const sent = signals[++dials]
    const file = sent && readdirSync(scratch).find((name) => name.endsWith('.pid'))
    if (file) process.kill(parseInt(readFileSync(join(scratch, file), 'utf8')), sent)
    return dial.apply(this, target)
  })
  const replaced = await at.act(
    'leases.replace',
    { host: 'h1', path: snapshot, revision, hosts: ['h1'] },
    { run },
  )
  expect(replaced).toMatchObject({ census: { keys: leaseCount }, leases: [{ seconds: 3600 }], addedKeys: 0 })
  return dials
}

// The second connection is the one for the requests about leases.
test('a stall that outlasts a request is survived, and no gRPC call is made for each lease or key', async () => {
  const calls = jest.spyOn(Client.prototype, 'makeUnaryRequest')
  expect(await replaceWith({ 2: 'SIGSTOP', 3: 'SIGCONT' })).toBeGreaterThan(2)
  expect(calls.mock.calls.length).toBeLessThan(leaseCount / 5)
})

test('a temporary etcd that dies is started again from the snapshot', async () => {
  expect(await replaceWith({ 2: 'SIGKILL' })).toBeGreaterThan(3)
})

test('changes whose responses are lost are repeated, and leave no room for a foreign one', async () => {
  const seen = new Set<object>()
  const lossy: Channel = Object.assign(Object.create(channel), {
    async call(...[method, request, options]: Parameters<Channel['call']>) {
      const answer = await channel.call(method, request, options)
      if (seen.has(request)) return answer
      seen.add(request)
      throw new EtcdError({ call: method, host: 'h1', url: '', words: 'lost', grpcCode: status.UNAVAILABLE })
    },
  })
  const sent = new Map<string, number>()
  const endpoint = endpointOn(patientChannel(lossy, sent, 'run', timeoutsOf()))
  const [keyspace, { raftIndex }] = [endpoint.keyspace(signal), await endpoint.status()]
  const write = { key: Buffer.from('own'), value: Buffer.from('1') }
  const lease = await keyspace.grantLease(600)
  await keyspace.write([{ ...write, lease }])
  expect(await keyspace.getEach([write.key])).toMatchObject([{ lease }])
  expect(await keyspace.leases()).toHaveLength(leaseCount + 1)
  await keyspace.revokeLease(lease)
  await endpoint.compact((await endpoint.put(write.key, write.value)).revision)
  const findForeign = async () => {
    const logs = { log: join(at.lab.host('h1').layout.dataDir, 'member/wal'), source: '' }
    const log = await readAddedLog(at.environment.hosts(at.inventory()).host('h1'), logs, signal)
    const added = log.filter(({ index }) => index > raftIndex).map((one) => ({ ...one, hasUser: true }))
    return foreignRequests(added, { through: 0, sent, mayUseAuth: false })
  }
  expect(await findForeign()).toEqual([])
  await live.write([write])
  expect(await findForeign()).toMatchObject([{ kind: 'Txn' }])
})

test('leases.end finishes although each kind of request fails once', async () => {
  const failing = new Set(['LeaseTimeToLive', 'LeaseGrant', 'Txn', 'LeaseRevoke'])
  const request = Reflect.get(Client.prototype, 'makeUnaryRequest')
  jest.spyOn(Client.prototype, 'makeUnaryRequest').mockImplementation(function (this: Client, ...words) {
    const call = request.apply(this, words)
    if (failing.delete(words[0].replace(/.*\//, ''))) call.cancel()
    return call
  })
  const leases = [
    { id: '1', seconds: 0 },
    { id: '2', seconds: 600 },
  ]
  const ended = await at.act('leases.end', { leases, stoppedAt: new Date().toISOString() })
  expect([ended, failing.size]).toEqual([{ revoked: 1 }, 0])
  const keys = new Map(
    (await collect(live.list(allKeys, 0))).map(({ key, lease }) => [key.toString(), lease]),
  )
  expect(keys.has('/events/1')).toBe(false)
  expect(await live.leaseSeconds(keys.get('/events/2') ?? '')).toBeLessThanOrEqual(600)
  expect(await live.leaseSeconds('2')).toBeUndefined()
})
