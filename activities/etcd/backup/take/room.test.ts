import { expect, test } from '@jest/globals'
import { judgeRoom, type PlacedNeed } from '../../../host/inspect/room.ts'
import type { Backup } from '../snapshots/store.ts'
import { enoughToFit, reserveFor } from './room.ts'

const mb = 1_000_000
const size = { dbSizeBytes: 1000 * mb, dbInUseBytes: 1000 * mb }

/** Each top-level directory is a file system. */
const placed = (directory: string, freeMb: number, role: 'member' | 'spare' = 'member'): PlacedNeed[] =>
  [
    { directory, bytes: 1000 * mb, what: 'a snapshot' },
    ...reserveFor({ dataDir: '/data/etcd', walDir: '/wal/etcd' }, size, role),
  ].map((need) => {
    const mountedOn = need.directory.split('/')[1] ?? ''
    return {
      ...need,
      mountedOn,
      writable: !need.isReserve,
      freeBytes: directory.includes(mountedOn) ? freeMb * mb : 0,
    }
  })

test.each([
  ['/other/b', 'member', 1000],
  ['/wal/b', 'member', 1256],
  ['/data/b', 'member', 2500],
  ['/data/b', 'spare', 3500],
] as const)('a backup in %s beside a %s needs more than %i MB', (directory, role, leastMb) => {
  const answers = [leastMb, leastMb + 1].map((free) => judgeRoom('h1', placed(directory, free, role)).is)
  expect(answers).toEqual(['no', 'yes'])
})

test.each([
  [2000, ['h1:/data/b/1', 'h2:/data/b/1']],
  [1000, ['h1:/data/b/1', 'h2:/data/b/1', 'h1:/data/b/3']],
  [100, undefined],
])('with %i MB free, thinning removes whole backups, and only if that is enough', (freeMb, expected) => {
  const thinnable = [
    ['h2:/data/b/0'],
    ['h1:/data/b/1', 'h2:/data/b/1'],
    ['h1:/other/2'],
    ['h1:/data/b/3'],
  ].map((copies) =>
    copies.map((name) => {
      const [host, path] = name.split(':')
      return { host, path, present: true, manifest: { storedBytes: 1000 * mb } } as Backup
    }),
  )
  const chosen = enoughToFit({ host: 'h1', directories: ['/data/b'] }, placed('/data/b', freeMb), thinnable)
  expect(chosen?.map(({ host, path }) => `${host}:${path}`)).toEqual(expected)
})
