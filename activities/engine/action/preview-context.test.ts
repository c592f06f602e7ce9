import { describe, expect, test } from '@jest/globals'
import type { EtcdCluster, EtcdEndpoint } from '../../etcd/access/client/cluster.ts'
import { changeRecord, previewFiles, previewHost } from './preview-context.ts'
import { previewCluster } from '../../etcd/access/client/preview.ts'
import type { RemoteCommand, RemoteHost } from '../../host/ssh/remote-host.ts'

/** Records the calls that reach the host or the cluster. None of them should be a change. */
function spied() {
  const reached: string[] = []
  const host: RemoteHost = {
    name: 'h1',
    address: '127.0.0.1',
    workDir: '/w',
    exec: async ({ argv }: RemoteCommand) => {
      reached.push(`exec ${argv.join(' ')}`)
      return { code: 0, stdout: 'out', stderr: '' }
    },
    job: async () => {
      throw new Error('a job was run')
    },
  }
  const endpoint = new Proxy({} as EtcdEndpoint, {
    get: (_target, call) => async () => {
      reached.push(String(call))
      return {}
    },
  })
  const cluster: EtcdCluster = {
    name: 'c',
    hosts: ['h1'],
    get: async () => '',
    readDate: async () => 0,
    endpoint: () => endpoint,
  }
  const record = changeRecord()
  return {
    reached,
    record,
    host: previewHost(host, record),
    endpoint: previewCluster(cluster, record).endpoint('h1'),
  }
}

describe('on a host', () => {
  test('only commands marked as reads run', async () => {
    const { host, reached, record } = spied()
    await host.exec({ argv: ['cat', 'f'], reads: true })
    await expect(host.exec({ argv: ['rm', 'f'] })).rejects.toThrow('not made during planning')
    expect(reached).toEqual(['exec cat f'])
    expect(record.changes).toEqual([{ kind: 'command', host: 'h1', argv: ['rm', 'f'], stdinBytes: 0 }])
  })

  test('a job is noted and counts as successful, and its output is unknown', async () => {
    const { host, record } = spied()
    const ended = await host.job('key', { argv: ['stop'], stdin: 'abc' })
    expect(ended.code).toBe(0)
    expect(() => ended.stdout).toThrow('not known until it runs')
    expect(record.changes).toEqual([{ kind: 'command', host: 'h1', argv: ['stop'], stdinBytes: 3 }])
  })

  test('no data is sent there', () => {
    const { host, record } = spied()
    expect(() => host.refuseTransfer?.('a file')).toThrow('not made during planning')
    expect(record.changes).toEqual([{ kind: 'transfer', host: 'h1', what: 'a file' }])
  })
})

describe('on a cluster', () => {
  const reads = [
    'status',
    'members',
    'readThroughQuorum',
    'key',
    'count',
    'usesAuth',
    'alarms',
    'hash',
    'snapshot',
    'clusterVersion',
    'route',
  ]
  const changes = [
    'put',
    'remove',
    'addMember',
    'removeMember',
    'updateMember',
    'promoteMember',
    'moveLeader',
  ]
  const upkeep = ['disarm', 'compact', 'lengthenLog', 'defragment', 'downgrade']

  test('every call is either a read or refused', () => {
    const { endpoint } = spied()
    expect(Object.keys(endpoint).toSorted()).toEqual(
      ['host', 'url', 'keyspace', ...reads, ...changes, ...upkeep].toSorted(),
    )
  })

  test('of its keyspace, a write is noted and not sent', async () => {
    const { endpoint, record } = spied()
    const written = endpoint.keyspace(new AbortController().signal).write([])
    await expect(written).rejects.toThrow('not made during planning')
    expect(record.changes).toHaveLength(1)
  })

  test.each(reads)('%s is sent', async (call) => {
    const { endpoint, reached } = spied()
    await Reflect.apply(Reflect.get(endpoint, call), endpoint, [])
    expect(reached).toEqual([call])
  })

  test.each([...changes, ...upkeep])('%s is noted and not sent', async (call) => {
    const { endpoint, reached, record } = spied()
    await expect(Reflect.apply(Reflect.get(endpoint, call), endpoint, [new Uint8Array(1)])).rejects.toThrow(
      'This change is not made during planning',
    )
    expect(reached).toEqual([])
    expect(record.changes).toHaveLength(1)
  })
})

test('files of the worker stay as they are', async () => {
  const { record } = spied()
  await previewFiles(record).replace('/no/such/directory/inventory.yaml', 'x', '/no/such/directory/x')
  expect(record.changes).toEqual([{ kind: 'file', path: '/no/such/directory/inventory.yaml' }])
})
