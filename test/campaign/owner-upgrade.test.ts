import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { listRuns } from '../../client/run.ts'
import { startSlackStage } from '../chat/slack-stage.ts'
import { botOf, heardFrom, idsOf, startChatWorld } from '../chat/world.ts'
import { waitingOf } from '../hosts/decisions.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { lastRelease } from '../support/open-runs.ts'
import { until } from '../support/until.ts'
import { startRun, statusOf, workerProcess } from '../support/world.ts'

const withRelease = existsSync(lastRelease) ? test : test.skip

withRelease(
  'after an upgrade, two workers share their owners, and chat, a schedule and waiting runs go on',
  async () => {
    const [world, stage] = await Promise.all([
      startChatWorld({ worker: { checkout: lastRelease }, owned: true }),
      startSlackStage(),
    ])
    // Each worker has the files of a machine of its own, and the old worker's audit log.
    const machines = ['first', 'second'].map((name) => ({
      ...world.environment,
      QUORATE_HOME: join(world.directory, name),
      QUORATE_STATE: join(world.directory, name),
      QUORATE_AUDIT: join(world.environment['QUORATE_STATE'] ?? '', 'audit/record.db'),
    }))
    const workers = machines.map((environment) => workerProcess(environment, world.directory))
    const [oldBot, bot] = [botOf(world, stage, lastRelease), botOf(world, stage)]
    const released = (...words: readonly string[]) =>
      String(
        execFileSync(process.execPath, [join(lastRelease, 'cli/bootstrap.mjs'), ...words], {
          env: { ...process.env, ...world.environment },
        }),
      )
    try {
      writeFileSync(
        world.policy,
        `${readFileSync(world.policy, 'utf8')}unsigned: accept\nrequesterApproves: true\n`,
      )
      await oldBot.start()
      const ada = await stage.person('ada')
      await ada.say(/enrol \S+/.exec(released('chatops', 'enrol', 'ada'))?.[0] ?? '')
      await heardFrom(stage, /is now enrolled as ada/)
      await ada.say('run ask-only on demo')
      await ada.choose((await heardFrom(stage, /📋/, { offers: 'yes' })).id, 'yes')
      const question = await heardFrom(stage, /go on\?/, { offers: 'approve' })
      const value = await startRun(world.connection, 'ask-value', {})
      await waitingOf(value)
      released('schedule', 'etcd-inspect', '--cluster', 'demo', '--every', '1h', '--name', 'hourly')
      await oldBot.stop()
      await world.worker.stop()

      for (const worker of workers) await worker.start()
      await bot.start()
      const haveSucceeded = async (prefix: string, count: number) =>
        (await listRuns(world.connection)).filter(
          ({ id, phase }) => id.startsWith(prefix) && phase === 'done',
        ).length === count
      await ada.choose(question.id, 'approve')
      await until('the run from chat to end', () => haveSucceeded('ask-only', 1))
      const before = await idsOf(stage)
      await ada.say('run ask-only on demo')
      await ada.choose((await heardFrom(stage, /📋/, { offers: 'yes', after: before })).id, 'yes')
      await ada.choose(
        (await heardFrom(stage, /go on\?/, { offers: 'approve', after: before })).id,
        'approve',
      )
      await until('the new run from chat to end', () => haveSucceeded('ask-only', 2))

      await world.connection.client.schedule.getHandle('quorate/hourly').trigger()
      await until('the scheduled inspection', () => haveSucceeded('hourly', 1))

      // The first worker started before the second one's owner existed.
      await workers[1]?.stop()
      await expect(
        value.handle.executeUpdate('answer', { args: [{ by: 'ada', value: 3 }] }),
      ).rejects.toHaveProperty('cause.message', expect.stringContaining('waits until'))
      const [held] = (await statusOf(value)).unconfirmed ?? []
      const confirm = ['confirm', value.id, '--decision', String(held?.number)]
      expect(await quorateProcess(confirm, machines[1] ?? {})).toMatchObject({ code: 0 })
      expect((await value.result()).outputs).toEqual({ count: 3 })
    } finally {
      await Promise.all([oldBot, bot, ...workers].map((one) => one.stop()))
      await stage.stop()
      await world.close()
    }
  },
)
