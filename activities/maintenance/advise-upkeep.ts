import { bytesText } from '../../dsl/text/duration.ts'
import { faultsOf } from '../binary/known-versions.ts'
import { reclaimableBytes } from './fragmentation.ts'
import { minorOf, newest, nextPatch } from '../etcd/client/versions.ts'
import { sparesOf } from './replacement.ts'
import { quotaAdvice } from './quota-advice.ts'
import type { Advice, HostSeen, Surveyed } from './survey-view.ts'

/** Advice on full or fragmented databases, and on quotas. */
export function adviceOnSpace({ cluster, etcd, databases, hosts }: Surveyed): readonly Advice[] {
  const full = etcd.alarms.filter((alarm) => alarm.startsWith('NOSPACE'))
  const worthwhile = databases.filter(({ worth }) => worth)
  const rooms = databases.map((database) => {
    const host = hosts.find(({ member }) => member === database.member)
    const freeBytes = host && host.freeBytes >= 0 ? { freeBytes: host.freeBytes } : {}
    return { ...database, host: host?.host ?? '', ...freeBytes }
  })
  const text =
    full.length > 0
      ? `${cluster} accepts no writes: its database is full (${full.join(', ')}). etcd-maintenance compacts it, defragments each member and disarms the alarm.`
      : `Much of the databases is not in use (${worthwhile.map((each) => `${each.member}: ${bytesText(reclaimableBytes(each))} of ${bytesText(each.sizeBytes)}`).join(', ')}): etcd-maintenance frees it.`
  // The default keeps so many revisions that it may free nothing.
  const maintenance: Advice =
    full.length > 0
      ? { runbook: 'etcd-maintenance', text, inputs: worthwhile.length > 0 ? {} : { keep: '0' } }
      : { runbook: 'etcd-maintenance', text, inputs: {}, upkeep: true }
  return [
    ...(full.length > 0 || worthwhile.length > 0 ? [maintenance] : []),
    ...quotaAdvice(rooms).map(({ text: advice, quotaBytes }) => ({
      ...(advice.includes('etcd-reconfigure') && { runbook: 'etcd-reconfigure' }),
      text: advice,
      upkeep: true as const,
      ...(quotaBytes !== undefined && { inputs: { settings: `quota-backend-bytes=${quotaBytes}` } }),
    })),
  ]
}

/** Advice on versions that differ, have known faults or are installed but do not run, and on the number of members. */
export function adviceOnVersions({ cluster, etcd, hosts }: Surveyed): readonly Advice[] {
  const versions = [...new Set(etcd.members.map(({ version }) => version))].filter(Boolean)
  const later = [...versions.map(faulty), ...hosts.map(installed), seats()]
  return [mixed(), ...later.map((advice) => advice && { ...advice, upkeep: true as const })].filter(
    (advice) => advice !== undefined,
  )

  function mixed(): Advice | undefined {
    if (etcd.downgradeTo !== '')
      return {
        runbook: 'etcd-downgrade',
        ...(minorOf(etcd.version) === minorOf(etcd.downgradeTo) && { inputs: { version: etcd.version } }),
        text: `A downgrade to ${etcd.downgradeTo} is under way: finish or cancel it with etcd-downgrade.`,
      }
    if (etcd.version === etcd.newestVersion) return undefined
    const spelled = versions.map((version) => {
      const names = etcd.members.filter((member) => member.version === version).map(({ name }) => name)
      return `${version} on ${names.join(', ')}`
    })
    return {
      runbook: 'etcd-rolling-upgrade',
      inputs: { version: etcd.newestVersion },
      ...(minorOf(etcd.version) === minorOf(etcd.newestVersion) && { upkeep: true }),
      text: `Members run different versions (${spelled.join('; ')}): upgrade all to ${etcd.newestVersion} with etcd-rolling-upgrade.`,
    }
  }

  function faulty(version: string): Advice | undefined {
    const faults = faultsOf(version)
    if (faults.length === 0) return undefined
    const fixed = nextPatch(newest(faults.map(({ to }) => to)))
    return {
      runbook: 'etcd-rolling-upgrade',
      inputs: { version: fixed },
      text: `etcd ${version} has known faults: ${faults.map(({ why }) => why).join('; ')}. Upgrade to ${fixed} or a later patch with etcd-rolling-upgrade.`,
    }
  }

  function installed({ host, member, version }: HostSeen): Advice | undefined {
    const runs = etcd.byName[member]?.version ?? ''
    if (version === '' || runs === '' || version === runs) return undefined
    return {
      runbook: 'etcd-rolling-restart',
      inputs: {},
      text: `${member} runs ${runs}, and ${version} is installed on ${host}, so its next start changes the version. Restart the members in order with etcd-rolling-restart, or reinstall ${runs}.`,
    }
  }

  function seats(): Advice | undefined {
    if (etcd.voters === 1)
      return {
        runbook: 'etcd-expand',
        ...growingBy(2),
        text: `${cluster} has one voter, and is down when that fails. etcd-expand grows it to three.`,
      }
    if (etcd.voters % 2 === 1 || etcd.members.some(({ healthy }) => !healthy)) return undefined
    return {
      runbook: 'etcd-expand',
      ...growingBy(1),
      text: `${cluster} has ${etcd.voters} voters, and survives no more failures than with ${etcd.voters - 1}: add one with etcd-expand${etcd.voters > 2 ? ', or remove one with etcd-shrink' : ''}.`,
    }
  }

  function growingBy(count: number): Pick<Advice, 'inputs'> {
    const spares = sparesOf(hosts).slice(0, count)
    return spares.length < count ? {} : { inputs: { hosts: spares.map(({ host }) => host).join(',') } }
  }
}
