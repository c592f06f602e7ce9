import { bytesText, percent } from '../../../dsl/util/duration.ts'
import { list, message } from './finding.ts'

type Texts = readonly string[]
type Use = { readonly member: string; readonly bytes: number; readonly quotaBytes: number }

const share = ({ bytes, quotaBytes }: Use): string =>
  `${percent(bytes, quotaBytes)} of its quota of ${bytesText(quotaBytes)}`

/** Alerts about space are answered by these. */
export const ofSpace = {
  'database-full': message(
    'The alarm NOSPACE is raised, and the cluster accepts no writes.',
    ({ cluster, alarms, compacted }: { cluster: string; alarms: Texts; compacted: boolean }) =>
      `${cluster} accepts no writes: its database is full (${list(alarms)}).${compacted ? ' It has no old revisions left. Delete keys, which etcd still allows, or raise quota-backend-bytes and restart the members one by one.' : ''}`,
  ),
  'database-near-quota': message(
    'A database file has more than 80 % of its quota.',
    (use: Use) => `The database of ${use.member} has ${share(use)}.`,
  ),
  'database-fragmented': message(
    'A defragmentation would free enough to be worth its pause.',
    ({ unused }: { unused: Texts }) => `Much of the databases is not in use (${list(unused)}).`,
  ),
  'quota-too-small': message(
    'Data in use takes 70 % of the quota or more.',
    (use: Use & { advisedBytes: number | undefined }) =>
      `${use.member} needs ${share(use)} for data in use, which a defragmentation cannot free${
        use.advisedBytes === undefined
          ? '. etcd is not made for more than 8 GiB: find out which client writes so much, delete keys, or move data to another cluster.'
          : `: compact more, delete keys, or raise quota-backend-bytes to ${bytesText(use.advisedBytes)}.`
      }`,
  ),
  'quotas-differ': message(
    'The members have different quotas.',
    ({ quotas }: { quotas: Texts }) =>
      `The quotas differ (${list(quotas)}), and the cluster accepts no writes once any member reaches its quota.`,
  ),
  'quota-exceeds-disk': message(
    'A disk would be full before the database reaches its quota.',
    ({
      host,
      member,
      freeBytes,
      growthBytes,
    }: Record<'host' | 'member', string> & Record<'freeBytes' | 'growthBytes', number>) =>
      `${host} has ${bytesText(freeBytes)} free, and the database of ${member} may grow by ${bytesText(growthBytes)} before it reaches its quota: the disk would be full first, and etcd would die. Make room, or lower quota-backend-bytes with etcd-reconfigure.`,
  ),
}

export const ofVersions = {
  'versions-differ': message(
    'The members run different versions. It is urgent if their minor versions differ.',
    ({ versions }: { versions: Texts }) => `Members run different versions (${versions.join('; ')}).`,
  ),
  'downgrade-enabled': message(
    'A downgrade was enabled, and has not ended.',
    ({ version }: { version: string }) => `A downgrade to ${version} is under way.`,
  ),
  'version-has-bugs': message(
    'A member runs a version with known bugs that lose data or availability.',
    ({ version, bugs, fixed }: { version: string; bugs: Texts; fixed: string }) =>
      `etcd ${version} has known faults: ${bugs.join('; ')}. They are fixed in ${fixed}.`,
  ),
  'version-installed-differs': message(
    'Another version is installed than the one that runs.',
    ({ member, host, running, installed }: Record<'member' | 'host' | 'running' | 'installed', string>) =>
      `${member} runs ${running}, and ${installed} is installed on ${host}, so its next start changes the version. Reinstall ${running} if that is not intended.`,
  ),
  'voters-too-few': message(
    'The cluster has one voter, or an even number.',
    ({ cluster, voters }: { cluster: string; voters: number }) =>
      voters === 1
        ? `${cluster} has one voter, and is down when that fails.`
        : `${cluster} has ${voters} voters, and survives no more failures than with ${voters - 1}.`,
  ),
}
