// A thread in which one client of each member writes every 10 ms. Answers each message with the longest writes since
// the last one.
import { setTimeout as sleep } from 'node:timers/promises'
import { parentPort, workerData } from 'node:worker_threads'
import { z } from 'zod'
import { createEtcdClient } from '../lab/etcd-client.ts'

const clients = z
  .array(z.string())
  .parse(workerData)
  .map((endpoint) => createEtcdClient(endpoint))
const longest = clients.map(() => 0)
await Promise.all(clients.map((client) => client.put('probe', '', 10_000)))
parentPort?.on('message', () => {
  parentPort?.postMessage(
    longest.map(Math.round).toSorted((a, b) => a - b),
    [],
  )
  longest.fill(0)
})
await Promise.all(
  clients.map(async (client, at) => {
    for (; ; await sleep(10)) {
      const fromMs = performance.now()
      await client.put('probe', '', 10_000)
      longest[at] = Math.max(longest[at] ?? 0, performance.now() - fromMs)
    }
  }),
)
