import { messagePattern } from '../client/etcd-messages.ts'

/**
 * How to bring a member back. `start`: starting it again may help. `room`: free up disk space. `repair`: fix the host
 * or the configuration; the data is not at fault. `replace`: etcd will never start from this data again.
 */
export type Remedy = 'start' | 'room' | 'repair' | 'replace' | 'unknown'

interface Cause {
  /** Matches the log line that etcd exited with. */
  readonly says?: RegExp
  readonly remedy: Remedy
  /** A full sentence. */
  readonly text: string
}

const either = (one: RegExp, other: RegExp): RegExp => new RegExp(`${one.source}|${other.source}`)

/**
 * Known reasons for etcd to exit. The first match wins, so system errors are listed before the operations they break:
 * "failed to open WAL" with "no space left on device" means a full disk, not a corrupted WAL.
 * Source: etcd 3.5 to 3.7, etcdmain/etcd.go, etcdserver/bootstrap.go, server.go and corrupt.go, storage/wal/wal.go;
 * go.etcd.io/raft, log.go and raft.go; the output of etcd 3.4 and of systemd.
 */
export const exitCauses = {
  noSpace: {
    says: /no space left on device|disk quota exceeded/i,
    remedy: 'room',
    text: 'etcd exited because its disk was full.',
  },
  readOnly: {
    says: /read-only file system/i,
    remedy: 'repair',
    text: 'etcd exited because its file system is read-only.',
  },
  diskError: {
    says: /input\/output error/i,
    remedy: 'repair',
    text: 'etcd exited because of a disk I/O error.',
  },
  outOfMemory: {
    says: /out of memory|cannot allocate memory|oom-kill|OOM killer|OOMKilled=true/,
    remedy: 'start',
    text: 'etcd exited because it ran out of memory.',
  },
  noDirectory: {
    says: /Failed at step CHDIR|status=200\/CHDIR/,
    remedy: 'repair',
    text: 'etcd did not start because the WorkingDirectory of its unit is missing or not accessible to its user.',
  },
  noProgram: {
    says: /Failed to (?:locate|execute) |Failed at step EXEC|status=203\/EXEC|exec format error|etcd: (?:command )?not found/i,
    remedy: 'repair',
    text: 'The etcd binary could not be run. It is missing, or the service user does not have permission to execute it.',
  },
  logNotCreated: {
    says: /failed to create WAL.*(?:permission denied|resource busy)/,
    remedy: 'repair',
    text: "etcd exited because it could not create its write-ahead log. It renames a new directory to wal-dir, so wal-dir must not be a mount point, and its parent must be owned by etcd's user.",
  },
  permissionDenied: {
    says: /permission denied|operation not permitted|error listing data dir/i,
    remedy: 'repair',
    text: 'etcd exited because the user it runs as does not have permission to access one of its files.',
  },
  addressInUse: {
    says: /address already in use/,
    remedy: 'repair',
    text: 'etcd exited because another process is listening on one of its ports.',
  },
  addressMissing: {
    says: /cannot assign requested address/,
    remedy: 'repair',
    text: 'etcd exited because one of its listen addresses was not assigned to the host. This can happen if it starts before the network is up.',
  },
  removed: {
    says: messagePattern('permanentlyRemoved'),
    remedy: 'replace',
    text: 'etcd exited because its data belongs to a member that was removed from the cluster.',
  },
  staleData: {
    says: messagePattern('staleData'),
    remedy: 'replace',
    text: 'etcd exited because its data is missing entries that the member had acknowledged.',
  },
  alreadyBootstrapped: {
    says: /has already been bootstrapped/,
    remedy: 'replace',
    text: 'etcd exited because it found no data, although the member has run before.',
  },
  unmatchedMembership: {
    says: either(messagePattern('unmatchedMembership'), /error validating peerURLs/),
    remedy: 'replace',
    text: 'etcd exited because it found no data and its initial-cluster setting does not match the cluster membership.',
  },
  noPeers: {
    says: /cannot fetch cluster info from peer urls/,
    remedy: 'unknown',
    text: 'etcd exited because it found no data and no other member responded.',
  },
  v2Content: {
    says: /illegal v2store content|custom content in v2store/,
    remedy: 'repair',
    text: 'etcd exited because its data contains v2 API keys.',
  },
  wrongVersion: {
    says: /invalid downgrade|cannot be downgraded|version \S+ is not supported|incompatible with current running cluster/,
    remedy: 'repair',
    text: 'etcd exited because its version is incompatible with its data or the cluster.',
  },
  missingSnapshot: {
    says: /failed to find database snapshot file|recover v3 backend from snapshot|does not match with snapshot|of the backend is missing/,
    remedy: 'replace',
    text: 'etcd exited because its database is missing or older than its last snapshot.',
  },
  damagedLog: {
    says: /\b(?:wal|walpb|snap): |(?:read|repair|open) wal|state\.commit \d+ is out of range|cannot use none as id|^unexpected EOF|: unexpected EOF|unexpected block type|proto: /i,
    remedy: 'replace',
    text: 'etcd exited because its write-ahead log or a snapshot file is corrupted.',
  },
  damagedDatabase: {
    says: either(
      /invalid database|checksum error|file size too small|freepages: |invalid (?:freelist )?page|page \d+ already freed|assertion failed: Page|found data inconsistency with peers/,
      messagePattern('mixedData', 'noVoterLeft'),
    ),
    remedy: 'replace',
    text: 'etcd exited because its database is corrupted.',
  },
  badCertificate: {
    says: /\b(?:tls|x509): |\.(?:crt|key|pem)\b|(?:Key|Cert)File|TLS key\/cert/,
    remedy: 'repair',
    text: 'etcd exited because it could not use a certificate or key.',
  },
  badSetting: {
    says: /flag provided but not defined|invalid (?:boolean )?value .* for |verify(?:ing)? flags|conflicting environment variable|--initial-cluster|in the initial cluster configuration|Failed to load environment files/,
    remedy: 'repair',
    text: 'etcd exited because its configuration is invalid.',
  },
  killed: { says: /code=killed|ExitCode=137/, remedy: 'start', text: 'etcd was killed by a signal.' },
  panic: { says: /^(?:panic|fatal error): /, remedy: 'unknown', text: 'etcd crashed.' },
  fatal: { remedy: 'unknown', text: 'etcd exited with an error.' },
  notNotified: {
    remedy: 'repair',
    text: 'systemd stopped etcd after TimeoutStartSec even though it was serving, because its readiness notification never arrived. With Type=notify, a wrapper must start etcd with exec, or the unit needs NotifyAccess=all.',
  },
  startTimeout: {
    remedy: 'start',
    text: 'systemd stopped etcd because it was not ready within TimeoutStartSec. This is expected if the cluster has no quorum. Otherwise, increase the timeout.',
  },
  stopped: { remedy: 'start', text: 'etcd was stopped intentionally.' },
  // Both sides log a mismatch, so the log does not show whose data is wrong.
  otherCluster: { remedy: 'unknown', text: 'etcd and a peer belong to different clusters.' },
  dataLocked: {
    remedy: 'repair',
    text: 'etcd is waiting for the lock on its database, which another process may be holding.',
  },
  noEnd: { remedy: 'start', text: "etcd's log shows no failure since its latest start." },
  unknown: { remedy: 'unknown', text: 'Could not determine why etcd exited.' },
} as const satisfies Readonly<Record<string, Cause>>

export type ExitCause = keyof typeof exitCauses

export const exitCauseNames = Object.keys(exitCauses).filter((name): name is ExitCause => name in exitCauses)

/** Returns the cause indicated by etcd's final log message. */
export function causeIn(words: string): ExitCause {
  const named = (name: ExitCause): Cause => exitCauses[name]
  return exitCauseNames.find((name) => named(name).says?.test(words)) ?? 'fatal'
}
