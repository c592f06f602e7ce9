import { afterAll, expect, test } from '@jest/globals'
import { type LabActions, startLabActions } from '../../../test/support/lab-actions.ts'
import { eventually } from '../../../test/support/until.ts'

const hosts = ['h1', 'h2', 'h3']
let at: LabActions
afterAll(() => at?.close())

const killAll = () => Promise.all(hosts.map((host) => at.lab.kill(host)))

test('an election shows that the cluster has served, even if no commit index does', async () => {
  at = await startLabActions({})
  await killAll()
  const survey = await at.act('recover.survey')
  const knownTerm = Math.max(...survey['hosts'].map(({ term }: { term: number }) => term))
  const asked = { hosts, clusterId: survey['clusterId'], knownIndex: 1_000_000, knownTerm }
  expect(await at.act('recover.recheck', asked)).toMatchObject({ problems: [], unknown: [] })

  await Promise.all(hosts.map((host) => at.lab.startHost(host)))
  await eventually(async () => expect((await at.act('etcd.inspect'))['healthy']).toBe(true))
  await killAll()
  expect((await at.act('recover.recheck', asked))['problems'].length).toBeGreaterThanOrEqual(2)
})
