import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { Etcd3 } from 'etcd3'
import { startWriter } from '../../lab/writer.ts'
import { approve } from '../hosts/decisions.ts'
import { campaignTest } from '../support/breadth.ts'
import { untilStored } from '../support/changes.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { ageSettings, otherClient } from '../support/keys.ts'
import { describeWithStore, type ObjectStore, setBackup, startObjectStore } from '../support/object-store.ts'
import { moreWrites } from '../support/recovery.ts'
import { until } from '../support/until.ts'
import { startRun, startWorld, textOf, type World } from '../support/world.ts'

describeWithStore('seaweedfs')('a cluster with a continuous backup in S3', () => {
  let world: World
  let store: ObjectStore
  let client: Etcd3
  const run = (runbook: string, inputs: object = {}) =>
    startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
  const untilWhole = () => untilStored(world)
  const values = () => client.getAll().prefix('config/').strings()
  const secret = 'a value that nobody may see'

  beforeAll(async () => {
    ;[world, store] = await Promise.all([startWorld(), startObjectStore('seaweedfs')])
    client = otherClient(world.endpoints[0] ?? '')
    await client.put('config/old').value(secret)
    const places = { offsite: await store.place('backups') }
    setBackup(world.lab.inventory, { places, continuous: true, ...(await ageSettings(world.directory)) })
    await untilWhole()
  })
  afterAll(async () => {
    client?.close()
    await world?.close()
    await store?.stop()
  })

  test('deleted keys come back from the backups while it runs, and no value is seen anywhere', async () => {
    await client.put('config/new').value(secret)
    await client.put('config/taken').value('former')
    const time = await untilWhole()
    await client.delete().prefix('config/')
    const { header } = await client.put('config/taken').value('present')
    await untilWhole()
    await client.kv.compact({ revision: header.revision })
    const restoring = await run('etcd-restore-keys', { prefix: 'config/', time })
    expect(await approve(restoring)).toMatch(
      /plus changes from.*2 missing keys will be created.*1 have a different value/s,
    )
    const { outputs } = await restoring.result()
    expect(await values()).toEqual({ 'config/old': secret, 'config/new': secret, 'config/taken': 'present' })
    const kept = [
      'temporal.db',
      'temporal.db-wal',
      'state/audit/record.db',
      'state/audit/record.db-wal',
      'worker.log',
    ]
    const seen = kept.map((file) => readFileSync(join(world.directory, file), 'latin1')).join()
    expect(seen).toContain('config/new')
    for (const form of [secret, btoa(secret)]) expect(seen).not.toContain(form)
    const [, host, path] = /host=(\S+) --input path=(\S+)/.exec(textOf(outputs['undo'])) ?? []
    await (await run('etcd-undo-keys', { host, path })).result()
    expect(await values()).toEqual({ 'config/taken': 'present' })
  })

  campaignTest('or from its history, before the last deletion, and over present ones if asked', async () => {
    await client.put('config/gone').value('back')
    await client.delete().prefix('config/')
    await client.put('config/taken').value('later')
    const restoring = await run('etcd-restore-keys', { prefix: 'config/', overwrite: true })
    expect(await approve(restoring)).toMatch(/own history.*1 keys will be overwritten/s)
    await restoring.result()
    expect(await values()).toEqual({ 'config/gone': 'back', 'config/taken': 'present' })
  })

  campaignTest('the drill applies the changes', async () => {
    await untilWhole()
    const { outputs } = await (await run('etcd-backup-drill', { host: 'h4' })).result()
    expect(outputs).toMatchObject({ notCompared: [], wholeUntil: expect.stringMatching(/^2/) })
  })

  campaignTest('it goes back to a time although it is healthy', async () => {
    const before = await values()
    const time = await untilWhole()
    await client.delete().prefix('config/')
    await client.put('config/wrong').value('x')
    const planned = await quorateProcess(
      ['plan', 'etcd-restore-to-time', '-c', 'demo', '--input', `time=${time}`],
      world.environment,
    )
    expect(planned).toMatchObject({ code: 0 })
    const restoring = await run('etcd-restore-to-time', { time, stable: '500ms' })
    expect(await approve(restoring)).toMatch(/complete up to.*2 revisions so far.*1 keys created since/s)
    expect((await restoring.result()).outputs['backupOfThePresent']).toMatch(/^@offsite:/)
    await until('the former keys', async () => (await values().catch(() => undefined)) !== undefined)
    expect(await values()).toEqual(before)
  })

  campaignTest(
    'after the death of the worker and then of all hosts, only the writes after the stated time are lost',
    async () => {
      await untilWhole()
      const writer = startWriter({ endpoints: world.endpoints.slice(0, 3), workers: 4, pauseMs: 10 })
      await world.worker.kill()
      await world.worker.start()
      await untilWhole()
      const marks: [ms: number, writes: number][] = []
      const timer = setInterval(() => marks.push([Date.now(), writer.acknowledged().size]), 20)
      await moreWrites(writer, 300)
      const hosts = Object.values(world.lab.members)
      await Promise.all(hosts.map((host) => world.lab.kill(host)))
      clearInterval(timer)
      await writer.stop()
      for (const host of hosts)
        rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
      const recovering = await run('etcd-recover', { stable: '500ms' })
      const [, until_ = ''] = /complete up to (\S+Z)/.exec(await approve(recovering)) ?? []
      await recovering.result()
      const [, sure = 0] = marks.findLast(([ms]) => ms < Date.parse(until_)) ?? []
      const present = new Set(await client.getAll().prefix('writer/').keys())
      expect([...writer.acknowledged().keys()].slice(0, sure).filter((key) => !present.has(key))).toEqual([])
      expect(present.size).toBeGreaterThan(0)
      const report = await quorateProcess(['show', recovering.id, '--verbose'], world.environment)
      expect(report.out.replace(/\s+/g, ' ')).toContain(
        'With the continuous backup, the data is complete up to',
      )
    },
  )
})
