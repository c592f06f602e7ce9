import { messagePattern } from '../client/etcd-messages.ts'

/**
 * What brings a member back. `start`: another start can help. `room`: free space. `repair`: the host or the settings are
 * wrong, and the data is not implicated. `replace`: etcd never starts from this data again.
 */
export type Remedy = 'start' | 'room' | 'repair' | 'replace' | 'unknown'

interface Cause {
  /** Matches the line with which etcd ended. */
  readonly says?: RegExp
  readonly remedy: Remedy
  /** A sentence. */
  readonly text: string
}

const either = (one: RegExp, other: RegExp): RegExp => new RegExp(`${one.source}|${other.source}`)

/**
 * Why etcd ends. The first match counts, so errors of the system come before the operations that they fail: "failed to
 * open WAL" with "no space left on device" is a full disk and no damaged log.
 * Source: etcd 3.5 to 3.7, etcdmain/etcd.go, etcdserver/bootstrap.go, server.go and corrupt.go, storage/wal/wal.go;
 * go.etcd.io/raft, log.go and raft.go; the output of etcd 3.4 and of systemd.
 */
export const exitCauses = {
  noSpace: {
    says: /no space left on device|disk quota exceeded/i,
    remedy: 'room',
    text: 'etcd ended because its disk was full.',
  },
  readOnly: {
    says: /read-only file system/i,
    remedy: 'repair',
    text: 'etcd ended because its file system is read-only.',
  },
  diskError: {
    says: /input\/output error/i,
    remedy: 'repair',
    text: 'etcd ended because its disk reported an error.',
  },
  outOfMemory: {
    says: /out of memory|cannot allocate memory|oom-kill|OOM killer|OOMKilled=true/,
    remedy: 'start',
    text: 'etcd ended because it ran out of memory.',
  },
  noDirectory: {
    says: /Failed at step CHDIR|status=200\/CHDIR/,
    remedy: 'repair',
    text: 'etcd was not started, because the WorkingDirectory of its unit is missing or closed to its user.',
  },
  noProgram: {
    says: /Failed to (?:locate|execute) |Failed at step EXEC|status=203\/EXEC|exec format error|etcd: (?:command )?not found/i,
    remedy: 'repair',
    text: 'The program etcd could not be run: it is missing, or the user of the service may not execute it.',
  },
  logNotCreated: {
    says: /failed to create WAL.*(?:permission denied|resource busy)/,
    remedy: 'repair',
    text: "etcd ended because it could not create its log. It renames a new directory to wal-dir, so that must not be a mount point, and its parent must belong to etcd's user.",
  },
  permissionDenied: {
    says: /permission denied|operation not permitted|error listing data dir/i,
    remedy: 'repair',
    text: 'etcd ended because the user that it runs as may not use one of its files.',
  },
  addressInUse: {
    says: /address already in use/,
    remedy: 'repair',
    text: 'etcd ended because another process listens on one of its ports.',
  },
  addressMissing: {
    says: /cannot assign requested address/,
    remedy: 'repair',
    text: 'etcd ended because its host did not have an address that it listens on, as when it starts before the network.',
  },
  removed: {
    says: messagePattern('permanentlyRemoved'),
    remedy: 'replace',
    text: 'etcd ended because its data belongs to a member that was removed from the cluster.',
  },
  staleData: {
    says: messagePattern('staleData'),
    remedy: 'replace',
    text: 'etcd ended because its data lacks entries that the member had acknowledged.',
  },
  alreadyBootstrapped: {
    says: /has already been bootstrapped/,
    remedy: 'replace',
    text: 'etcd ended because it found no data, although the member has run before.',
  },
  unmatchedMembership: {
    says: either(messagePattern('unmatchedMembership'), /error validating peerURLs/),
    remedy: 'replace',
    text: 'etcd ended because it found no data, and its initial cluster differs from the membership.',
  },
  noPeers: {
    says: /cannot fetch cluster info from peer urls/,
    remedy: 'unknown',
    text: 'etcd ended because it found no data, and no other member answered it.',
  },
  v2Content: {
    says: /illegal v2store content|custom content in v2store/,
    remedy: 'repair',
    text: 'etcd ended because its data has keys of the v2 API.',
  },
  wrongVersion: {
    says: /invalid downgrade|cannot be downgraded|version \S+ is not supported|incompatible with current running cluster/,
    remedy: 'repair',
    text: 'etcd ended because its version does not fit its data or the cluster.',
  },
  missingSnapshot: {
    says: /failed to find database snapshot file|recover v3 backend from snapshot|does not match with snapshot|of the backend is missing/,
    remedy: 'replace',
    text: 'etcd ended because its database is missing, or older than its last snapshot.',
  },
  damagedLog: {
    says: /\b(?:wal|walpb|snap): |(?:read|repair|open) wal|state\.commit \d+ is out of range|cannot use none as id|^unexpected EOF|: unexpected EOF|unexpected block type|proto: /i,
    remedy: 'replace',
    text: 'etcd ended because its write-ahead log or a snapshot file is damaged.',
  },
  damagedDatabase: {
    says: either(
      /invalid database|checksum error|file size too small|freepages: |invalid (?:freelist )?page|page \d+ already freed|assertion failed: Page|found data inconsistency with peers/,
      messagePattern('mixedData', 'noVoterLeft'),
    ),
    remedy: 'replace',
    text: 'etcd ended because its database is damaged.',
  },
  badCertificate: {
    says: /\b(?:tls|x509): |\.(?:crt|key|pem)\b|(?:Key|Cert)File|TLS key\/cert/,
    remedy: 'repair',
    text: 'etcd ended because it cannot use a certificate or a key.',
  },
  badSetting: {
    says: /flag provided but not defined|invalid (?:boolean )?value .* for |verify(?:ing)? flags|conflicting environment variable|--initial-cluster|in the initial cluster configuration|Failed to load environment files/,
    remedy: 'repair',
    text: 'etcd ended because it refuses its settings.',
  },
  killed: { says: /code=killed|ExitCode=137/, remedy: 'start', text: 'etcd was killed by a signal.' },
  panic: { says: /^(?:panic|fatal error): /, remedy: 'unknown', text: 'etcd crashed.' },
  fatal: { remedy: 'unknown', text: 'etcd ended with an error.' },
  notNotified: {
    remedy: 'repair',
    text: 'systemd ended etcd after TimeoutStartSec, although it served: its notification did not arrive. With Type=notify, a wrapper must start etcd with exec, or the unit needs NotifyAccess=all.',
  },
  startTimeout: {
    remedy: 'start',
    text: 'systemd ended etcd, because it was not ready within TimeoutStartSec. That is usual without a quorum. Otherwise raise that limit.',
  },
  stopped: { remedy: 'start', text: 'etcd was stopped on purpose.' },
  // Both sides log a mismatch, so the log does not tell whose data is wrong.
  otherCluster: { remedy: 'unknown', text: 'etcd and a peer belong to different clusters.' },
  dataLocked: { remedy: 'repair', text: 'etcd waits for its database, which another process may hold.' },
  noEnd: { remedy: 'start', text: "etcd's log shows no failure since its latest start." },
  unknown: { remedy: 'unknown', text: 'Why etcd ended is unknown.' },
} as const satisfies Readonly<Record<string, Cause>>

export type ExitCause = keyof typeof exitCauses

export const exitCauseNames = Object.keys(exitCauses).filter((name): name is ExitCause => name in exitCauses)

/** Returns the cause that the last words of etcd name. */
export function causeIn(words: string): ExitCause {
  const named = (name: ExitCause): Cause => exitCauses[name]
  return exitCauseNames.find((name) => named(name).says?.test(words)) ?? 'fatal'
}
