import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { openChannel } from '../../../activities/etcd/access/client/channel.ts'
import { tlsSource } from '../../../activities/etcd/access/client/tls-files.ts'
import type { EtcdMinor } from '../../../lab/programs/binaries.ts'
import type { RunResult } from '../../../workflows/contract/run-api.ts'
import { until } from '../../support/until.ts'
import {
  type Inputs,
  leaderNow,
  restartOrder,
  type Started,
  whileWriting,
  whoIsWhere,
  withClient,
} from '../../support/world.ts'
import { begun, decide, failureMessage, failureOf, waitingOf } from '../../hosts/decisions.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { clusterNow, untilSound } from '../../support/membership.ts'

/**
 * etcd-maintenance on real hosts with TLS while a client writes: fragmented databases, a full database, and faults during
 * the run. activities/etcd/operations/maintenance/actions.full.test.ts also runs the actions with etcd 3.5.
 */

const MiB = 2 ** 20
const quotaBytes = 96 * MiB

let world: HostsWorld
const hosts = () => whoIsWhere(world).hosts
const hostOf = (member: string): string => hosts()[member] ?? ''
// `keep` is low, because only older revisions are compacted and the client may have written few new ones.
const maintain = (inputs: Inputs = {}) =>
  world.start('etcd-maintenance', { cluster: 'demo', keep: 5, atLeast: '8MiB', soak: '1s', ...inputs })

describeOnHosts('etcd-maintenance', () => {
  describe.each<[EtcdMinor]>([['3.7']])('with etcd %s', (version) => {
    beforeAll(async () => {
      const environment = { ETCD_QUOTA_BACKEND_BYTES: String(quotaBytes) }
      world = await startHostsWorld({ version, spares: 2, environment })
    })
    afterAll(() => world?.close())

    test('changes nothing if there is little space to free', async () => {
      const before = await hostsFootprint(world)
      const { outputs } = await (await maintain({ compact: false, backup: false })).result()
      expect(outputs).toMatchObject({ freedBytes: 0, freed: [], wasFull: false, backup: '', advice: [] })
      expect(outputs['left']).toEqual(
        [1, 2, 3].map(() => expect.stringMatching(/^etcd-\d: only .* would be freed, /)),
      )
      expect(await hostsFootprint(world)).toEqual(before)
    })

    test('frees the space of overwritten keys, one member after another, the leader last', async () => {
      await overwrite(40)
      const leader = await leaderNow(world)
      const { result, lost, acknowledged, figures } = await whileWriting(world, async () =>
        (await maintain()).result(),
      )
      expect(lost).toEqual([])
      expect(acknowledged).toBeGreaterThan(50)
      expect(figures.longestGapMs).toBeLessThan(5000)
      const { outputs } = result
      expect(freedFrom(result)).toEqual([...Object.keys(hosts()).filter((name) => name !== leader), leader])
      expect(outputs['freedBytes']).toBeGreaterThan(3 * 20 * MiB)
      expect(outputs['backup']).toMatch(/\/backups\/demo-r/)
      expect(outputs['databases']).toEqual(
        [1, 2, 3].map(() => expect.stringMatching(/of a quota of 96 MiB$/)),
      )
      for (const host of Object.values(hosts())) expect(await databaseBytes(host)).toBeLessThan(30 * MiB)
      // Leadership was transferred before the leader's database was defragmented.
      expect(await leaderNow(world)).not.toBe(leader)
      await untilSound(world, 3)
    })

    test('refuses before its backup if that would take the room of the defragmentation', async () => {
      await overwrite(40)
      // A spare with room would take the backup.
      const all = world.lab.hosts.map(({ name }) => name)
      const leave =
        'fallocate -l $(($(df --output=avail -B1 /var/lib | tail -n 1) - 80000000)) /var/lib/other'
      for (const host of all) await world.lab.run(host, ['sh', '-c', leave])
      try {
        expect(await failureMessage(await maintain())).toMatch(
          /Not enough free space .* and the subsequent defragmentation/,
        )
      } finally {
        for (const host of all) await world.lab.run(host, ['rm', '/var/lib/other'])
      }
      await (await maintain()).result()
    })

    test('makes a full database accept writes again', async () => {
      const { result, lost } = await whileWriting(world, async (writer) => {
        await untilFull()
        expect((await clusterNow(world)).alarms.length).toBeGreaterThan(0)
        const { acknowledged } = writer.figures()
        const run = await maintain({ keep: 0 })
        const ended = await run.result()
        expect(writer.figures().acknowledged).toBeGreaterThan(acknowledged)
        return ended
      })
      expect(lost).toEqual([])
      expect(result.outputs).toMatchObject({ wasFull: true })
      expect(freedFrom(result).length).toBe(3)
      expect(result.outputs['backup']).toMatch(/\/backups\/demo-r/)
      await untilSound(world, 3)
      expect(await put('after', 10)).toBe('acknowledged')
    })

    testFaults()

    test('refuses if a CORRUPT alarm is active, and names etcd-replace-member', async () => {
      const before = await hostsFootprint(world)
      const member = await leaderNow(world)
      await raiseCorrupt(member)
      const failure = await failureOf(await maintain())
      expect(failure.message).toMatch(new RegExp(`CORRUPT on ${member}.*etcd-replace-member`))
      expect(await hostsFootprint(world)).toEqual(before)
    })
  })
})

function testFaults(): void {
  test('waits if a member dies, and can be aborted to replace that member', async () => {
    await overwrite(30)
    const { result, lost } = await whileWriting(world, replaceDeadMember)
    expect(lost).toEqual([])
    expect(result.outputs['freedBytes']).toBeGreaterThan(0)
    await untilSound(world, 3)
  })

  test('continues after a host has died and come back', async () => {
    await overwrite(30)
    const { result, lost } = await whileWriting(world, async () => {
      const run = await maintain()
      await begun(run, `members[${firstOf(await restartOrder(world))}]/rewritten`)
      const [, second = ''] = await restartOrder(world)
      await world.lab.kill(hostOf(second))
      await world.lab.boot(hostOf(second))
      return retryUntilDone(run)
    })
    expect(lost).toEqual([])
    expect(freedFrom(result).length).toBe(3)
    await untilSound(world, 3)
  })
}

/** Aborts the run, replaces the dead member, and starts the maintenance again. */
async function replaceDeadMember(): Promise<RunResult> {
  const { run, dead } = await killNextMember()
  await decide(run, 'abort')
  await failureOf(run)
  const from = hostOf(dead)
  const to = whoIsWhere(world).free.name
  const replaced = await world.start('etcd-replace-member', {
    cluster: 'demo',
    member: dead,
    to,
    stable: '1s',
    acknowledgeUnreachable: from,
  })
  expect((await replaced.result()).outputs).toMatchObject({ replaced: dead, to })
  await world.lab.boot(from)
  return (await maintain({ members: 'all' })).result()
}

/** Starts a run, and kills the host of the second member after the first one was defragmented. */
async function killNextMember(): Promise<{ readonly run: Started; readonly dead: string }> {
  const [first = '', dead = ''] = await restartOrder(world)
  const run = await maintain({ soak: '20s' })
  await until(
    `${first} to be defragmented`,
    async () => {
      const { view } = await run.status()
      return view.steps.some(({ step, status }) => step.endsWith(`[${first}]/rewritten`) && status === 'done')
    },
    120_000,
    50,
  )
  await world.lab.kill(hostOf(dead))
  const { failure, offers } = await waitingOf(run, 200_000)
  expect(failure.message).toMatch(new RegExp(`Fix that member.*${dead} is not responding`, 's'))
  expect(offers).toEqual(expect.arrayContaining(['retry', 'abort']))
  const { view } = await run.status()
  expect(
    view.steps.filter(({ step, status }) => step.endsWith('/rewritten') && status !== 'pending').length,
  ).toBe(1)
  expect(await put('while it waits', 10)).toBe('acknowledged')
  return { run, dead }
}

/** Retries a run whenever it waits, until it succeeds. */
async function retryUntilDone(run: Started): Promise<RunResult> {
  for (let retries = 0; retries < 20; retries++) {
    const result = await Promise.race([
      run.handle.result() as Promise<RunResult>,
      waitingOf(run, 300_000).catch(() => undefined),
    ])
    if (result && 'outputs' in result) return result
    await decide(run, 'retry').catch(() => undefined)
  }
  throw new Error(`The run did not succeed after 20 retries: ${(await waitingOf(run)).failure.message}`)
}

const firstOf = ([first = '']: readonly string[]): string => first

function freedFrom({ outputs }: RunResult): string[] {
  const lines = outputs['freed']
  return Array.isArray(lines) ? lines.map((line) => String(line).split(':')[0] ?? '') : []
}

const put = (key: string, bytes: number) =>
  withClient(world, async (client) => {
    const outcome = await client.put(key, 'x'.repeat(bytes), 5000)
    return outcome.kind === 'acknowledged' ? outcome.kind : outcome.reason
  })

/** Writes the same few keys repeatedly, so that a compaction can remove their old values. */
async function overwrite(mebibytes: number): Promise<void> {
  for (let at = 0; at < mebibytes; at++) expect(await put(`again/${at % 4}`, MiB)).toBe('acknowledged')
}

async function untilFull(): Promise<void> {
  for (let at = 0; at < 200; at++) {
    const outcome = await put(`again/${at % 4}`, MiB)
    if (outcome === 'acknowledged') continue
    expect(outcome).toContain('database space exceeded')
    return
  }
  throw new Error('etcd accepted 200 MiB with a quota of 96 MiB.')
}

async function databaseBytes(host: string): Promise<number> {
  const { stdout } = await world.lab.run(host, ['stat', '-c', '%s', '/var/lib/etcd/member/snap/db'])
  return Number(stdout)
}

/** Raises the alarm that a member raises when its data differs from that of the others. */
async function raiseCorrupt(member: string): Promise<void> {
  const { address, clientPort } = world.lab.host(hostOf(member))
  const pki = (name: string): string => join(world.lab.directory, 'pki', name)
  const channel = openChannel({
    host: hostOf(member),
    url: `https://${address}:${clientPort}`,
    tls: tlsSource('demo', { ca: pki('ca.crt'), cert: pki('client.crt'), key: pki('client.key') }),
  })
  const listed = (await clusterNow(world)).listed.find(({ name }) => name === member)
  const memberID = BigInt(`0x${listed?.id ?? '0'}`).toString()
  try {
    await channel.call('Alarm', { action: 1, memberID, alarm: 2 }, { timeoutMs: 5000 })
  } finally {
    channel.close()
  }
}
