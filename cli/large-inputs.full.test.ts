import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { allocatePorts, LOOPBACK } from '../lab/ports.ts'
import { quorate } from '../test/support/command.ts'
import { sampleLog } from '../test/support/samples/runs.ts'

const home = mkdtempSync(join(tmpdir(), 'quorate-large-'))
afterAll(() => rmSync(home, { recursive: true }))

const numbers = (length: number) => Array.from({ length }, (_, at) => at)

function saved(name: string, content: object): string {
  writeFileSync(join(home, name), JSON.stringify(content, null, 2))
  return join(home, name)
}

test('lint prints 100 problems, and counts the others', async () => {
  const steps = numbers(130).map(() => ({ wait: 'never' }))
  const file = saved('many.yaml', { runbook: 1, name: 'many', title: 'Many', steps })
  const { code, out } = await quorate(['lint', file], { QUORATE_HOME: home })
  expect([code, out.match(/many\.yaml:\d+/g)?.length]).toEqual([2, 100])
  expect(out).toMatch(/… and 30 more findings\. --json lists them all\.$/)
  expect((await quorate(['lint', file, '--json'], { QUORATE_HOME: home })).out.match(/"code"/g)).toHaveLength(
    130,
  )
})

test('inventory check shows its progress on many clusters', async () => {
  const lease = await allocatePorts(3)
  const [port, clientPort, peerPort] = lease.ports
  const etcd = { clientPort, peerPort, dataDir: '/data', service: { manager: 'systemd' } }
  const file = saved('inventory.yaml', {
    inventory: 1,
    defaults: {
      ssh: { user: 'nobody', port, identity: 'none', knownHosts: 'none' },
      etcd: { ...etcd, config: { format: 'yaml', path: '/etcd.yaml' } },
    },
    hosts: Object.fromEntries(
      numbers(51).map((at) => [`h${at}`, { address: LOOPBACK.replace(/1$/, `${at + 1}`) }]),
    ),
    clusters: Object.fromEntries(numbers(51).map((at) => [`c${at}`, { members: { one: `h${at}` } }])),
  })
  const { out } = await quorate(['inventory', 'check', '--inventory', file], { QUORATE_HOME: home })
  lease.release()
  expect(out).toMatch(/^Checking 51 clusters …\nChecked 50 of 51 clusters\.\n/)
})

test('audit export does not open the audit log again for each run', async () => {
  const log = sampleLog()
  for (const atMs of numbers(40)) await log.add({ runbook: 'etcd-backup', atMs })
  const openFiles = () => readdirSync('/dev/fd').length
  const before = openFiles()
  const { out } = await quorate(['audit', 'export', '--record', log.path], { QUORATE_HOME: home })
  const opened = openFiles() - before
  await log.close()
  expect(out.match(/^{"checkpoint"/gm)).toHaveLength(40)
  expect(opened).toBeLessThan(20)
})
