import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { Counter, Gauge, Registry } from 'prom-client'

export type Metrics = ReturnType<typeof createMetrics>

/** Creates the Prometheus metrics for a gateway. */
export function createMetrics(platform: string) {
  const registry = new Registry()
  registry.setDefaultLabels({ platform })
  const counter = <Label extends string>(name: string, help: string, labelNames: readonly Label[] = []) =>
    new Counter({ name: `quorate_chatops_${name}`, help, labelNames, registers: [registry] })
  const event = counter('heard_total', 'Events received from users, by kind.', ['kind'])
  const refused = counter('refused_total', 'Commands and clicks that were refused.')
  const said = counter('said_total', 'Messages that were posted or edited.', ['how'])
  const away = counter('away_total', 'Chat platform requests that got no response or were rate-limited.')
  const decided = counter('decisions_total', 'Decisions that were sent to runs.', ['decision', 'outcome'])
  const following = new Gauge({
    name: 'quorate_chatops_following',
    help: 'Runs currently being followed in rooms.',
    registers: [registry],
  })
  return {
    event: (kind: string) => event.inc({ kind }),
    refused: () => refused.inc(),
    said: (how: 'post' | 'edit') => said.inc({ how }),
    away: () => away.inc(),
    decided: (decision: string, outcome: 'accepted' | 'refused') => decided.inc({ decision, outcome }),
    following: (runs: number) => following.set(runs),
    text: () => registry.metrics(),
  }
}

/** Serves the metrics at `/metrics`. Rejects when the port is in use. */
export async function serveMetrics(metrics: Metrics, host: string, port: number): Promise<Server> {
  const server = createServer((request, response) => {
    if (request.url !== '/metrics') {
      response.writeHead(404).end()
      return
    }
    metrics.text().then(
      (text) => response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4' }).end(text),
      () => response.writeHead(500).end(),
    )
  })
  await once(server.listen(port, host), 'listening')
  return server
}
