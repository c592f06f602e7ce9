import { expect, test } from '@jest/globals'
import type { Channel } from './channel.ts'
import { etcdEndpoint } from './endpoint.ts'

test.each([
  [2 ** 20, ['HashKV']],
  [2 ** 30, [`cache ${2 ** 30}`, 'HashKV']],
])('a database of %d bytes is hashed with %j', async (dbSizeBytes, expected) => {
  const calls: string[] = []
  const call = async (method: string) => Promise.reject(new Error(`refused ${calls.push(method)}`))
  const endpoint = etcdEndpoint({
    ...{ host: 'h1', url: 'http://h1:2379', channel: { call } as unknown as Channel },
    clusterVersion: async () => '3.6',
    cacheDatabase: async (bytes) => void calls.push(`cache ${await Promise.resolve(bytes)}`),
  })
  await expect(endpoint.hash(0, { dbSizeBytes })).rejects.toThrow('refused')
  expect(calls).toEqual(expected)
})
