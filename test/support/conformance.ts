import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect } from '@jest/globals'
import type { Finding } from '../../activities/engine/action/finding.ts'
import { describeRun, listRuns } from '../../client/run.ts'
import { incidentWorkflow } from '../../dsl/program/incident.ts'
import { allocatePorts } from '../../lab/ports.ts'
import { firing, startReceiver } from './alerts.ts'
import { launchBrowser, shot } from './browser.ts'
import { quorateProcess } from './cli-process.ts'
import { eventually } from './until.ts'
import { serverProcess, startRun, type World } from './world.ts'

/** A healthy cluster of three members, and what its kind should say when one of them stops. */
interface Subject extends Readonly<Record<'cluster' | 'member' | 'code' | 'remedy' | 'restart', string>> {
  readonly world: Pick<World, 'environment' | 'directory' | 'connection'>
  stop(): Promise<unknown>
  /** Asks the member itself whether it serves the data. */
  hasData(): Promise<boolean>
}

/** The requirements for every kind: a diagnosis, the inventory check, plans, the console and alerts. */
export async function expectConformance(subject: Subject): Promise<void> {
  const { world, cluster, member, code, remedy, restart } = subject
  const exitOf = async (...words: readonly string[]) => (await quorateProcess(words, world.environment)).code
  const urgent = async () => {
    const { outputs } = await (await startRun(world.connection, 'cluster-diagnose', { cluster })).result()
    return (outputs['findings'] as Finding[]).filter(({ severity }) => severity === 'urgent')
  }
  const checks = async () => [
    await exitOf('inventory', 'check', cluster),
    await exitOf('plan', restart, '-c', cluster),
  ]
  expect([await urgent(), await checks()]).toEqual([[], [0, 0]])
  await subject.stop()
  expect((await urgent())[0]).toMatchObject({ code, member, remedy: { runbook: remedy, plan: 'accepted' } })
  expect(await checks()).not.toContain(0)
  await expectButton(subject)
  await expectProposal(subject)
  expect([await subject.hasData(), await urgent()]).toEqual([true, []])
}

async function expectButton({ world, cluster, remedy }: Subject): Promise<void> {
  const { ports, release } = await allocatePorts(1)
  const server = serverProcess({
    what: 'console',
    command: [resolve(__dirname, '../../cli/bootstrap.mjs'), 'serve', '--port', String(ports[0])],
    environment: world.environment,
    logFile: join(world.directory, 'console.log'),
    ready: /Console: /,
  })
  const [browser] = await Promise.all([launchBrowser(), server.start()])
  try {
    const page = await browser.newPage()
    page.setDefaultTimeout(120_000)
    const token = readFileSync(join(world.environment['QUORATE_STATE'] ?? '', 'console.token'), 'utf8')
    await page.goto(`http://127.0.0.1:${ports[0]}/?token=${token}`)
    await page.getByRole('link', { name: cluster, exact: true }).click()
    const button = page.locator(`[aria-label="Inspection"] > .actions form[action$="/${remedy}"] button`)
    await button.waitFor()
    await shot(page, `console-${cluster}.png`)
    await button.click()
    await page.getByRole('button', { name: /^Start/ }).waitFor()
  } finally {
    await Promise.all([browser.close(), server.stop().finally(release)])
  }
}

async function expectProposal({ world, cluster, remedy }: Subject): Promise<void> {
  const { connection, directory } = world
  const rules = join(directory, 'alerts.yaml')
  writeFileSync(rules, 'rules: [match: { alertname: MemberStopped }]\n')
  const receiver = await startReceiver({
    directory,
    environment: { ...world.environment, QUORATE_ALERTS: rules },
  })
  try {
    await receiver.send(firing({ alertname: 'MemberStopped', cluster }))
  } finally {
    await receiver.stop()
  }
  const incident = await eventually(async () => {
    const runs = await listRuns(connection, { open: true })
    const { id, status } = await describeRun(
      connection,
      runs.find((one) => one.runbook === incidentWorkflow)?.id ?? '-',
    )
    expect(status?.view.waiting?.approval?.starts).toMatchObject({ runbook: remedy })
    return connection.client.workflow.getHandle(id)
  })
  await incident.executeUpdate('approve', { args: [{ by: 'ada' }] })
  expect(await incident.result()).toMatchObject({ outputs: { outcome: 'cured', healthy: true } })
}
