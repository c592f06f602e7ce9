import type { AddressInfo } from 'node:net'
import { expect, test } from '@jest/globals'
import { createMetrics, serveMetrics } from './metrics.ts'

test('the metrics are served in the format of Prometheus, at one path', async () => {
  const metrics = createMetrics('matrix')
  metrics.event('text')
  metrics.event('text')
  metrics.decided('approve', 'refused')
  metrics.following(3)
  const server = await serveMetrics(metrics, '127.0.0.1', 0)
  try {
    const { port } = server.address() as AddressInfo
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
    expect(text).toContain('quorate_chatops_heard_total{kind="text",platform="matrix"} 2')
    expect(text).toContain(
      'quorate_chatops_decisions_total{decision="approve",outcome="refused",platform="matrix"} 1',
    )
    expect(text).toContain('quorate_chatops_following{platform="matrix"} 3')
    expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(404)
    await expect(serveMetrics(metrics, '127.0.0.1', port)).rejects.toThrow('EADDRINUSE')
  } finally {
    server.closeAllConnections()
    server.close()
  }
})
