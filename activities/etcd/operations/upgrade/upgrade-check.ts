import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import type { Inspection, MemberView } from '../../quorum/status/inspection.ts'
import { minorOf } from '../../access/client/versions.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { checkMembers } from './check.ts'
import { judgeUpgrade } from './judge-upgrade.ts'
import { flawForUpgrade, hasOldLog } from './old-log.ts'
import { sharingWarnings } from '../../config/binaries/shared-programs.ts'
import { readV2Content } from './v2-content.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { leaderEndpoint } from './members-now.ts'
import { whyNotDowngrade } from './judge-downgrade.ts'
import { checkPatroni } from '../../applications/clients/patroni-upgrade.ts'

/** An entry in the member order of a rolling change. */
export const ordered = z.strictObject({
  name: z.string().describe('The member'),
  host: z.string().describe('Its host'),
  id: z.string().describe('Its member ID, lower-case hex'),
  version: z.string().describe('Its etcd version'),
})

const staged = z
  .boolean()
  .describe(
    'True if the version is staged on every host and the settings were checked against the staged binary',
  )
const order = z
  .array(ordered)
  .describe('Members running a different version, in the order in which to change them (leader last)')

export const upgradeCheck = defineAction({
  name: 'etcd.upgrade.check',
  title: 'check that the cluster can be upgraded',
  doc: 'Checks whether a cluster can be upgraded to a version. An upgrade must go one minor version at a time, start from a sufficiently recent patch release, and not target a release with known data loss bugs. Also checks for v2 store keys before an upgrade to 3.6, and for authentication before an upgrade to 3.5, and that Patroni can use the new version. On hosts where the version is staged, checks that the target version accepts the current settings. Reports any blockers and the order in which to upgrade the members: followers by name, then the leader. Changes nothing.',
  effect: 'read',
  needs: ['api', 'host'],
  subject: ['cluster', 'version'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    version: z.string().describe('The target version, such as 3.6.16'),
    again: z
      .boolean()
      .default(false)
      .describe(
        'True if this run has already done the same check. The search for v2 store keys is then limited to members where clients can write v2 keys',
      ),
  }),
  output: z.strictObject({
    kind: z
      .enum(['minor', 'patch', 'none'])
      .describe(
        'The kind of version change: "minor", "patch", or "none" if all members already run this version',
      ),
    problems: z.array(z.string()).describe('Problems that block the upgrade'),
    warnings: z.array(z.string()).describe('Warnings to review before approving'),
    clusterVersion: z.string().describe('The cluster version after the upgrade, such as 3.6.0'),
    storageVersion: z.string().describe('The storage version after the upgrade; "" before 3.6'),
    staged,
    oldLogs: z
      .array(z.string())
      .describe(
        'Members whose log begins with entries that the new version cannot read. Run etcd.log.renew first',
      ),
    order,
  }),
  example: { cluster: 'demo', version: '3.6.16' },
  timeoutMs: 180_000,
  run: async ({ cluster: name, version, again }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const { seen, members } = await checkMembers(context, name, version)
    const checked = await Promise.all(
      members.map(async (member) => ({
        ...member,
        ...(await checkData(etcdHost({ cluster, host: member.host }, context), member, version, again)),
      })),
    )
    const leader = leaderEndpoint(context, name, seen)
    const verdict = judgeUpgrade({
      cluster: name,
      to: version,
      clusterVersion: seen.clusterVersion,
      downgradeTo: seen.downgradeTo,
      // A user in the inventory does not prove that authentication is enabled.
      auth: minorOf(version) === 5 && ((await leader?.usesAuth({ signal: context.signal })) ?? 'unknown'),
      members: checked,
    })
    const patroni = await checkPatroni({ context, cluster }, versionsIn(seen), version)
    return {
      kind: verdict.kind,
      problems: [...verdict.problems, ...patroni.problems],
      warnings: [
        ...patroni.warnings,
        ...verdict.warnings,
        ...checked.flatMap(({ ignored }) => ignored),
        ...sharingWarnings(context.inventory, cluster, version),
      ],
      clusterVersion: `3.${minorOf(version)}.0`,
      storageVersion: minorOf(version) < 6 ? '' : `3.${minorOf(version)}.0`,
      staged: checked.every(({ staged }) => staged),
      oldLogs: checked.filter(({ oldLog }) => oldLog).map(({ name: member }) => member),
      order: leaderLast(seen).filter((member) => member.version !== version),
    }
  },
})

const versionsIn = ({ members }: Inspection) => members.flatMap(({ version }) => version || [])

/** Returns the members in rolling change order: followers by name, then the leader. */
export function leaderLast({ members }: Inspection) {
  return members.toSorted(byTurn).map(({ name, host, id, version }) => ({ name, host, id, version }))
}

/** Sorts members into rolling change order. */
export function byTurn(a: MemberView, b: MemberView): number {
  return Number(a.isLeader) - Number(b.isLeader) || (a.name < b.name ? -1 : 1)
}

/** Checks for data that would prevent the next minor version from starting. */
export async function checkData(
  host: EtcdHost,
  { name, version: runs, settings }: Awaited<ReturnType<typeof checkMembers>>['members'][number],
  version: string,
  again: boolean,
) {
  const setting = (wanted: string) => settings.find(({ flag }) => flag === wanted)?.value
  const [walDir, skipsCheck] = [setting('wal-dir'), setting('v2-deprecation') === 'write-only-skip-check']
  const hop = runs === '' ? '' : `${minorOf(runs)} to ${minorOf(version)}`
  // Without `enable-v2`, etcd 3.5 serves no v2 API (`serveClients` in server/embed/etcd.go).
  const v2IsOff =
    settings.length > 0 && settings.every(({ flag, value }) => flag !== 'enable-v2' || value === 'false')
  const [v2, oldLog] = await Promise.all([
    hop === '5 to 6' && !(again && v2IsOff) ? readV2Content(host, { name, skipsCheck }, walDir) : '',
    ['5 to 6', '6 to 7'].includes(hop) && hasOldLog(host, flawForUpgrade(runs), walDir),
  ])
  return { v2, oldLog }
}

export const downgradeCheck = defineAction({
  name: 'etcd.downgrade.check',
  title: 'check that the cluster can be downgraded',
  doc: 'Checks whether a cluster can be downgraded to a version. A downgrade goes one minor version at a time and requires every member to be reachable. On hosts where the version is staged, also checks that the target version accepts the current settings. Reports any blockers and the order in which to downgrade the members: followers by name, then the leader. Changes nothing.',
  effect: 'read',
  needs: ['api', 'host'],
  subject: ['cluster', 'version'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    version: z.string().describe('The target version, such as 3.5.35'),
  }),
  output: z.strictObject({
    problems: z.array(z.string()).describe('Problems that block the downgrade'),
    clusterVersion: z.string().describe('The cluster version after the downgrade, such as 3.5.0'),
    staged,
    order,
  }),
  example: { cluster: 'demo', version: '3.5.35' },
  timeoutMs: 180_000,
  run: async ({ cluster: name, version }, context) => {
    const { seen, members } = await checkMembers(context, name, version)
    const { clusterVersion, downgradeTo } = seen
    const patroni = await checkPatroni(
      { context, cluster: clusterNamed(context.inventory, name) },
      versionsIn(seen),
      version,
    )
    return {
      problems: [
        ...whyNotDowngrade({ cluster: name, to: version, clusterVersion, downgradeTo, members }),
        ...patroni.problems,
      ],
      clusterVersion: `3.${minorOf(version)}.0`,
      staged: members.every(({ staged }) => staged),
      order: leaderLast(seen).filter((member) => member.version !== version),
    }
  },
})
