import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals'
import { offerVersion } from '../support/binaries.ts'
import { type ChangeSite, startChangeSite } from '../support/change-process.ts'
import { hasHaproxy } from '../support/haproxy.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { type Inputs, leaderNow, startRun } from '../support/world.ts'

const describeHere = hasHaproxy ? describe : describe.skip

describeHere('a client writes through HAProxy, with the files in examples/change-process', () => {
  let site: ChangeSite
  beforeAll(async () => void (site = await startChangeSite({ version: '3.5' })))
  afterEach(() => site.reset())
  afterAll(() => site?.close())

  const all = ['etcd-1', 'etcd-2', 'etcd-3']
  const undisturbed = { misdirected: [], failed: [], lost: [] }
  const witness = (runbook: string, inputs: Inputs) =>
    site.witness(async () => {
      const run = await startRun(site.world.connection, runbook, { cluster: 'demo', ...inputs })
      expect((await run.result()).warnings).toBeUndefined()
      // The check before a hook must not look like an attempt that never ended.
      const events = await recordedEvents(recordOf(site.world), run.id)
      const attemptOf = ({ id }: { id: string }) => id.split('/').slice(0, -2).join('/')
      const begun = new Set(ofName(events, 'action.begun').map(attemptOf))
      const ofActions = events.filter(({ action }) => action !== undefined)
      expect(ofActions.length).toBeGreaterThan(begun.size)
      expect(ofActions.map(attemptOf).filter((attempt) => !begun.has(attempt))).toEqual([])
      return site.desk.ticketsOf(run)
    })

  test('no request reaches a member that an upgrade stops', async () => {
    const version = await offerVersion(site.world, '3.6')
    const seen = await witness('etcd-rolling-upgrade', { version, soak: '200ms', ask: false })
    expect(seen).toMatchObject({ ...undisturbed, stopped: all, bypassed: all })
    expect(seen.result).toMatchObject([
      { title: 'etcd-rolling-upgrade on demo', requester: 'test', state: 'closed', outcome: 'done' },
    ])
  })

  test('without the hooks, requests reach every member that a restart stops', async () => {
    site.editInventory(({ clusters }) => void (clusters.demo.hooks = { beforeMember: [], afterMember: [] }))
    const seen = await witness('etcd-rolling-restart', { soak: '200ms', tryFirst: false })
    expect(new Set(seen.misdirected.map(({ server }) => server))).toEqual(new Set(all))
    expect(seen.failed).not.toEqual([])
  })

  test('a member that has moved gets requests at its new address', async () => {
    const seen = await witness('etcd-migrate-node', { member: 'etcd-2', to: 'h4', stable: '200ms' })
    expect(seen).toMatchObject({ ...undisturbed, stopped: ['etcd-2'], bypassed: ['etcd-2'] })
  })

  test('no request reaches a leader that is replaced, and the new member is added', async () => {
    const member = await leaderNow(site.world)
    const seen = await witness('etcd-replace-member', { member, to: 'h2', name: 'etcd-9', stable: '200ms' })
    expect(seen).toMatchObject({ ...undisturbed, stopped: [member], bypassed: [member] })
    expect(site.haproxy.statuses()).toMatchObject({ [member]: 'MAINT', 'etcd-9': 'UP' })
  })
})
