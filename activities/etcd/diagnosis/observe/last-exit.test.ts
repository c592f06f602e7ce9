import { expect, test } from '@jest/globals'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { examineLastExit } from './last-exit.ts'
import { unknownHost } from './observation.ts'

// The host is a mock, because the lab's hosts cannot enforce a memory limit on every machine.
test.each([
  ['MemoryMax=67108864\nMemoryLimit=infinity\n', /MemoryMax set to 64(\.0)? MiB/],
  ['MemoryMax=infinity\nMemoryLimit=infinity\n', /^Killed\.$/],
])('an out-of-memory exit with %j', async (stdout, text) => {
  const layout = { service: { manager: 'systemd', unit: 'etcd.service' } }
  const target = { layout, remote: { exec: async () => ({ code: 0, stdout }) } } as unknown as EtcdHost
  const lastStart = { ...unknownHost.lastStart, cause: 'outOfMemory', text: 'Killed.' } as const
  const seen = await examineLastExit(target, { ...unknownHost, service: 'stopped', lastStart })
  expect(seen.lastStart.text).toMatch(text)
})
