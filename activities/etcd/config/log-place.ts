import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { logOf } from '../../host/files/names.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { type Mounts, readMounts, pathSeen } from './mounts.ts'

/** Compares the directory of the write-ahead log with the inventory. Returns the difference as a sentence, or "". */
export async function whyLogElsewhere(
  host: RemoteHost,
  layout: EtcdLayout,
  settings: ReadonlyMap<string, string> | undefined,
): Promise<string> {
  if (settings === undefined) return ''
  return judgeLog({ host: host.name, layout, settings, mounts: await readMounts(host, layout) })
}

interface LogSeen {
  readonly host: string
  readonly layout: EtcdLayout
  readonly settings: ReadonlyMap<string, string>
  readonly mounts: Mounts | undefined
}

/** Pure. */
export function judgeLog({ host, layout, settings, mounts }: LogSeen): string {
  const inData = pathSeen(mounts, logOf({ dataDir: layout.dataDir }))
  const [actual, expected] = [settings.get('wal-dir') || inData, pathSeen(mounts, logOf(layout))]
  if (actual.replace(/\/+$/, '') === expected) return ''
  const correction =
    actual === inData ? 'Remove walDir from the inventory' : `Write walDir: ${actual} into the inventory`
  return `etcd on ${host} keeps its log in ${actual}, and the inventory says ${expected}. ${correction}, under etcd.`
}
