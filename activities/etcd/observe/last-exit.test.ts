import { expect, test } from '@jest/globals'
import type { EtcdHost } from '../host/etcd-host.ts'
import { judgeLog } from '../managers/exit-cause.ts'
import { examineLastExit } from './last-exit.ts'
import { type ObservedHost, unknownHost } from './observation.ts'

const begun = '{"level":"info","msg":"Running: "}\n'
const failed = `${begun}{"level":"fatal","msg":"discovery failed","error":"walpb: crc mismatch"}\n`

/** A mock host that only prints its log. On a real host, a start fails too quickly to observe it reliably. */
function hostWithLogs(logs: string[]) {
  const exec = ({ argv }: { argv: string[] }) =>
    Promise.resolve(
      argv[3] === 'log' ? { code: 0, stdout: logs.shift(), stderr: '' } : { code: 1, stdout: '', stderr: '' },
    )
  const layout = {
    dataDir: '/var/lib/etcd',
    service: { manager: 'systemd', unit: 'etcd' },
    config: { format: 'env', path: '/etc/etcd/etcd.env' },
  }
  return {
    remote: { name: 'h1', workDir: '/var/lib/quorate', exec },
    layout,
    context: {},
  } as unknown as EtcdHost
}

test.each([
  ['after the exit', failed, []],
  ['just before the first exit', begun, [failed]],
  ['early in the second start', failed + begun, [failed + failed]],
  ['during a slow second start', failed + begun, [failed + begun, failed + failed]],
])('finds the cause of a crash loop if the log was read %s', async (_, first, later: string[]) => {
  const before = { ...unknownHost, service: 'restarting', lastStart: judgeLog(first) } as ObservedHost
  expect(await examineLastExit(hostWithLogs(later), before)).toMatchObject({
    service: 'restarting',
    lastStart: { cause: 'damagedLog', remedy: 'replace' },
  })
  expect(later).toEqual([])
})

test('finds the cause if etcd exited after the log was read and is not restarted', async () => {
  const before = { ...unknownHost, service: 'stopped', lastStart: judgeLog(begun) } as ObservedHost
  expect(await examineLastExit(hostWithLogs([failed]), before)).toMatchObject({
    lastStart: { cause: 'damagedLog', remedy: 'replace' },
  })
})
