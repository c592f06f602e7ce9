import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { withBlanks } from '../../activities/common/blank.ts'
import { decision } from '../../activities/etcd/recovery/decision/decision.ts'
import { createBinaryFinder, type EtcdMinor } from '../../lab/programs/binaries.ts'
import { createEtcdClient } from '../../lab/etcd-client.ts'
import { eventually } from '../support/until.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { sampled } from '../support/breadth.ts'

const lost = { quorum: 'lost' } as const

/** The actions that restore a cluster from one member's data. The campaign runs them on real hosts with etcd 3.6. */
describe.each<[EtcdMinor]>(sampled([['3.7'], ['3.5']]))('etcd %s, two of three hosts dead', (minor) => {
  let at: LabActions
  let local = ''
  beforeAll(async () => {
    at = await startLabActions({ minor, spares: 2 })
    const { address, clientPort } = at.lab.host('h1')
    const client = createEtcdClient(`${address}:${clientPort}`)
    await client.putAll(Array.from({ length: 50 }, (_, i) => [`key-${i}`, 'x'] as const))
    client.close()
  })
  afterAll(() => at.close())

  test('while the quorum exists, the actions refuse', async () => {
    await expect(at.act('survivor.force', { host: 'h1' }, lost)).rejects.toThrow(
      /is in use.*etcd on h2 is not stopped/,
    )
    await expect(at.act('survivor.try', { host: 'h1' })).rejects.toThrow(
      /is in use: .* Stop etcd on that host first/,
    )
  })

  // Without `walDir` in the inventory, new data would be combined with the old WAL, or old data with no WAL.
  test('if the log has a directory that the inventory does not name, the actions refuse', async () => {
    // A forced member takes its peer URL from its data, not from its flags.
    const { address, clientPort, peerPort, layout } = at.lab.host('h1')
    const { byName } = await at.act('etcd.inspect')
    const { etcdctl } = await createBinaryFinder().etcd(minor)
    local = `http://localhost:${peerPort}`
    const update = ['member', 'update', byName['etcd-1'].id, `--peer-urls=${local}`]
    expect(spawnSync(etcdctl, [`--endpoints=${address}:${clientPort}`, ...update]).status).toBe(0)
    // The last entry of a log may be uncommitted, so it is dropped when the member is forced.
    const client = createEtcdClient(`${address}:${clientPort}`)
    for (let more = 0; more < 2; more++) await client.put('key-0', 'x', 5000)
    client.close()
    await at.lab.kill('h2')
    await at.lab.kill('h3')
    await at.lab.run('h2', 'etcd-disable')
    await at.lab.run('h3', 'etcd-disable')
    await at.lab.kill('h1')

    const { environment } = layout
    const before = readFileSync(environment, 'utf8')
    writeFileSync(environment, `${before}\nETCD_WAL_DIR=/var/lib/etcd-wal\n`)
    try {
      const message =
        /^etcd on h1 stores its WAL in \/var\/lib\/etcd-wal, .*Set "walDir: \/var\/lib\/etcd-wal" under "etcd" in the inventory/
      const member = {
        host: 'h1',
        member: 'etcd-1',
        path: '/tmp/none.db',
        initialCluster: 'etcd-1=http://x:1',
      }
      const restoring = withBlanks(decision, { source: { kind: 'backup' } }) ?? null
      await expect(at.act('recover.plan', { decision: restoring })).rejects.toThrow(message)
      await expect(at.act('etcd.restore', member, lost)).rejects.toThrow(message)
      await expect(at.act('survivor.try', { host: 'h1' })).rejects.toThrow(message)
      await expect(at.act('survivor.force', { host: 'h1' }, lost)).rejects.toThrow(message)
    } finally {
      writeFileSync(environment, before)
    }
  })

  test('reading the whole database may take longer than other requests, and the snapshot can be discarded', async () => {
    // Simulates a large database by shortening the default timeout of these commands.
    const etcdctl = join(at.lab.host('h1').layout.bin, 'etcdctl')
    renameSync(etcdctl, `${etcdctl}.real`)
    const shortened = `case "$*" in *snapshot\\ save* | *hashkv* | *--from-key*)
      for word; do shift; [ "$word" != --command-timeout=60s ] || word=--command-timeout=1ns; set -- "$@" "$word"; done
    esac`
    writeFileSync(etcdctl, `#!/bin/sh\n${shortened}\nexec "$0.real" "$@"\n`, { mode: 0o755 })
    try {
      const { path } = (await at.act('survivor.try', { host: 'h1' }))['result']
      await at.act('snapshot.discard', { hosts: ['h1'] })
      expect(existsSync(path)).toBe(true)
      await at.act('snapshot.discard', { hosts: ['h1'], survivor: true })
      expect(existsSync(path)).toBe(false)
    } finally {
      renameSync(`${etcdctl}.real`, etcdctl)
    }
  })

  test('the last member is tested on a copy, forced, and started as a cluster of one', async () => {
    const { result: tried } = await at.act('survivor.try', { host: 'h1' })
    expect(tried).toMatchObject({ keys: 50 })
    await expect(at.act('survivor.force', { host: 'h1' }, lost)).rejects.toThrow(
      /is not fenced.*h2.*Move that directory aside/,
    )
    await at.act('dir.setAside', { host: 'h2' })
    await at.act('dir.setAside', { host: 'h3' })
    const forced = await at.act('survivor.force', { host: 'h1' }, lost)
    expect(forced).toMatchObject({
      peerUrlsBefore: [local],
      peerUrls: [expect.not.stringContaining('localhost')],
    })
    expect(forced).toMatchObject({ keys: 50, revision: tried['revision'], kvHash: tried['kvHash'] })
    await at.act('service.start', { host: 'h1' }, lost)
    await eventually(async () => {
      const seen = await at.act('etcd.inspect', {})
      expect(seen['byName']['etcd-1']).toMatchObject({ healthy: true, peerHost: 'h1', id: tried['memberId'] })
      expect(seen['voters']).toBe(1)
    })
  })
})
