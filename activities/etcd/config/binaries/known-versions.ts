import { compareVersions } from '../../access/client/versions.ts'

/** A known bug in a range of etcd releases. `refuse` blocks upgrades and downgrades to those releases. */
export interface KnownFault {
  readonly from: string
  readonly to: string
  readonly verdict: 'refuse' | 'warn'
  readonly why: string
}

/**
 * `from` and `to` are the first and last affected releases.
 * Sources: the issues and advisories cited, and etcd's CHANGELOG-3.5, -3.6 and -3.7 for the release with the fix.
 */
const knownFaults: readonly KnownFault[] = [
  {
    from: '3.5.0',
    to: '3.5.2',
    verdict: 'refuse',
    why: 'a member that is killed under load can silently restart with inconsistent data (etcd-io/etcd#13766)',
  },
  {
    from: '3.5.3',
    to: '3.5.5',
    verdict: 'refuse',
    why: 'members can diverge when authentication is used or a defragmentation is interrupted (etcd-io/etcd#14139, #14571)',
  },
  {
    from: '3.5.0',
    to: '3.5.22',
    verdict: 'warn',
    why: 'defragmenting a member while it is catching up from a snapshot can corrupt its data (etcd-io/etcd#20653)',
  },
  {
    from: '3.5.1',
    to: '3.5.23',
    verdict: 'warn',
    why: 'a promoted learner can revert to a learner after an upgrade to 3.6 (etcd-io/etcd#19557, #20793)',
  },
  {
    from: '3.5.0',
    to: '3.5.25',
    verdict: 'warn',
    why: 'members that were removed long ago can reappear after an upgrade to 3.6 (etcd-io/etcd#20967)',
  },
  {
    from: '3.5.28',
    to: '3.5.31',
    verdict: 'warn',
    why: 'with authentication enabled, only administrators can query member status (CVE-2026-33413, relaxed by etcd-io/etcd#21815)',
  },
  {
    from: '3.6.0',
    to: '3.6.4',
    verdict: 'refuse',
    why: 'it mishandles leftover v2 store data, and defragmenting a member while it is catching up can corrupt its data (etcd-io/etcd#20370, #20650)',
  },
  {
    from: '3.6.9',
    to: '3.6.11',
    verdict: 'warn',
    why: 'with authentication enabled, only administrators can query member status (CVE-2026-33413, relaxed by etcd-io/etcd#21811)',
  },
]

/** Returns the known bugs that affect a version. */
export function faultsOf(version: string): readonly KnownFault[] {
  return knownFaults.filter(
    ({ from, to }) => compareVersions(version, from) >= 0 && compareVersions(version, to) <= 0,
  )
}

/** Returns a message for each known bug that affects a version and has the given verdict. */
export function faultTexts(version: string, verdict: KnownFault['verdict']): readonly string[] {
  const advice = verdict === 'refuse' ? ' Choose a later patch release.' : ''
  return faultsOf(version)
    .filter((fault) => fault.verdict === verdict)
    .map(({ why }) => `etcd ${version}: ${why}.${advice}`)
}

/** Returns a message for each member whose version is unknown. */
export function unreachableMemberProblems(
  members: readonly { readonly name: string; readonly version: string }[],
): readonly string[] {
  return members
    .filter(({ version }) => version === '')
    .map(({ name }) => `${name} is unreachable, so its version is unknown. Bring it back up first.`)
}

/** The prerequisites for an upgrade to the next minor version. */
export interface Hop {
  /** The current minor version. */
  readonly from: number
  /** The minimum version that every member must run before the upgrade. */
  readonly floor: string
  readonly verdict: 'refuse' | 'warn'
  readonly why: string
  /** Why a rolling upgrade is not possible with authentication enabled. */
  readonly notWithAuth?: string
}

/** Sources: etcd's upgrade guides to 3.5, 3.6 and 3.7 (the 3.6 guide as of August 2026, etcd-io/website#1203). */
export const hops: readonly Hop[] = [
  {
    from: 4,
    floor: '3.4.22',
    verdict: 'warn',
    why: 'earlier 3.4 releases lack fixes that a mixed-version cluster needs',
    notWithAuth:
      '3.5 writes authentication log entries in a new format, so 3.4 and 3.5 members cannot run together with authentication enabled',
  },
  {
    from: 5,
    floor: '3.5.32',
    verdict: 'refuse',
    why: 'earlier versions of etcdutl fail to detect leftover v2 store data that crashes 3.6, and before 3.5.26 removed members can reappear (etcd-io/etcd#21849, #20967)',
  },
  {
    from: 6,
    floor: '3.6.11',
    verdict: 'refuse',
    why: 'etcd does not guarantee that earlier 3.6 releases can run in the same cluster as 3.7',
  },
]
