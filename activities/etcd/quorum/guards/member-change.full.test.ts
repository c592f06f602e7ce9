import { setMaxListeners } from 'node:events'
import { afterAll, afterEach, describe, expect, test } from '@jest/globals'
import { z } from 'zod'
import type { Json } from '../../../../dsl/program/program.ts'
import type { EtcdMinor } from '../../../../lab/programs/binaries.ts'
import { eventually, until } from '../../../../test/support/until.ts'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import { catalogue } from '../../../catalogue.ts'
import type { Environment } from '../../../engine/action/environment.ts'
import { executeAction } from '../../../engine/execute/execute.ts'
import type { ChangeObserver, EtcdCluster } from '../../access/client/cluster.ts'
import { etcdConnections } from '../../plugin.ts'
import { addEntries } from '../../operations/upgrade/log-renew.ts'
import { nudgeMembers } from '../../access/client/nudge.ts'
import { createEtcdPool } from '../../access/client/pool.ts'
import { unrecorded } from '../../../engine/action/record.ts'
import { campaignTest, sampled } from '../../../../test/support/breadth.ts'
import { etcdKind } from '../../kind.ts'
import { ActionError } from '../../../common/failure.ts'

/** Tests membership changes on real members. */

const pool = createEtcdPool()
let running: EtcdProcesses | undefined
afterEach(async () => {
  await running?.end()
  running = undefined
})
afterAll(() => pool.close())

async function started(size: number, minor: EtcdMinor = '3.6'): Promise<EtcdProcesses> {
  running = await startEtcd({ size, spares: 2, minor })
  return running
}

function seen(etcd: EtcdProcesses, observe?: ChangeObserver): EtcdCluster {
  return pool.cluster(etcd.inventory, observe)
}

/** Executes an action with its guards, as a worker would. `observe` is called before each change is sent to etcd. */
async function act(
  etcd: EtcdProcesses,
  action: string,
  input: Readonly<Record<string, Json>>,
  observe?: ChangeObserver,
): Promise<Readonly<Record<string, unknown>>> {
  const found = catalogue.get(action)
  if (!found) throw new Error(`no action ${action}`)
  const inventory = { file: 'inventory.yaml', hosts: {}, clusters: { test: etcd.inventory } }
  const environment: Environment = {
    inventory: async () => inventory,
    record: unrecorded,
    hosts: () => ({
      host: (name) =>
        ({
          name,
          workDir: '/none',
          exec: () => Promise.reject(new ActionError(`${name} has no SSH server.`)),
        }) as never,
      ownHost: () => {
        throw new Error('No host is asked.')
      },
      close: async () => undefined,
    }),
    etcd: pool,
    connections: [
      etcdConnections({ cluster: (cluster) => pool.cluster(cluster, observe), close: () => undefined }),
    ],
    kinds: () => new Map([['etcd', () => etcdKind]]),
    http: async () => {
      throw new Error('nothing is to be sent')
    },
    close: async () => undefined,
  }
  const run = { id: 'run', key: 'run', runbook: 'test', hash: '', cluster: 'test' }
  const output = await executeAction(
    found,
    { run, step: 'step', with: { cluster: 'test', ...input }, undo: false },
    environment,
    { id: 'step', number: 1, signal: new AbortController().signal, heartbeat: () => undefined },
  )
  return z.record(z.string(), z.unknown()).parse(output)
}

const failure = (kind: string, message: RegExp) => ({
  details: [{ kind }],
  message: expect.stringMatching(message),
})

const members = async (etcd: EtcdProcesses, by = 'a') => (await seen(etcd).endpoint(by).members(true)).members

/** Starts an added member with an empty data directory and the initial cluster that the action returned. */
function join(etcd: EtcdProcesses, name: string, added: Readonly<Record<string, unknown>>): void {
  etcd.start(name, [
    '--initial-cluster',
    String(added['initialCluster']),
    '--initial-cluster-state',
    'existing',
  ])
}

const untilResponding = (etcd: EtcdProcesses, name: string) =>
  eventually(async () => {
    await nudgeMembers(seen(etcd).endpoint('a'), {})
    expect((await seen(etcd).endpoint(name).status()).appliedIndex).toBeGreaterThan(5)
  })

describe.each<[EtcdMinor]>(sampled([['3.7'], ['3.5']]))('etcd %s', (minor) => {
  test('a learner is added, started, promoted and removed', async () => {
    const etcd = await started(3, minor)
    const added = await act(etcd, 'etcd.member.add', { member: 'd', host: 'd' })
    expect(added).toMatchObject({ member: 'd', adopted: false, members: ['a', 'b', 'c', 'd'] })
    expect(String(added['initialCluster']).split(',')).toHaveLength(4)
    expect(added['initialCluster']).toContain(`d=${String(added['peerUrl'])}`)

    const again = await act(etcd, 'etcd.member.add', { member: 'd', host: 'd' })
    expect(again).toEqual({ ...added, adopted: true })
    expect(await members(etcd)).toHaveLength(4)
    await expect(act(etcd, 'etcd.member.add', { member: 'e', host: 'e' })).rejects.toMatchObject(
      failure('refused', /was added but never started, so no other member can join/),
    )

    join(etcd, 'd', added)
    const { id = '' } = added
    const promoted = await act(etcd, 'etcd.member.promote', { member: 'd', id: String(id) })
    expect(promoted).toMatchObject({ id, promoted: true })
    expect((await members(etcd)).filter(({ isLearner }) => !isLearner)).toHaveLength(4)
    expect(await act(etcd, 'etcd.member.promote', { member: 'd' })).toMatchObject({ promoted: false })
    await expect(act(etcd, 'etcd.member.withdraw', { id: String(id) })).rejects.toMatchObject(
      failure('refused', /d .* is now a voting member/),
    )
    await expect(act(etcd, 'etcd.member.add', { member: 'd', host: 'd' })).rejects.toMatchObject(
      failure('refused', /is already the peer URL of d/),
    )

    // The guard finds the new member by its peer URL, although the inventory does not name it.
    const removed = await act(etcd, 'etcd.member.remove', { member: 'a' })
    expect(removed).toMatchObject({ removed: true, members: ['b', 'c', 'd'] })
    expect(await act(etcd, 'etcd.member.remove', { member: 'a' })).toMatchObject({ removed: false })
    await etcd.stop('a')
  })

  campaignTest('a single member accepts a learner; a voter would block it and is refused', async () => {
    const etcd = await started(1, minor)
    await expect(
      act(etcd, 'etcd.member.add', { member: 'b', host: 'b', learner: false }),
    ).rejects.toMatchObject(failure('refused', /the cluster would be down .* Add it as a learner/))
    const added = await act(etcd, 'etcd.member.add', { member: 'b', host: 'b' })
    await seen(etcd).endpoint('a').readThroughQuorum()
    join(etcd, 'b', added)
    await act(etcd, 'etcd.member.promote', { member: 'b' })
    await expect(act(etcd, 'etcd.member.remove', { member: 'b' })).rejects.toMatchObject(
      failure(
        'refused',
        /b was not removed from test: the remaining cluster \(1 of 1 voting member alive, .*\) could not tolerate any failure/,
      ),
    )
    expect(await act(etcd, 'etcd.member.remove', { member: 'b', margin: 0 })).toMatchObject({
      members: ['a'],
    })
    await expect(act(etcd, 'etcd.member.remove', { member: 'a', margin: 0 })).rejects.toMatchObject(
      failure('refused', /only voting member/),
    )
    await seen(etcd).endpoint('a').readThroughQuorum()
  })

  test('with a dead voter, only that one can be removed; then a member can be added', async () => {
    const etcd = await started(3, minor)
    await etcd.stop('c')
    await expect(act(etcd, 'etcd.member.add', { member: 'd', host: 'd' })).rejects.toMatchObject(
      failure('refused', /only 2 of 3 voting members are healthy, .* c is not responding/),
    )
    await expect(act(etcd, 'etcd.member.remove', { member: 'b', margin: 0 })).rejects.toMatchObject(
      failure('refused', /remaining members would not have quorum: 1 of 2 voting members alive/),
    )
    expect(await act(etcd, 'etcd.member.remove', { member: 'c' })).toMatchObject({ removed: true })
    expect(await act(etcd, 'etcd.member.add', { member: 'd', host: 'd' })).toMatchObject({ adopted: false })
  })

  campaignTest(
    'with one of four dead, a learner is added, because the others are a quorum of five',
    async () => {
      const etcd = await started(4, minor)
      await etcd.stop('d')
      const added = await act(etcd, 'etcd.member.add', { member: 'e', host: 'e' })
      join(etcd, 'e', added)
      expect(await act(etcd, 'etcd.member.promote', { member: 'e' })).toMatchObject({ promoted: true })
    },
  )
})

test('a leader hands over the leadership before it is removed', async () => {
  const etcd = await started(4)
  const { leader } = await seen(etcd).endpoint('a').status()
  const name = (await members(etcd)).find(({ id }) => id === leader)?.name ?? ''
  const calls: string[] = []
  const observe: ChangeObserver = async ({ host, call }) => {
    calls.push(`${call} on ${host}`)
    return () => undefined
  }
  await act(etcd, 'etcd.member.remove', { member: name }, observe)
  expect(calls[0]).toBe(`MoveLeader on ${name}`)
  expect(calls[1]).toMatch(/^MemberRemove on /)
  expect(calls[1]).not.toContain(`on ${name}`)
})

/** Freezes two followers in a cluster of four. The leader applies pending changes when they resume. */
async function halfOf(etcd: EtcdProcesses) {
  await takesChanges(etcd)
  const { leader } = await seen(etcd).endpoint('a').status()
  const followers = (await members(etcd)).filter(({ id }) => id !== leader).map(({ name }) => name)
  const [target = '', ...others] = followers.toSorted()
  return { target, halve: (signal: NodeJS.Signals) => others.forEach((name) => etcd.signal(name, signal)) }
}

/** etcd rejects every change as "unhealthy cluster" until its peers have been connected for 5 s. */
async function takesChanges(etcd: EtcdProcesses): Promise<void> {
  const [first] = await members(etcd)
  await eventually(async () => {
    const added = seen(etcd)
      .endpoint('a')
      .addMember(first?.peerUrls ?? [], true)
    await expect(added).rejects.toMatchObject({ code: 'peerUrlExists' })
  })
}

campaignTest(
  "an addition that was not answered is looked for, never sent twice, and taken as one's own",
  async () => {
    const etcd = await started(4)
    const { halve } = await halfOf(etcd)
    const sent: string[] = []
    const observe: ChangeObserver = async ({ call }) => {
      if (call !== 'MemberAdd') return () => undefined
      sent.push(call)
      halve('SIGSTOP')
      return () => halve('SIGCONT')
    }
    const added = await act(etcd, 'etcd.member.add', { member: 'e', host: 'e' }, observe)
    expect(sent).toEqual(['MemberAdd'])
    expect((await members(etcd)).filter(({ name }) => name === '')).toEqual([
      expect.objectContaining({ id: added['id'], isLearner: true }),
    ])
  },
)

campaignTest(
  'a removal that stays unanswered is told as unknown, and found done by the next try',
  async () => {
    const etcd = await started(4)
    const { halve, target } = await halfOf(etcd)
    const observe: ChangeObserver = async ({ call }) => {
      if (call === 'MemberRemove') halve('SIGSTOP')
      return () => undefined
    }
    await expect(act(etcd, 'etcd.member.remove', { member: target }, observe)).rejects.toMatchObject(
      failure('unknown', new RegExp(`The outcome of the removal of ${target} is unknown`)),
    )
    halve('SIGCONT')
    const other = ['a', 'b'].find((name) => name !== target)
    await eventually(async () => expect(await members(etcd, other)).toHaveLength(3))
    expect(await act(etcd, 'etcd.member.remove', { member: target })).toMatchObject({ removed: false })
  },
)

campaignTest('a frozen learner is not promoted, although etcd would do it', async () => {
  const etcd = await started(3)
  const added = await act(etcd, 'etcd.member.add', { member: 'd', host: 'd' })
  join(etcd, 'd', added)
  await untilResponding(etcd, 'd')
  await eventually(async () => expect((await members(etcd)).some(({ name }) => name === 'd')).toBe(true))
  etcd.signal('d', 'SIGSTOP')
  const promoting = act(etcd, 'etcd.member.promote', { member: 'd' })
  const first = await Promise.race([promoting, new Promise((resolve) => setTimeout(resolve, 4000, 'waits'))])
  expect(first).toBe('waits')
  expect((await members(etcd)).find(({ name }) => name === 'd')).toMatchObject({ isLearner: true })
  etcd.signal('d', 'SIGCONT')
  expect(await promoting).toMatchObject({ promoted: true })
})

campaignTest('a learner is withdrawn by its ID, and only once', async () => {
  const etcd = await started(3)
  const { id = '' } = await act(etcd, 'etcd.member.add', { member: 'd', host: 'd' })
  expect(await act(etcd, 'etcd.member.withdraw', { id: String(id) })).toEqual({ removed: true })
  expect(await act(etcd, 'etcd.member.withdraw', { id: String(id) })).toEqual({ removed: false })
  expect(await members(etcd)).toHaveLength(3)
})

const everyMinor = sampled<EtcdMinor>(['3.6', '3.4', '3.5', '3.7'])

describe.each(everyMinor)('a member of an idle etcd %s cluster that gets a raft snapshot', (minor) => {
  const idleCluster = async () =>
    (running = await startEtcd({ size: 3, spares: 1, minor, flags: ['--snapshot-count', '1000'] }))

  const inspect = (etcd: EtcdProcesses) => act(etcd, 'etcd.inspect', { hash: false })
  const leaderOf = async (etcd: EtcdProcesses) => String((await inspect(etcd))['leader'])

  /** Freezes a member while the leader adds more entries than it keeps for slow followers. */
  async function outrun(etcd: EtcdProcesses, leader: string, member: string): Promise<void> {
    const logged = (name: string, text: string) => etcd.log(name).split(text).length
    // A leader does not compact its log for 30 s after it has sent a snapshot.
    await until(
      'the leader to compact again',
      () => logged(leader, 'sending merged') === logged(leader, 'sent merged'),
    )
    const before = logged(member, 'applying snapshot')
    const { signal } = new AbortController()
    setMaxListeners(0, signal)
    etcd.signal(member, 'SIGSTOP')
    for (let entries = 0; entries < 12_000;) entries += await addEntries(seen(etcd).endpoint(leader), signal)
    etcd.signal(member, 'SIGCONT')
    await until('the snapshot', () => logged(member, 'applying snapshot') > before)
  }

  campaignTest('becomes healthy', async () => {
    const etcd = await idleCluster()
    const leader = await leaderOf(etcd)
    await outrun(etcd, leader, leader === 'a' ? 'b' : 'a')
    await eventually(async () => expect(await inspect(etcd)).toMatchObject({ healthy: true }), 30_000)
  })

  campaignTest('is promoted', async () => {
    const etcd = await idleCluster()
    join(etcd, 'd', await act(etcd, 'etcd.member.add', { member: 'd', host: 'd' }))
    await untilResponding(etcd, 'd')
    await outrun(etcd, await leaderOf(etcd), 'd')
    const promoted = await act(etcd, 'etcd.member.promote', { member: 'd', patienceMs: 30_000 })
    expect(promoted).toMatchObject({ promoted: true })
  })
})
