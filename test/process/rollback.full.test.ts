import { chmodSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { reportOn } from '../support/witness.ts'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { until } from '../support/until.ts'
import {
  inventoryText,
  membersNow,
  type Started,
  startWorld,
  whileWriting,
  whoIsWhere,
  type World,
} from '../support/world.ts'
import { begun, decide, failureOf, waitingOf } from '../hosts/decisions.ts'
import { campaignTest } from '../support/breadth.ts'

/** A move fails after the member was stopped on its old host. */
describe('a member does not start on its new host', () => {
  let world: World
  beforeAll(async () => {
    world = await startWorld()
  })
  afterAll(() => world?.close())

  test('if it never ran there, a rollback starts it again on its old host', async () => {
    const before = { members: await membersNow(world), inventory: inventoryText(world) }
    let id = ''
    const { result, lost } = await whileWriting(world, async () => {
      const run = await move()
      id = run.id
      await begun(run, 'allow')
      const restore = replaceProgram('etcd', 'echo "no such luck" >&2; exit 7')
      const waiting = await waitingOf(run)
      expect(waiting).toMatchObject({ failure: { step: 'start', kind: 'failed' } })
      expect(waiting.offers).toEqual(['retry', 'rollback', 'abort'])
      expect(await membersNow(world)).toHaveLength(2)
      await decide(run, 'rollback', 'h4 is broken')
      const failure = await failureOf(run)
      restore()
      return failure
    })
    expect(result.type).toBe('RunRolledBack')
    expect(result.message).toMatch(/ada/)
    expect(lost).toEqual([])
    expect(inventoryText(world)).toBe(before.inventory)
    const after = await membersNow(world)
    expect(after.map(({ endpoint, memberId }) => ({ endpoint, memberId }))).toEqual(
      before.members.map(({ endpoint, memberId }) => ({ endpoint, memberId })),
    )
    expect(new Set(after.map(({ hash }) => hash)).size).toBe(1)
    const { answer, cluster, recovery, troubles } = await reportOn(world.environment, id)
    expect([answer.outcome, answer.lost, recovery]).toEqual(['rolledBack', lost, undefined])
    expect(troubles[0]?.decided).toBe('rollback by ada (unverified): h4 is broken')
    const members = Object.entries(whoIsWhere(world).hosts).map(([name, host]) => ({
      name,
      host,
      healthy: true,
    }))
    expect(cluster).toMatchObject({ changesAfter: 0, after: { members } })
  })

  campaignTest(
    'if it has written there, the rollback is withdrawn, and a retry completes the move',
    async () => {
      const { result, lost } = await whileWriting(world, async () => {
        const run = await move()
        await begun(run, 'allow')
        // The member is running, but its status command reports that it is not.
        const restore = replaceProgram('etcd-status', 'exit 3')
        await waitingOf(run)
        await decide(run, 'rollback')
        await until(
          'the rollback to be withdrawn',
          async () => (await run.status()).view.waiting?.note !== undefined,
        )
        const waiting = await waitingOf(run)
        expect(waiting.note).toMatch(
          /rollback stopped before changing anything.*already written data on h4.*stale/s,
        )
        expect(waiting.failure.step).toBe('start')
        restore()
        await decide(run, 'retry', 'the status command is repaired')
        return run.result()
      })
      expect(result.outputs).toMatchObject({ member: 'etcd-1', to: 'h4', agree: true })
      expect(lost).toEqual([])
      expect(await membersNow(world)).toHaveLength(3)
    },
  )

  const move = (): Promise<Started> =>
    world.start({ cluster: 'demo', member: 'etcd-1', to: 'h4', stable: '500ms' })

  /** Replaces a program on h4 by a shell script, and returns a function that restores it. */
  function replaceProgram(name: string, body: string): () => void {
    const program = join(world.lab.host('h4').layout.bin, name)
    renameSync(program, `${program}.original`)
    writeFileSync(program, `#!/bin/sh\n${body}\n`)
    chmodSync(program, 0o755)
    return () => {
      expect(readFileSync(program, 'utf8')).toContain(body)
      renameSync(`${program}.original`, program)
    }
  }
})
