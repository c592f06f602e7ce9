import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { createEtcdClient } from '../../lab/etcd-client.ts'
import { actionRunner, diesAfterChange, type LabActions, startLabActions } from '../support/lab-actions.ts'
import { sampled, campaignTest } from '../support/breadth.ts'

function removeCopies(copies: readonly string[]): void {
  for (const path of copies.map((copy) => copy.replace(/^\w+:/, '')))
    for (const end of ['', '.json']) rmSync(path + end)
}

/** The backup actions on the process lab. test/campaign/hosts/backup.test.ts runs them with etcd 3.6. */
describe.each<[EtcdMinor]>(sampled([['3.7'], ['3.5']]))('etcd %s', (minor) => {
  let at: LabActions
  /** The `backup` settings of the cluster in the inventory. */
  let settings = ''
  const write = async (prefix: string, count = 50): Promise<void> => {
    const { address, clientPort } = at.lab.host('h1')
    const client = createEtcdClient(`${address}:${clientPort}`)
    await client.putAll(Array.from({ length: count }, (_, i) => [`${prefix}-${i}`, 'x'] as const))
    client.close()
  }
  beforeAll(async () => {
    at = await startLabActions({
      minor,
      inventory: (text) =>
        text.replace(/^( +)members:/m, (line, indent: string) => `${indent}${settings}\n${line}`),
    })
    await write('first')
  })
  afterAll(() => at?.close())

  test('without a store, a backup is on a member and a spare, and a drill accepts it', async () => {
    for (const host of ['h1', 'h2', 'h3']) {
      const { layout } = at.lab.host(host)
      mkdirSync(join(layout.workDir, 'backups'), { recursive: true })
      writeFileSync(join(layout.workDir, 'backups', 'demo-0123456789.unverified.part'), 'half of one')
      writeFileSync(join(layout.workDir, 'backups', 'demo-r000000000007-0123456789.db'), 'not stored')
    }
    const taken = await at.act('etcd.backup', {}, { run: 'first', step: 'backup' })
    expect(taken).toMatchObject({ keys: 50, encrypted: false, missed: [] })
    expect(taken['copies']).toEqual([expect.stringMatching(/^h[123]:/), expect.stringMatching(/^h4:/)])
    // The later tests count the files on the spare.
    rmSync(join(at.lab.host('h4').layout.workDir, 'backups'), { recursive: true })
    // The next backup removes the incomplete files of a host that died during a backup.
    for (const host of ['h1', 'h2', 'h3']) {
      expect(leftOn(host).filter((name) => name.includes('0123456789'))).toEqual([])
      const jobs = join(at.lab.host(host).layout.workDir, 'jobs')
      expect(readdirSync(jobs)).toContain('first.backup.leftovers')
    }
    const { newest } = await at.act('backup.list', {})
    expect(newest).toMatchObject({ path: taken['path'], sha256: taken['sha256'], keys: 50, state: 'sound' })
    await write('second', 10)
    const { paths } = await at.act(
      'snapshot.distribute',
      { host: newest.host, path: newest.path, to: ['h4'] },
      { run: 'drill' },
    )
    const drilled = await at.act(
      'backup.drill',
      { host: 'h4', path: paths['h4'], sha256: newest.sha256 },
      { run: 'drill' },
    )
    expect(drilled).toMatchObject({
      ok: true,
      problems: [],
      notCompared: [],
      keys: 50,
      sampled: 50,
      kvHash: taken['kvHash'],
    })
    await at.act('snapshot.discard', { hosts: ['h4'] }, { run: 'drill' })
    expect(leftOn('h4')).toEqual([])
  })

  campaignTest('a distribution that is interrupted after any change can be repeated', async () => {
    const { host, path, sha256 } = (await at.act('backup.list', {}))['newest']
    const sending = { host, path, to: ['h4'] }
    const before = leftOn(host)
    for (let last = 1, isInterrupted = true; isInterrupted; last++) {
      const as = { run: `interrupted-${last}`, step: 'sent' }
      const actUntil = actionRunner(diesAfterChange(at.environment, last))
      isInterrupted = await actUntil('snapshot.distribute', sending, as).then(
        () => false,
        (error) => {
          expect(error.message).toContain('The worker has died.')
          return true
        },
      )
      expect(isInterrupted || last > 3).toBe(true)
      const repeated = await at.act('snapshot.distribute', sending, { ...as, isRepeated: true })
      expect(repeated).toMatchObject({ sha256, hashed: true })
      expect(readFileSync(repeated['paths'].h4).equals(readFileSync(path))).toBe(true)
      expect(leftOn(host)).toEqual(before)
      await at.act('snapshot.discard', { hosts: ['h4'] }, { run: as.run })
    }
  })

  test("a run's own backup goes to a spare that can take it, and else to a member", async () => {
    const onSpare = await at.act('etcd.backup', { onSpare: true })
    expect(onSpare).toMatchObject({ host: 'h4', keys: 60, kvHash: expect.stringMatching(/^\w{8}$/) })
    removeCopies(onSpare['copies'])
    const etcdctl = join(at.lab.host('h4').layout.bin, 'etcdctl')
    renameSync(etcdctl, `${etcdctl}.away`)
    const onMember = await at
      .act('etcd.backup', { onSpare: true })
      .finally(() => renameSync(`${etcdctl}.away`, etcdctl))
    expect(onMember['host']).not.toBe('h4')
    removeCopies(onMember['copies'])
  })

  test('with a store, the backup is encrypted there, and the identity decrypts it', async () => {
    const identity = await generateX25519Identity()
    const file = join(at.root, 'identity.txt')
    writeFileSync(file, `# made for a test\n${identity}\n`)
    const store = join(at.root, 'store')
    settings = `backup: { host: h4, directory: ${store}, recipients: [${await identityToRecipient(identity)}], identity: ${file}, keep: 2 }`
    const taken = await at.act('etcd.backup', {})
    expect(taken).toMatchObject({ host: 'h4', encrypted: true })
    expect(readFileSync(taken['path']).subarray(0, 21).toString()).toBe('age-encryption.org/v1')
    expect(
      at.lab.hosts
        .flatMap(({ name }) => leftOn(name))
        .filter((left) => left.includes('-r0') && left.endsWith('.db')),
    ).toHaveLength(1)
    const { paths } = await at.act(
      'snapshot.distribute',
      { host: 'h4', path: taken['path'], to: ['h1', 'h4'] },
      { run: 'two' },
    )
    const verified = await at.act('snapshot.verify', { host: 'h1', path: paths['h1'] }, { run: 'two' })
    expect(verified).toMatchObject({
      ok: true,
      sha256: taken['sha256'],
      members: ['etcd-1', 'etcd-2', 'etcd-3'],
    })
    const drilled = await at.act(
      'backup.drill',
      { host: 'h4', path: paths['h4'], sha256: taken['sha256'] },
      { run: 'two' },
    )
    expect(drilled).toMatchObject({ ok: true, keys: 60 })
  })

  test('prune keeps the newest sound backups and does not count a broken one', async () => {
    await write('third', 1)
    const second = await at.act('etcd.backup', {})
    expect(await at.act('backup.prune', {})).toMatchObject({
      removed: [],
      why: 'No backup is old enough to be removed.',
    })
    await write('fourth', 1)
    const third = await at.act('etcd.backup', {})
    writeFileSync(third['path'], 'x'.repeat(readFileSync(third['path']).length))
    expect(await at.act('backup.prune', {})).toMatchObject({
      removed: [],
      kept: expect.arrayContaining([`h4:${second['path']}`]),
    })
    await write('fifth', 1)
    await at.act('etcd.backup', {})
    const pruned = await at.act('backup.prune', {})
    expect(pruned['removed']).toHaveLength(1)
    const { backups } = await at.act('backup.list', { verify: 9 })
    expect(backups.map(({ state }: { state: string }) => state)).toEqual([
      'sound',
      'broken',
      'sound',
      'sound',
    ])
  })

  const leftOn = (host: string): string[] => {
    const { workDir } = at.lab.host(host).layout
    return ['drill', 'restore', 'backups', 'throwaway'].flatMap((directory) => {
      try {
        return readdirSync(join(workDir, directory), { recursive: true }).map(String)
      } catch {
        return []
      }
    })
  }
})
