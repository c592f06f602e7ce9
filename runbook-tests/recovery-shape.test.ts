import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { compileRunbook } from '../dsl/compile/compile.ts'
import { everyStep } from '../dsl/program/every-step.ts'
import { libraryOf, ownRunbooks, readRunbooks } from '../worker/runbooks/runbooks.ts'
import { play } from './play.ts'
import { readTests } from './read-tests.ts'

/** A recovery must follow this order: observe, decide, prepare, ask once, observe again, fence, restore, verify. */

const ownLibrary = readRunbooks([ownRunbooks()]).then(libraryOf)

async function programOf(name: string) {
  const library = await ownLibrary
  const compiled = compileRunbook({ file: name, text: library.get(name)?.text ?? '', catalogue, library })
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  return compiled.value
}

/** Runs a runbook with the responses from its test file and approves its question. */
async function played(name: string, inputs: Readonly<Record<string, string | boolean>>) {
  const file = join(ownRunbooks(), `${name}.test.yaml`)
  const read = readTests(file, readFileSync(file, 'utf8'))
  if (!read.ok) throw new Error(JSON.stringify(read.problems))
  const { calls, waits } = await play(
    await programOf(name),
    {
      inputs: { ...read.value.inputs, ...inputs },
      given: [read.value.given, {}],
      decide: [{ kind: 'approve', by: 'ada', comment: '' }],
      startMs: 0,
    },
    (action, given, input) => catalogue.get(action)?.complete?.(given, input) ?? given,
  )
  return { calls, questions: waits.filter(({ approval }) => approval) }
}

test('apart from its parts, etcd-recover calls no other recovery', async () => {
  const calls = everyStep((await programOf('etcd-recover')).steps).filter((step) => step.kind === 'call')
  expect(new Set(calls.filter(({ part }) => !part).map(({ call }) => call))).toEqual(
    new Set(['etcd-stop-cluster', 'etcd-force-stop', 'etcd-add-member', 'etcd-after-change']),
  )
})

test.each([
  ['etcd-recover', { way: 'survivor' }, 2],
  ['etcd-recover', { way: 'snapshot' }, 1],
  ['etcd-recover', { way: 'snapshot', prepare: false }, 1],
  ['etcd-restore-snapshot', { approved: false }, 1],
  ['etcd-restore-survivor', { approved: false }, 2],
  ['etcd-restore-to-time', {}, 1],
  ['kubernetes-restore', { way: 'survivor' }, 2],
  ['kubernetes-restore', { way: 'snapshot' }, 1],
])('%s %j observes %i times, and plans, asks and fences once', async (name, inputs, surveys) => {
  const { calls, questions } = await played(name, inputs)
  const count = (action: string) => calls.filter((call) => call.action === action).length
  const fenced = calls.filter(({ action }) => action === 'service.disable').map((call) => call.with['host'])
  expect([count('recover.survey'), count('recover.plan'), count('service.startTogether')]).toEqual([
    surveys,
    1,
    1,
  ])
  expect(fenced).toEqual([...new Set(fenced)])
  expect(questions).toMatchObject([{ approval: { harm: { kind: 'data-loss' } } }])
})

test('both surveys of a proposed recovery have the same inputs, so that its plan runs only one', async () => {
  const { calls } = await played('etcd-recover', { way: 'survivor', prepare: false })
  const [first, second] = calls.filter(({ action }) => action === 'recover.survey').map((call) => call.with)
  // The second survey compares the data only if several members have any.
  expect(second).toEqual({ ...first, compare: true })
})

test('a planned restore reads nothing between the stop and the start', async () => {
  const actions = (await played('etcd-restore-to-time', {})).calls.map(({ action }) => action)
  const outage = actions.slice(
    actions.indexOf('service.stopTogether'),
    actions.indexOf('service.startTogether'),
  )
  expect([...new Set(outage)]).toEqual([
    'service.stopTogether',
    'service.stop',
    'service.disable',
    'dir.setAside',
    'etcd.config.write',
    'etcd.restore',
    'service.enable',
    'timeline.begin',
  ])
})
