import { bytesText } from '../../../dsl/util/duration.ts'
import { faultsOf } from '../upgrade/known-versions.ts'
import { reclaimableBytes } from './fragmentation.ts'
import { minorOf, newest, nextPatch } from '../client/versions.ts'
import { sparesOf } from './replacement.ts'
import { quotaAdvice } from './quota-advice.ts'
import type { Advice, SurveyedHost, Surveyed } from './survey-view.ts'

/** Advice on full or fragmented databases, and on quotas. */
export function adviceOnSpace(seen: Surveyed): readonly Advice[] {
  const { databases, hosts } = seen
  const rooms = databases.map((database) => {
    const host = hosts.find(({ member }) => member === database.member)
    const freeBytes = host && host.freeBytes >= 0 ? { freeBytes: host.freeBytes } : {}
    return { ...database, host: host?.host ?? '', ...freeBytes }
  })
  return [
    ...maintenance(seen),
    ...quotaAdvice(rooms).map(({ text: advice, quotaBytes }) => ({
      ...(advice.includes('etcd-reconfigure') && { runbook: 'etcd-reconfigure' }),
      text: advice,
      upkeep: true as const,
      ...(quotaBytes !== undefined && { inputs: { settings: `quota-backend-bytes=${quotaBytes}` } }),
    })),
  ]
}

/** `etcd.alarm.disarm` refuses above this part of the quota. */
const nearlyFull = 0.9

function maintenance({ cluster, etcd, databases, isCompacted }: Surveyed): readonly Advice[] {
  const runbook = 'etcd-maintenance'
  const alarms = etcd.alarms.filter((alarm) => alarm.startsWith('NOSPACE'))
  const worthwhile = databases.filter(({ worth }) => worth)
  const unused = worthwhile.map(
    (each) => `${each.member}: ${bytesText(reclaimableBytes(each))} of ${bytesText(each.sizeBytes)}`,
  )
  if (alarms.length === 0) {
    const text = `Much of the databases is not in use (${unused.join(', ')}): etcd-maintenance frees it.`
    return unused.length === 0 ? [] : [{ runbook, inputs: {}, text, upkeep: true }]
  }
  const full = `${cluster} accepts no writes: its database is full (${alarms.join(', ')}).`
  const cure = `${full} etcd-maintenance compacts it, defragments each member and disarms the alarm.`
  const isInUse = databases.some(
    ({ inUseBytes, quotaBytes }) => quotaBytes > 0 && inUseBytes > nearlyFull * quotaBytes,
  )
  if (!isInUse) return [{ runbook, inputs: {}, text: cure }]
  // The default keeps so many revisions that it may free nothing.
  const inputs = { keep: '0' }
  if (!isCompacted)
    return [
      {
        runbook,
        inputs,
        text: `${cure} With keep=0 no old revision stays, and clients that watch have to list again.`,
      },
    ]
  const text = `${full} It has no old revisions left. Delete keys, which etcd still allows, or raise quota-backend-bytes and restart the members one by one. Then etcd-maintenance disarms the alarm.`
  return [{ runbook, inputs, text, afterRepair: true }]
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

  function installed({ host, member, version }: SurveyedHost): Advice | undefined {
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
