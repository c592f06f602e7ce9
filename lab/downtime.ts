import { Agent, get } from 'node:http'
import { createGapMeter } from './writer.ts'

export interface DowntimeFigures {
  /** The longest period without a healthy response from any endpoint. */
  readonly downMs: number
  /** When that period started, in Unix milliseconds. */
  readonly sinceMs: number
  /** The endpoint that responded most recently. */
  readonly answering: string | undefined
}

/**
 * Measures the downtime of one member across its old and new endpoints (`HOST:PORT`). Every `everyMs`, polls etcd's
 * health check, which includes a linearizable read. Because of the polling, a member that was never down can show a
 * downtime of up to twice that interval.
 */
export function measureDowntime(endpoints: readonly string[], everyMs = 20) {
  const gaps = createGapMeter(Date.now())
  // Opening a connection per request would take CPU time away from the system being measured.
  const agent = new Agent({ keepAlive: true })
  const pending = new Set<string>()
  let answering: string | undefined
  const ask = async (endpoint: string): Promise<void> => {
    if (pending.has(endpoint)) return
    pending.add(endpoint)
    const healthy = await isHealthy(endpoint, agent)
    pending.delete(endpoint)
    if (!healthy || stopped !== undefined) return
    answering = endpoint
    gaps.seen(Date.now())
  }
  const timer = setInterval(() => endpoints.forEach((endpoint) => void ask(endpoint)), everyMs)
  let stopped: DowntimeFigures | undefined
  const figures = (): DowntimeFigures => {
    const { longestGapMs, longestGapAtMs } = gaps.figures(Date.now())
    return { downMs: longestGapMs, sinceMs: longestGapAtMs, answering }
  }
  return {
    figures: () => stopped ?? figures(),
    stop() {
      clearInterval(timer)
      agent.destroy()
      return (stopped ??= figures())
    },
  }
}

function isHealthy(endpoint: string, agent: Agent): Promise<boolean> {
  return new Promise((resolve) => {
    const request = get(`http://${endpoint}/health`, { timeout: 1000, agent }, (response) => {
      response.resume()
      response.once('error', () => resolve(false))
      response.once('end', () => resolve(response.statusCode === 200))
    })
    request.once('timeout', () => request.destroy())
    request.once('error', () => resolve(false))
  })
}
