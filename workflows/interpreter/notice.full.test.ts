import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { readChannels } from '../../worker/notifications/channels.ts'
import { createServer, type Server } from 'node:http'
import { notify, program, template, uses } from '../../test/replay/build.ts'
import { type Script, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import { startTemporalWorld, statusOf, type TemporalWorld } from '../../test/replay/temporal-world.ts'
import { interpret } from './interpreter.ts'

describe('over ports', () => {
  const play = async (to?: ReturnType<typeof template>, script: Script = {}) => {
    const world = new ScriptedWorld(script)
    const tell = notify('n', 'see ${{ inputs.what }} and ${{ steps.no.where }}', to ? { to } : {})
    const subject = program('n', [tell, uses('a', 'do')])
    const end = await interpret(subject, { inputs: { what: 'this', to: ['ops'] }, run: {} }, world)
    expect(end.kind).toBe('done')
    expect(world.called).toEqual(['a'])
    const shown = world.views.at(-1)?.steps[0]
    return { world, role: shown?.role, shown: `${shown?.status}: ${shown?.note}` }
  }

  test('… stands for values that cannot be evaluated', async () => {
    const { world, shown } = await play()
    expect(world.notices).toEqual([{ step: 'n', summary: 'notify: see this and …', text: 'see this and …' }])
    expect(shown).toBe('done: notified desk')
  })

  test('the channels can be an expression', async () => {
    const { world } = await play(template('${{ inputs.to }}'))
    expect(world.notices[0]?.to).toEqual(['ops'])
  })

  test('a run continues if a channel fails', async () => {
    const failed = [{ channel: 'b', reason: 'it returned HTTP 404' }]
    const { shown } = await play(undefined, { told: { told: ['a'], failed } })
    expect(shown).toBe('failed: notified a; could not notify b: it returned HTTP 404')
  })

  test('a run continues if the list of channels is invalid', async () => {
    const { world, shown } = await play(template('${{ inputs.what }}'))
    expect(world.notices).toEqual([])
    expect(shown).toBe('failed: could not notify anybody: "to" must be a list of channels, not this')
  })

  test('without channels, the notice is only shown in the run', async () => {
    const { shown, role } = await play(undefined, { told: { told: [], failed: [] } })
    // The short view of a run hides finished checks.
    expect(role).toBeUndefined()
    expect(shown).toBe('done: shown here only: no channel is configured')
  })
})

describe('in Temporal', () => {
  let world: TemporalWorld
  let server: Server
  const bodies: string[] = []
  beforeAll(async () => {
    server = createServer((message, response) => {
      message.on('data', (chunk: Buffer) => bodies.push(chunk.toString()))
      message.on('end', () => response.writeHead(message.url === '/gone' ? 410 : 200).end())
    })
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
    const at = server.address()
    const base = `http://127.0.0.1:${typeof at === 'object' ? at?.port : ''}`
    const channels = await readChannels(`ops=${base}/ops gone=${base}/gone`, '/')
    world = await startTemporalWorld('timeSkipping', { remembers: false, channels })
  })
  afterAll(async () => {
    await world.close()
    server.closeAllConnections()
    server.close()
  })

  test('a notice reaches a real server, and one that does not is noted', async () => {
    world.offer(program('tell', [notify('n', 'look at ${{ inputs.what }}'), uses('a', 'do')]), { what: 'h1' })
    const handle = await world.start('tell')
    await handle.result()
    expect(bodies.map((body) => JSON.parse(body) as unknown)).toEqual([
      expect.objectContaining({ text: 'look at h1', run: handle.workflowId, runbook: 'tell', step: 'n' }),
      expect.objectContaining({ text: 'look at h1' }),
    ])
    const { view } = await statusOf(handle)
    expect(view.steps.map(({ status, note }) => `${status} ${note ?? ''}`)).toEqual([
      'failed notified ops; could not notify gone: it returned HTTP 410',
      'done ',
    ])
  })
})
