import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { type LabActions, startLabActions } from '../../../../test/support/lab-actions.ts'
import { eventually } from '../../../../test/support/until.ts'

const hosts = ['h1', 'h2', 'h3']
let at: LabActions
beforeAll(async () => {
  at = await startLabActions({})
  await killAll()
})
afterAll(() => at?.close())

const killAll = () => Promise.all(hosts.map((host) => at.lab.kill(host)))

/** Returns the inputs that a recovery would take from its survey. */
async function survey() {
  const { clusterId, hosts: logs } = await at.act('recover.survey')
  return { hosts, clusterId, logs }
}

async function serveBriefly() {
  await Promise.all(hosts.map((host) => at.lab.startHost(host)))
  await eventually(async () => expect((await at.act('etcd.inspect'))['healthy']).toBe(true))
  await killAll()
}

test('an election shows that the cluster has served, even if no commit index does', async () => {
  const asked = { ...(await survey()), knownIndex: 1_000_000 }
  expect(await at.act('recover.recheck', asked)).toMatchObject({ problems: [], unknown: [] })

  await serveBriefly()
  expect((await at.act('recover.recheck', asked))['problems'].length).toBeGreaterThanOrEqual(2)
})

test('a log that is longer than the history to recover is a sign only once it has grown', async () => {
  const asked = { ...(await survey()), knownIndex: 1 }
  expect(await at.act('recover.recheck', asked)).toMatchObject({ problems: [], unknown: [] })
  expect((await at.act('recover.recheck', { ...asked, logs: [] }))['problems']).toHaveLength(3)

  await serveBriefly()
  expect((await at.act('recover.recheck', asked))['problems'].length).toBeGreaterThanOrEqual(2)
})
