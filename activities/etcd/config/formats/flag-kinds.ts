/**
 * The value types of etcd's flags.
 * Source: etcd 3.4 to 3.7, `embed.Config` with its `AddFlags`, and `newConfig` in etcdmain.
 */

const booleans: ReadonlySet<string> = new Set([
  'auto-tls',
  'client-cert-auth',
  'peer-auto-tls',
  'peer-client-cert-auth',
  'pre-vote',
  'debug',
  'discovery-insecure-skip-tls-verify',
  'discovery-insecure-transport',
  'enable-distributed-tracing',
  'enable-grpc-gateway',
  'enable-log-rotation',
  'enable-pprof',
  'enable-v2',
  'force-new-cluster',
  'initial-election-tick-advance',
  'memory-mlock',
  'peer-skip-client-san-verification',
  'version',
  'next-cluster-version-compatible',
  'socket-reuse-address',
  'socket-reuse-port',
  'unsafe-no-fsync',
  'strict-reconfig-check',
  'experimental-compact-hash-check-enabled',
  'experimental-memory-mlock',
  'experimental-enable-distributed-tracing',
  'experimental-enable-lease-checkpoint',
  'experimental-enable-lease-checkpoint-persist',
  'experimental-initial-corrupt-check',
  'experimental-peer-skip-client-san-verification',
  'experimental-stop-grpc-service-on-defrag',
  'experimental-txn-mode-write-with-shared-buffer',
])

/** Returns true for a boolean flag. The word after such a flag is never its value. */
export function isBoolean(flag: string): boolean {
  return booleans.has(flag)
}

const durations: ReadonlySet<string> = new Set([
  'backend-batch-interval',
  'compact-hash-check-time',
  'compaction-sleep-interval',
  'corrupt-check-time',
  'discovery-dial-timeout',
  'discovery-keepalive-time',
  'discovery-keepalive-timeout',
  'discovery-request-timeout',
  'downgrade-check-time',
  'grpc-keepalive-interval',
  'grpc-keepalive-min-time',
  'grpc-keepalive-timeout',
  'raft-read-timeout',
  'raft-write-timeout',
  'warning-apply-duration',
  'warning-unary-request-duration',
  'watch-progress-notify-interval',
])

/** Returns true for a duration flag. Durations look like `5m` on the command line but are nanoseconds in YAML. */
export function isDuration(flag: string): boolean {
  return durations.has(flag.replace(/^experimental-/, ''))
}

const numbers: ReadonlySet<string> = new Set([
  'auth-token-ttl',
  'backend-batch-limit',
  'bcrypt-cost',
  'bootstrap-defrag-threshold-megabytes',
  'compaction-batch-limit',
  'distributed-tracing-sampling-rate',
  'election-timeout',
  'heartbeat-interval',
  'max-concurrent-streams',
  'max-learners',
  'max-request-bytes',
  'max-snapshots',
  'max-txn-ops',
  'max-wals',
  'quota-backend-bytes',
  'self-signed-cert-validity',
  'snapshot-count',
  'snapshot-catchup-entries',
])

export function isNumber(flag: string): boolean {
  return numbers.has(flag.replace(/^experimental-/, ''))
}
