import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, test } from '@jest/globals'
import { startSlackStage } from '../chat/slack-stage.ts'
import { botOf, heardFrom, startChatWorld } from '../chat/world.ts'
import { historyAsJson } from '../replay/history-json.ts'
import {
  lastRelease,
  parkContinuousBackup,
  parkIncident,
  parkRecovery,
  startReleasedWorld,
} from '../support/open-runs.ts'
import { until } from '../support/until.ts'
import type { World } from '../support/world.ts'
import { releases } from '../versions.mjs'

/**
 * Records what the last release of `test/versions.mjs` stores, with its own worker and command. Run it once for a new
 * release, after `npm run test:full` has built that release, and never again:
 *
 *     TMPDIR=/tmp npx jest --testMatch '**\/test/released/record.ts'
 */

const commit = releases.at(-1) ?? ''
const samples = join(__dirname, commit)

test('record its histories, audit log, backups and jobs', async () => {
  const world = await startReleasedWorld()
  const env = { ...process.env, ...world.environment, QUORATE_BY: 'ada' }
  const node = (...words: readonly string[]) =>
    execFileSync(process.execPath, words, { env, maxBuffer: 2 ** 26 })
  const quorate = (...words: readonly string[]) => node(join(lastRelease, 'cli/bootstrap.mjs'), ...words)
  try {
    mkdirSync(samples, { recursive: true })

    const parked = await Promise.all([parkRecovery(world), parkIncident(world), parkContinuousBackup(world)])
    await recordHistories(world, 'open')
    for (const work of parked) await work.finish()
    const move = ['etcd-migrate-node', '--cluster', 'demo', '--input', 'member=etcd-1', '--input', 'to=h4']
    quorate('plan', ...move, '--input', 'stable=500ms', '--out', join(samples, 'move.plan.json'))
    quorate('run', '--plan', join(samples, 'move.plan.json'))
    quorate('run', 'etcd-inspect', '--cluster', 'demo')
    await recordHistories(world, 'ended')

    await until('all runs to be sealed', () =>
      JSON.parse(String(quorate('audit', 'verify', '--json'))).notes.every(
        ({ workflow }: { workflow?: string }) => !workflow,
      ),
    )
    quorate(
      'audit',
      'report',
      parked[0].id,
      '--format',
      'bundle',
      '--out',
      join(samples, 'recovery.quorate-audit'),
    )
    await world.worker.stop()
    const host = (name: string) => world.lab.host(name).layout.workDir
    const stored = {
      state: world.environment['QUORATE_STATE'],
      backups: join(world.directory, 'backups'),
      'backup.key': join(world.directory, 'backup.key'),
      'work-of-h6': host('h6'),
    }
    const staging = join(world.directory, 'stored')
    for (const [name, path = ''] of Object.entries(stored))
      cpSync(path, join(staging, name), { recursive: true, verbatimSymlinks: true })
    rmSync(join(samples, 'stored.tar.gz'), { force: true })
    execFileSync('tar', [
      '-czf',
      join(samples, 'stored.tar.gz'),
      '--owner=0',
      '--group=0',
      '-C',
      staging,
      '.',
    ])
    expect(readdirSync(staging)).toHaveLength(4)
  } finally {
    await world.close()
  }
})

test('record its chat store while a run waits', async () => {
  const [world, stage] = await Promise.all([
    startChatWorld({ worker: { checkout: lastRelease } }),
    startSlackStage(),
  ])
  const bot = botOf(world, stage, lastRelease)
  try {
    await bot.start()
    const env = { ...process.env, ...world.environment }
    const offer = execFileSync(
      process.execPath,
      [join(lastRelease, 'cli/bootstrap.mjs'), 'chatops', 'enrol', 'ada'],
      { env },
    )
    const [ada, eve] = [await stage.person('ada'), await stage.person('eve')]
    await ada.say(/enrol \S+/.exec(String(offer))?.[0] ?? '')
    await heardFrom(stage, /is now enrolled as ada/)
    await eve.say('runs')
    await heardFrom(stage, /is not enrolled/)
    await ada.say('run ask-only on demo')
    await ada.choose((await heardFrom(stage, /📋/, { offers: 'yes' })).id, 'yes')
    await heardFrom(stage, /go on\?/, { offers: 'approve' })
    await bot.stop()
    cpSync(join(world.environment['QUORATE_STATE'] ?? '', 'chatops.db'), join(samples, 'chat.db'))
    expect(readdirSync(samples)).toContain('chat.db')
  } finally {
    await bot.stop()
    await stage.stop()
    await world.close()
  }
})

/** Writes the history of the newest workflow of each type that is open, or that has ended. */
async function recordHistories({ connection: { client } }: World, state: 'open' | 'ended'): Promise<void> {
  const seen = new Set<string>()
  const query = `ExecutionStatus ${state === 'open' ? '=' : '!='} "Running"`
  for await (const { type, workflowId, runId } of client.workflow.list({ query })) {
    if (seen.has(type)) continue
    seen.add(type)
    const history = historyAsJson(await client.workflow.getHandle(workflowId, runId).fetchHistory())
    const file = join(__dirname, '../replay/histories', `${commit}-${state}-${type}.json.gz`)
    writeFileSync(file, gzipSync(JSON.stringify({ workflowId, history })))
  }
}
