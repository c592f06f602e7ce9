import { join, resolve } from 'node:path'
import { allocatePorts } from '../../lab/ports.ts'
import { type ServerProcess, serverProcess, type World } from './world.ts'

export const alertsToken = 'a-token-for-the-tests'

type Labels = Readonly<Record<string, string>>

/** An alert as Alertmanager sends it. */
export const firing = (labels: Labels, summary = '', startsAt = new Date().toISOString()) => ({
  status: 'firing',
  labels,
  annotations: { summary },
  startsAt,
  endsAt: '0001-01-01T00:00:00Z',
})

export const resolved = (alert: ReturnType<typeof firing>) => ({
  ...alert,
  status: 'resolved',
  endsAt: new Date().toISOString(),
})

export interface TestReceiver extends ServerProcess {
  readonly url: string
  readonly logFile: string
  /** Sends a webhook and returns the response. Throws unless it is accepted. */
  send(...alerts: readonly object[]): Promise<unknown>
}

/** Starts `quorate alerts`. */
export async function startReceiver(
  world: Pick<World, 'environment' | 'directory'>,
  checkout = resolve(__dirname, '../..'),
): Promise<TestReceiver> {
  const { ports, release } = await allocatePorts(1)
  const [address, logFile] = [`127.0.0.1:${ports[0]}`, join(world.directory, 'alerts.log')]
  const receiver = serverProcess({
    what: 'receiver',
    command: [join(checkout, 'cli/bootstrap.mjs'), 'alerts', '--listen', address],
    environment: { ...world.environment, QUORATE_ALERTS_TOKEN: alertsToken },
    logFile,
    ready: /Send alerts to/,
  })
  await receiver.start()
  const url = `http://${address}/alerts`
  return {
    ...receiver,
    url,
    logFile,
    stop: () => receiver.stop().finally(release),
    async send(...alerts) {
      const headers = { authorization: `Bearer ${alertsToken}` }
      const answer = await fetch(url, {
        method: 'POST',
        headers,
        body: JSON.stringify({ version: '4', alerts }),
      })
      if (!answer.ok) throw new Error(`The receiver answered ${answer.status}: ${await answer.text()}`)
      return answer.json()
    },
  }
}
