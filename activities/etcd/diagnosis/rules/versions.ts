import { minorOf, newest, nextPatch } from '../../access/client/versions.ts'
import { type RuleFinding, found, upkeep } from '../../findings/explain.ts'
import { run } from '../../findings/remedies.ts'
import type { Observation } from '../observe/observation.ts'
import { faultsOf } from '../../config/binaries/known-versions.ts'
import { sparesOf } from './replacement.ts'

/** Checks for mixed versions, versions with known bugs, and versions that are installed but not yet running. */
export function judgeVersions({ etcd, hosts }: Observation): readonly RuleFinding[] {
  const { members, version: oldest, newestVersion, downgradeTo } = etcd
  const running = [...new Set(members.map(({ version }) => version))].filter(Boolean)
  const namesOf = (version: string) =>
    members.filter((each) => each.version === version).map(({ name }) => name)
  const versions = running.map((version) => `${version} on ${namesOf(version).join(', ')}`)
  const inputs = minorOf(oldest) === minorOf(downgradeTo) ? { version: oldest } : undefined
  const upgrade = (version: string) => run('etcd-rolling-upgrade', { version })
  const isSameMinor = minorOf(oldest) === minorOf(newestVersion)
  const mixed =
    downgradeTo === ''
      ? upkeep(found('versions-differ', { versions }, upgrade(newestVersion)), isSameMinor)
      : found('downgrade-enabled', { version: downgradeTo }, { runbook: 'etcd-downgrade', inputs })
  const buggy = running.flatMap((version) => {
    const faults = faultsOf(version)
    if (faults.length === 0) return []
    const fixed = nextPatch(newest(faults.map(({ to }) => to)))
    return upkeep(
      found('version-has-bugs', { version, bugs: faults.map(({ why }) => why), fixed }, upgrade(fixed)),
    )
  })
  const pending = hosts.flatMap(({ host, member, version: installed }) => {
    const runs = etcd.byName[member]?.version ?? ''
    if (installed === '' || ['', installed].includes(runs)) return []
    const evidence = { member, host, running: runs, installed }
    return upkeep(found('version-installed-differs', evidence, run('etcd-rolling-restart')))
  })
  return [...(downgradeTo !== '' || running.length > 1 ? [mixed] : []), ...buggy, ...pending]
}

/**
 * Checks the cluster size. A single voting member tolerates no failure, and an even number of members tolerates no more
 * failures than a cluster with one member fewer.
 */
export function judgeSize({ cluster, etcd, hosts }: Observation): readonly RuleFinding[] {
  const { voters, members } = etcd
  if (voters > 1 && (voters % 2 === 1 || members.some(({ healthy }) => !healthy))) return []
  const count = voters === 1 ? 2 : 1
  const spares = sparesOf(hosts)
    .slice(0, count)
    .map(({ host }) => host)
  const inputs = spares.length < count ? undefined : { hosts: spares.join(',') }
  const shrink = voters > 2 ? [{ runbook: 'etcd-shrink' } as const] : []
  return [upkeep(found('voters-too-few', { cluster, voters }, { runbook: 'etcd-expand', inputs }, ...shrink))]
}
