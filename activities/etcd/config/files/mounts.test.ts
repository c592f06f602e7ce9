import { expect, test } from '@jest/globals'
import { pathOnHost, pathSeen } from './mounts.ts'

const mounts = { '/data/': '/d', '/data/member/wal': '/w/', '/etc/etcd/pki': '/certs' }

test.each([
  ['/data', '/d'],
  ['/data/member/wal', '/w'],
  ['/data/member/snap', '/d/member/snap'],
  ['/etc/etcd/pki/server.crt', '/certs/server.crt'],
  ['/database', '/database'],
  ['/other', '/other'],
])('%s of the host is %s for etcd, and the other way round', (host, seen) => {
  expect(pathSeen(mounts, host)).toBe(seen)
  expect(pathOnHost(mounts, seen)).toBe(host)
})

test('without mounts both are the same', () => {
  expect([pathSeen(undefined, '/data'), pathOnHost(undefined, '/data')]).toEqual(['/data', '/data'])
})
