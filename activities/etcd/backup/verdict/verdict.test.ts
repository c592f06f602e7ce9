import { readFileSync } from 'node:fs'
import { expect, test } from '@jest/globals'
import { playStory } from '../../../../test/support/generated-backups.ts'
import type { Untyped } from '../../../../test/support/untyped.ts'
import { listHoldings } from '../continuous/holdings.ts'
import { readRepository } from '../snapshots/repository.ts'
import { Rereader } from './reread.ts'
import { judgeBackups } from './verdict.ts'

const play = () =>
  playStory({
    ticks: ['write', 'snapshot'],
    restore: null,
    step: null,
    places: ['@a'],
    faults: [],
    laterMs: 0,
  })

const hosts: Untyped = Object.fromEntries(
  Object.entries({ h1: '10.0.0.1', h2: '10.0.0.2', alias: '10.0.0.1' }).map(([name, address]) => [
    name,
    { address, ssh: { port: 22 } },
  ]),
)

async function judged(
  { on, manifest = {}, cluster = {}, laterMs = 0, holdings = {}, ...more }: Untyped,
  played?: Untyped,
) {
  const { context, nowMs, cluster: given } = played ?? (await play())
  const found = await readRepository(context, given)
  const listed = await listHoldings(
    context,
    given,
    found,
    found.backups.map((one) => one.manifest),
  )
  const backups = listed.backups.flatMap((one) =>
    (on ?? ['@a']).map((host: string) => ({ ...one, host, manifest: { ...one.manifest, ...manifest } })),
  )
  const { answer, problems } = judgeBackups(
    { ...listed, backups, ...(on && { chains: [] }), ...holdings },
    {
      cluster: { ...given, ...(on && { backup: undefined }), ...cluster },
      hosts,
      now: { ms: nowMs + laterMs },
      isServing: true,
      undecryptable: new Map(),
      ...more,
    },
  )
  return [answer, ...problems.map(({ code }) => code)].join(' ')
}

const scripted = {
  members: { m: 'h1' },
  etcd: {
    h1: {
      service: { manager: 'script', start: ['a'], stop: ['a'], status: ['a'], disable: ['a'], enable: ['a'] },
      config: { format: 'environment' },
    },
  },
}
const places = (...names: string[]) => ({
  backup: { recipients: [], places: names.map((host) => ({ host, directory: '' })) },
})

test.each<[string, object, string]>([
  ['a bucket', {}, 'yes'],
  ['two hosts', { on: ['h1', 'h2'] }, 'yes'],
  ['a host and the worker', { on: ['h1', '@worker'] }, 'yes'],
  ['one host', { on: ['h1'] }, 'doubt backup-single-copy'],
  ['only the worker', { on: ['@worker'] }, 'doubt backup-single-copy'],
  ['two names of one machine', { on: ['h1', 'alias'] }, 'doubt backup-single-copy'],
  ['nothing', { on: [] }, 'no backup-none'],
  [
    'nothing but a host that is off',
    { on: [], holdings: { silent: ['h1'] } },
    'doubt backup-destination-unreadable',
  ],
  [
    'a dead bucket beside two hosts',
    { on: ['h1', 'h2'], cluster: places('h1', 'h2', '@b'), holdings: { silent: ['@b'] } },
    'yes backup-destination-unreadable',
  ],
  [
    'a bucket that receives nothing',
    { on: ['h1', 'h2'], cluster: places('h1', 'h2', '@b') },
    'yes backup-destination-behind',
  ],
  ['a lag of a minute', { laterMs: 55_000 }, 'yes'],
  ['a longer lag', { laterMs: 75_000 }, 'doubt backup-lags'],
  [
    'a continuous backup that no worker has run',
    { laterMs: 75_000, holdings: { chains: [] } },
    'yes backup-lags',
  ],
  ['a lag in an outage', { laterMs: 75_000, isServing: false }, 'yes'],
  [
    'no key',
    { manifest: { recipients: ['age1'] }, undecryptable: new Map([['age1', 'No.']]) },
    'doubt backup-lacks-identity',
  ],
  ['a manifest of 0.3.0', { cluster: scripted }, 'doubt backup-lacks-owner backup-lacks-settings'],
  [
    'a full manifest',
    { cluster: scripted, manifest: { owner: 'etcd:etcd', config: { settings: {} } } },
    'yes',
  ],
  ['k3s without its token', { cluster: { managed: { by: 'k3s' } } }, 'doubt backup-lacks-token'],
  ['a recovery that would be refused', { obstacles: ['No space.'] }, 'doubt recovery-obstructed'],
])('the verdict on %s', async (_what, given, expected) => {
  expect(await judged(given)).toBe(expected)
})

test('a stored check/1 record is remembered', async () => {
  const [played, name] = [await play(), 'demo-5d1f0c2a9b.check']
  played.buckets.get('@a')?.set(name, readFileSync(`test/released/check-1/${name}`))
  expect(await judged({}, played)).toBe('doubt backup-damaged')
})

test.each([
  ['h1', 2 ** 30, 4],
  ['h1', 10, 1200],
  ['@a', 10 * 2 ** 20, 6],
])('in an hour, %s with files of %i bytes has about %i reread', async (host, bytes, most) => {
  const read: string[] = []
  const files = Array.from({ length: 2000 }, (_, at) => ({
    ...{ host, path: String(at), isModified: false },
    check: async () => ({ bytes, why: '', isNews: read.push(String(at)) < 0 }),
  }))
  const rereader = new Rereader()
  for (let nowMs = 0; nowMs < 3_600_000; nowMs += 90_000) await rereader.run(files, 90_000, nowMs)
  expect([read.length, new Set(read).size]).toEqual([most, most])
})
