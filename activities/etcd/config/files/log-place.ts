import { logOf } from '../../access/host/names.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { type Mounts, readMounts, pathSeen } from './mounts.ts'
import type { SettingValues } from '../formats/settings-text.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** Compares the WAL directory with the inventory. Returns a message if they differ, otherwise "". */
export async function whyLogElsewhere(
  host: RemoteHost,
  layout: EtcdLayout,
  settings: SettingValues | undefined,
): Promise<string> {
  if (settings === undefined) return ''
  return judgeLogLocation({ host: host.name, layout, settings, mounts: await readMounts(host, layout) })
}

interface LogSeen {
  readonly host: string
  readonly layout: EtcdLayout
  readonly settings: SettingValues
  readonly mounts: Mounts | undefined
}

export function judgeLogLocation({ host, layout, settings, mounts }: LogSeen): string {
  const inData = pathSeen(mounts, logOf({ dataDir: layout.dataDir }))
  const [actual, expected] = [settings.get('wal-dir') || inData, pathSeen(mounts, logOf(layout))]
  if (actual.replace(/\/+$/, '') === expected) return ''
  const correction = actual === inData ? 'Remove "walDir"' : `Set "walDir: ${actual}"`
  return `etcd on ${host} stores its WAL in ${actual}, but the inventory specifies ${expected}. ${correction} under "etcd" in the inventory.`
}
