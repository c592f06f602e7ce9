import { dirname } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { listRuns } from '../../../client/run.ts'
import { waitingOf } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { firing, resolved, startReceiver, type TestReceiver } from '../../support/alerts.ts'
import { until } from '../../support/until.ts'
import { runWithId } from '../../support/world.ts'

describeOnHosts('an alert', () => {
  let world: HostsWorld
  let receiver: TestReceiver
  beforeAll(async () => {
    world = await startHostsWorld({ workerEnvironment: { QUORATE_HEARTBEAT_TIMEOUT: '10s' } })
    receiver = await startReceiver(world)
  })
  afterAll(async () => {
    await receiver?.stop()
    await world?.close()
  })

  const openRuns = (runbook: string) =>
    listRuns(world.connection, { open: true }).then((runs) => runs.filter((run) => run.runbook === runbook))

  test('an incident outlasts its alert and a cure that fails, and ends when the member is back', async () => {
    const dropIn = '/etc/systemd/system/etcd.service.d/fail.conf'
    const breakStart = `mkdir -p ${dirname(dropIn)}; printf '[Service]\\nExecStartPre=/bin/false\\n' >${dropIn}`
    await shell(world.lab, 'h2', `systemctl stop etcd; ${breakStart}; systemctl daemon-reload`)
    const alert = firing({ alertname: 'etcdMembersDown', cluster: 'demo' })
    await receiver.send(alert)
    await until('the incident', async () => (await openRuns('quorateIncident')).length > 0)
    const incident = runWithId(world.connection, (await openRuns('quorateIncident'))[0]?.id ?? '')
    await waitingOf(incident, 120_000)
    await incident.handle.executeUpdate('approve', { args: [{ by: 'ada' }] })
    const asksAgain = async () => ((await incident.status()).view.waiting?.ask ?? 0) > 1
    await until('the next question', asksAgain, 180_000)
    const { steps, waiting } = (await incident.status()).view
    expect([steps.find(({ step }) => step === 'run[1]')?.status, waiting?.approval?.manual]).toEqual([
      'failed',
      true,
    ])
    await receiver.send(resolved(alert))
    await shell(
      world.lab,
      'h2',
      `rm ${dropIn}; systemctl daemon-reload; systemctl reset-failed etcd; systemctl restart etcd`,
    )
    expect((await incident.handle.result()).outputs).toMatchObject({ outcome: 'resolved', healthy: true })
  })

  test('with two hosts off, one approval starts the recovery and answers its question, although more alerts come', async () => {
    await Promise.all([world.lab.kill('h2'), world.lab.kill('h3')])
    const sentMs = Date.now()
    await receiver.send(firing({ alertname: 'etcdInsufficientMembers', cluster: 'demo' }))
    await until('the incident', async () => (await openRuns('quorateIncident')).length > 0)
    const incident = runWithId(world.connection, (await openRuns('quorateIncident'))[0]?.id ?? '')
    const isAhead = async () =>
      (await incident.status()).view.steps.some(({ note }) => /Planning \S+\.$/.test(note ?? ''))
    await until('the diagnosis, ahead of the plan', isAhead)
    const { approval } = await waitingOf(incident, 240_000)
    process.stderr.write(`Asked ${Date.now() - sentMs} ms after the webhook.\n`)
    expect(approval?.message).toMatch(/from the data of etcd-1 on h1.*you confirm are off: h2, h3/s)
    await receiver.send(firing({ alertname: 'etcdNoLeader', cluster: 'demo' }))
    const statusOf = async (step: string) =>
      (await incident.status()).view.steps.find((one) => one.step === step)?.status
    await until('another look', async () => (await statusOf('diagnosis[2]')) === 'running')
    await incident.handle.executeUpdate('approve', { args: [{ by: 'ada' }] })
    expect([await statusOf('run[1]'), await statusOf('diagnosis[2]')]).toEqual(['running', 'running'])
    await until('the run', async () => (await openRuns('etcd-recover')).length > 0)
    const run = runWithId(world.connection, (await openRuns('etcd-recover'))[0]?.id ?? '')
    expect((await run.result()).outputs).toMatchObject({ way: 'survivor' })
  })
})
