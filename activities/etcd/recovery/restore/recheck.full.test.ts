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

/** Returns a decision to restore, in which every log has the given end. */
async function decided(end: object = {}) {
  const survey = await at.act('recover.survey')
  const copies = survey['copies'].map((one: { log: object }) => ({ ...one, log: { ...one.log, ...end } }))
  return { decision: await at.act('recover.decide', { survey: { ...survey, copies }, way: 'survivor' }) }
}

async function serveBriefly() {
  await Promise.all(hosts.map((host) => at.lab.startHost(host)))
  await eventually(async () => expect((await at.act('etcd.inspect'))['healthy']).toBe(true))
  await killAll()
}

test('an election shows that the cluster has served, even if no commit index does', async () => {
  const asked = await decided({ index: 1_000_000 })
  expect(await at.act('recover.recheck', asked)).toMatchObject({ problems: [], unknown: [] })

  await serveBriefly()
  expect((await at.act('recover.recheck', asked))['problems'].length).toBeGreaterThanOrEqual(2)
})

test('so does a log that has grown', async () => {
  const asked = await decided({ term: 1_000_000 })
  expect(await at.act('recover.recheck', asked)).toMatchObject({ problems: [], unknown: [] })

  await serveBriefly()
  expect((await at.act('recover.recheck', asked))['problems'].length).toBeGreaterThanOrEqual(2)
})
