import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { previewAction } from '../../activities/engine/execute/preview.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { Preview } from '../../workflows/contract/plan.ts'
import { campaignTest } from '../support/breadth.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { membersNow } from '../support/world.ts'
import { etcdKind } from '../../activities/etcd/kind.ts'

/** Previews every action that makes changes. A preview must not change anything. */

let lab: LabActions
beforeAll(async () => {
  lab = await startLabActions({})
})
afterAll(() => lab?.close())

/** Returns everything that an action could change. */
async function footprint(): Promise<unknown> {
  const endpoints = lab.lab.hosts.map(({ address, clientPort }) => `${address}:${clientPort}`)
  const members = await membersNow({ endpoints })
  const listed = (directory: string): readonly string[] =>
    existsSync(directory) ? readdirSync(directory) : []
  return {
    members,
    inventory: readFileSync(lab.lab.inventory, 'utf8'),
    beside: listed(dirname(lab.lab.inventory)),
    hosts: lab.lab.hosts.map(({ name, layout }) => ({
      name,
      data: listed(dirname(layout.dataDir)),
      work: listed(layout.workDir),
      jobs: listed(join(layout.workDir, 'jobs')),
      etc: listed(dirname(layout.environment)),
      environment: existsSync(layout.environment) ? readFileSync(layout.environment, 'utf8') : '',
      disabled: existsSync(layout.disabled),
    })),
  }
}

/** Replaces the hosts `host-1` to `host-4` of the catalogue's examples by the lab's hosts `h1` to `h4`. */
function onLab(value: Json): Json {
  return JSON.parse(JSON.stringify(value).replaceAll(/"host-(\d)"/g, '"h$1"'))
}

async function preview(name: string, input: Json, quorum: 'kept' | 'lost' = 'kept'): Promise<Preview> {
  const action = catalogue.get(name)
  if (action === undefined) throw new Error(`There is no action ${name}.`)
  const given: Readonly<Record<string, Json>> = Object.fromEntries(Object.entries({ ...(input as object) }))
  const run = { id: 'plan', key: 'plan-key', runbook: 'test', hash: '', cluster: lab.lab.cluster }
  const request = { run, step: `step-${name}`, with: given, undo: false, quorum }
  return previewAction(action, { action: name, request }, lab.environment, new AbortController().signal)
}

describe('a preview changes nothing', () => {
  let before: unknown
  beforeAll(async () => {
    before = await footprint()
  })
  afterAll(async () => expect(await footprint()).toEqual(before))

  const effects = [...catalogue.values()].filter(({ effect }) => effect !== 'read')
  test.each(effects.map(({ name, example }) => [name, example] as const))('%s', async (name, example) => {
    const seen = await preview(name, onLab(example))
    expect(seen.stopped?.message ?? '').not.toContain('bug in Quorate')
    // The promotion waits for its learner to start, so its changes stay unknown.
    const isKnown = seen.changes.length > 0 || seen.stopped !== undefined || seen.there !== undefined
    expect(isKnown).toBe(name !== 'etcd.member.promote')
  })

  test('that of a stop contains the command and the result of the guards', async () => {
    const seen = await preview('service.stop', { cluster: 'demo', host: 'h2' })
    expect(seen.guard).toEqual({ passes: true })
    expect(seen.changes).toEqual([
      expect.objectContaining({
        kind: 'command',
        host: 'h2',
        argv: expect.arrayContaining(['sh', '-c', 'stop']),
      }),
    ])
  })

  test('that of a stop for a lost quorum is refused while the quorum exists', async () => {
    const seen = await preview('service.stop', { cluster: 'demo', host: 'h2' }, 'lost')
    expect(seen.guard).toMatchObject({
      passes: false,
      why: expect.stringContaining('has not lost quorum'),
    })
  })

  campaignTest('that of an action with slow reads is incomplete, but not a refusal', async () => {
    const stop = catalogue.get('service.stop')
    if (!stop) throw new Error('There is no service.stop.')
    const slow: typeof stop = {
      ...stop,
      prepare: (input) => ({ ...stop.prepare(input), run: () => new Promise(() => undefined) }),
    }
    const run = { id: 'plan', key: 'slow', runbook: 'test', hash: '', cluster: 'demo' }
    const given = { cluster: 'demo', host: 'h2' }
    const request = { run, step: 'slow', with: given, undo: false, quorum: 'kept' as const }
    const { signal } = new AbortController()
    const seen = await previewAction(slow, { action: stop.name, request }, lab.environment, signal)
    expect(seen).toEqual({ guard: { passes: true }, changes: [], complete: false })
  })

  test('each plan proves a lost quorum once for all of its steps', async () => {
    const guardQuorumLost = jest.fn(async () => [])
    const environment = {
      ...lab.environment,
      kinds: () => new Map([['etcd', () => ({ ...etcdKind, guardQuorumLost })]]),
    }
    const stop = catalogue.get('service.stop')
    if (!stop) throw new Error('There is no service.stop.')
    for (const key of ['first', 'second'])
      for (const host of ['h1', 'h2']) {
        const run = { id: 'plan', key, runbook: 'test', hash: '', cluster: 'demo' }
        const request = {
          run,
          step: host,
          with: { cluster: 'demo', host },
          undo: false,
          quorum: 'lost' as const,
        }
        const asked = { action: stop.name, request }
        const seen = await previewAction(stop, asked, environment, new AbortController().signal)
        expect(seen.guard).toEqual({ passes: true })
      }
    expect(guardQuorumLost).toHaveBeenCalledTimes(2)
  })
})
