import type { TriedSetting } from '../files/refused-settings.ts'

/**
 * Returns the setting that replaces a flag in later versions. In 3.6, most `--experimental-NAME` flags became `--NAME`,
 * and some boolean flags became feature gates.
 * Source: etcd's upgrade guide to 3.6, and `etcd --help` of 3.5.35, 3.6.16 and 3.7.3.
 */
export function successorSettings(flag: string, value: string): TriedSetting | undefined {
  const gate = gates[flag]
  if (gate !== undefined) return { flag: 'feature-gates', value: `${gate}=${value}` }
  if (flag === 'log-output') return { flag: 'log-outputs', value }
  return flag.startsWith('experimental-') ? { flag: flag.slice('experimental-'.length), value } : undefined
}

const gates: Readonly<Record<string, string>> = {
  'experimental-compact-hash-check-enabled': 'CompactHashCheck',
  'experimental-enable-lease-checkpoint': 'LeaseCheckpoint',
  'experimental-enable-lease-checkpoint-persist': 'LeaseCheckpointPersist',
  'experimental-initial-corrupt-check': 'InitialCorruptCheck',
  'experimental-stop-grpc-service-on-defrag': 'StopGRPCServiceOnDefrag',
  'experimental-txn-mode-write-with-shared-buffer': 'TxnModeWriteWithSharedBuffer',
}
