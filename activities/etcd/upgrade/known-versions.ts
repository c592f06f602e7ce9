import { compareVersions } from '../client/versions.ts'

/** A fault of some etcd releases. `refuse` forbids an upgrade or downgrade to them. */
export interface KnownFault {
  readonly from: string
  readonly to: string
  readonly verdict: 'refuse' | 'warn'
  readonly why: string
}

/**
 * The known faults. `from` and `to` are the first and the last release with the fault.
 * Sources: the issues and advisories named, and etcd's CHANGELOG-3.5, -3.6 and -3.7 for the release that has the fix.
 */
const knownFaults: readonly KnownFault[] = [
  {
    from: '3.5.0',
    to: '3.5.2',
    verdict: 'refuse',
    why: 'a member that is killed under load can restart with different data, and nobody notices (etcd-io/etcd#13766)',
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
    why: 'a defragmentation while the member catches up from a snapshot can corrupt its data (etcd-io/etcd#20653)',
  },
  {
    from: '3.5.1',
    to: '3.5.23',
    verdict: 'warn',
    why: 'a promoted learner may be a learner again after an upgrade to 3.6 (etcd-io/etcd#19557, #20793)',
  },
  {
    from: '3.5.0',
    to: '3.5.25',
    verdict: 'warn',
    why: 'members that were removed long ago can come back after an upgrade to 3.6 (etcd-io/etcd#20967)',
  },
  {
    from: '3.5.28',
    to: '3.5.31',
    verdict: 'warn',
    why: 'with authentication, a member reports its status to administrators only (CVE-2026-33413, relaxed by etcd-io/etcd#21815)',
  },
  {
    from: '3.6.0',
    to: '3.6.4',
    verdict: 'refuse',
    why: 'it misjudges leftovers of the v2 store, and a defragmentation while a member catches up can corrupt its data (etcd-io/etcd#20370, #20650)',
  },
  {
    from: '3.6.9',
    to: '3.6.11',
    verdict: 'warn',
    why: 'with authentication, a member reports its status to administrators only (CVE-2026-33413, relaxed by etcd-io/etcd#21811)',
  },
]

/** The faults of one version. */
export function faultsOf(version: string): readonly KnownFault[] {
  return knownFaults.filter(
    ({ from, to }) => compareVersions(version, from) >= 0 && compareVersions(version, to) <= 0,
  )
}

/** Returns the faults of a version with a verdict, one sentence each. */
export function faultTexts(version: string, verdict: KnownFault['verdict']): readonly string[] {
  const advice = verdict === 'refuse' ? ' Choose a later patch.' : ''
  return faultsOf(version)
    .filter((fault) => fault.verdict === verdict)
    .map(({ why }) => `etcd ${version}: ${why}.${advice}`)
}

/** Returns one sentence for each member whose version is unknown. */
export function silentMembers(
  members: readonly { readonly name: string; readonly version: string }[],
): readonly string[] {
  return members
    .filter(({ version }) => version === '')
    .map(({ name }) => `${name} does not answer, so its version is unknown: bring it back first.`)
}

/** The conditions for an upgrade to the next minor version. */
export interface Hop {
  /** The present minor version. */
  readonly from: number
  /** The lowest version that every member must run before the upgrade. */
  readonly floor: string
  readonly verdict: 'refuse' | 'warn'
  readonly why: string
  /** The reason why a cluster with authentication cannot be upgraded one member at a time. */
  readonly notWithAuth?: string
}

/** Sources: etcd's upgrade guides to 3.5, 3.6 and 3.7 (the one to 3.6 as of August 2026, etcd-io/website#1203). */
export const hops: readonly Hop[] = [
  {
    from: 4,
    floor: '3.4.22',
    verdict: 'warn',
    why: 'earlier patches of 3.4 lack the fixes that a mixed cluster needs',
    notWithAuth:
      '3.5 writes the log entries of authentication in a new format, so 3.4 and 3.5 cannot share such a cluster',
  },
  {
    from: 5,
    floor: '3.5.32',
    verdict: 'refuse',
    why: 'earlier versions of etcdutl miss leftovers of the v2 store that crash 3.6, and before 3.5.26 removed members can come back (etcd-io/etcd#21849, #20967)',
  },
  {
    from: 6,
    floor: '3.6.11',
    verdict: 'refuse',
    why: 'etcd does not promise that earlier patches of 3.6 and 3.7 work in one cluster',
  },
]
