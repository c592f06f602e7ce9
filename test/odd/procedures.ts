import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { versionOf } from '../hosts/world.ts'
import type { Procedure } from './entry.ts'
import type { Place, Setup } from './setup.ts'
import type { Site } from './site.ts'
import type { Sight } from './witness.ts'

const at = ({ serving }: Sight, { host }: Place) => serving.find((member) => member.host === host)
const isListed = ({ listed }: Sight, name: string | undefined) =>
  listed.some((member) => member.name === name)
const allServe = ({ serving, listed }: Sight): boolean =>
  listed.length > 0 && serving.length === listed.length

const started = ({ listed }: Sight): number => listed.filter(({ name }) => name !== '').length

/** Checks that the cluster grew. A previously added member that never started can count as one of the new members. */
const grewBy = (count: number) => (after: Sight, before: Sight) =>
  started(after) === started(before) + count &&
  after.listed.length <= before.listed.length + count &&
  after.serving.length === before.serving.length + count

const allRestarted = (after: Sight, before: Sight): boolean =>
  allServe(after) &&
  after.serving.length === before.serving.length &&
  after.serving.every(({ host, pid }) => before.serving.every((old) => old.host !== host || old.pid !== pid))

const allRun = (minor: (setup: Setup) => EtcdMinor) => (after: Sight, _: Sight, site: Site) =>
  allServe(after) && after.serving.every(({ version }) => version === versionOf(site.lab, minor(site.setup)))

const next = ({ version }: Setup): EtcdMinor =>
  ({ '3.4': '3.5', '3.5': '3.6', '3.6': '3.7', '3.7': '3.7' } as const)[version]
const previous = ({ version }: Setup): EtcdMinor => (version === '3.7' ? '3.6' : '3.5')

/** Returns true if stopping one member loses quorum. */
const hasNoMargin = ({ size }: Setup): boolean => size < 3
/** A single member can be stopped once the downtime is approved, but a run can refuse to stop one of two. */
const hasTwo = ({ size }: Setup): boolean => size === 2

const onVictim = ({ victim, off }: Site) => ({
  member: victim.member,
  stable: '1s',
  ...(off.has(victim.host) && { acknowledgeUnreachable: victim.host }),
})

const recovery = (name: string, runbook: string, more: object = {}): Procedure => ({
  name,
  runbook,
  recovers: true,
  inputs: ({ off }) => ({ acknowledgeUnreachable: [...off], stable: '1s', ...more }),
  achieved: ({ serving }) => serving.length > 0,
})

export const procedures: readonly Procedure[] = [
  {
    name: 'move',
    runbook: 'etcd-migrate-node',
    mayRefuse: hasNoMargin,
    inputs: (site) => ({ member: site.victim.member, to: site.spare().host, stable: '1s' }),
    achieved: (after, before, site) =>
      allServe(after) &&
      !at(after, site.victim) &&
      at(after, site.spare())?.id === at(before, site.victim)?.id,
  },
  {
    name: 'replace',
    runbook: 'etcd-replace-member',
    inputs: (site) => ({ ...onVictim(site), to: site.spare().host }),
    achieved: (after, _, site) => !at(after, site.victim) && at(after, site.spare()) !== undefined,
  },
  {
    name: 'replace-in-place',
    runbook: 'etcd-replace-member',
    mayRefuse: hasNoMargin,
    inputs: (site) => ({ ...onVictim(site), to: site.victim.host, inPlace: true }),
    achieved(after, before, { victim }) {
      const id = at(after, victim)?.id
      return id !== undefined && before.listed.every((member) => member.id !== id)
    },
  },
  {
    name: 'add',
    runbook: 'etcd-add-member',
    inputs: (site) => ({ name: 'added', to: site.spare().host, stable: '1s' }),
    achieved: (after, before) => grewBy(1)(after, before) && isListed(after, 'added'),
  },
  {
    name: 'remove',
    runbook: 'etcd-remove-member',
    fits: ({ size }) => size >= 2,
    inputs: (site) => ({ ...onVictim(site), margin: 0 }),
    achieved: (after, _, { victim }) => after.listed.length > 0 && !isListed(after, victim.member),
  },
  {
    name: 'expand',
    runbook: 'etcd-expand',
    fits: ({ size }) => size === 1 || size === 3,
    shape: (setup) => (setup.spares = 2),
    inputs: (site) => ({ hosts: [site.spare(0).host, site.spare(1).host], stable: '1s' }),
    achieved: grewBy(2),
  },
  {
    name: 'shrink',
    runbook: 'etcd-shrink',
    fits: ({ size }) => size >= 4,
    inputs: ({ off }) => ({ size: 3, acknowledgeUnreachable: [...off], stable: '1s' }),
    achieved: ({ listed }) => listed.length === 3,
  },
  {
    name: 'restart',
    runbook: 'etcd-rolling-restart',
    mayRefuse: hasTwo,
    inputs: () => ({ soak: '1s' }),
    achieved: allRestarted,
  },
  {
    name: 'reconfigure',
    runbook: 'etcd-reconfigure',
    mayRefuse: hasTwo,
    inputs: () => ({ settings: ['max-txn-ops=300'], soak: '1s' }),
    async achieved(after, before, { witness, places }) {
      // The default allows 128 operations.
      const reads = `\n${'get x\n'.repeat(200)}\n\n`
      const asked = places
        .filter((place) => at(after, place))
        .map((one) => witness.etcdctl(one, ['txn'], reads))
      return allRestarted(after, before) && (await Promise.all(asked)).every(({ code }) => code === 0)
    },
  },
  {
    name: 'upgrade',
    runbook: 'etcd-rolling-upgrade',
    decides: ['new version'],
    fits: ({ version }) => version !== '3.7',
    mayRefuse: hasTwo,
    shape: (setup) => setup.moreVersions.push(next(setup)),
    inputs: ({ lab, setup }) => ({ version: versionOf(lab, next(setup)), soak: '1s' }),
    achieved: allRun(next),
  },
  {
    name: 'downgrade',
    runbook: 'etcd-downgrade',
    fits: ({ version }) => version >= '3.6',
    mayRefuse: hasNoMargin,
    shape: (setup) => setup.moreVersions.push(previous(setup)),
    inputs: ({ lab, setup }) => ({ version: versionOf(lab, previous(setup)), soak: '1s' }),
    achieved: allRun(previous),
  },
  {
    name: 'maintenance',
    runbook: 'etcd-maintenance',
    mayRefuse: hasTwo,
    inputs: () => ({ members: 'all', keep: 0, soak: '1s' }),
    achieved: ({ alarms }) => alarms.length === 0,
  },
  {
    name: 'backup',
    runbook: 'etcd-backup',
    inputs: () => ({}),
    async achieved(_, __, site) {
      const up = site.places.filter(({ host }) => !site.off.has(host))
      return (await site.onMembers(`find /var/lib/quorate -name '*.db' -size +1k || true`, up)).some(Boolean)
    },
  },
  {
    name: 'drill',
    runbook: 'etcd-backup-drill',
    needsBackup: true,
    inputs: (site) => ({ host: site.spare().host }),
    achieved: (after, before) => after.serving.length === before.serving.length,
  },
  recovery('recover', 'etcd-recover'),
  { ...recovery('restore-snapshot', 'etcd-restore-snapshot'), goesBack: true, needsBackup: true },
  recovery('restore-survivor', 'etcd-restore-survivor'),
  recovery('restore-same-identity', 'etcd-restore-survivor', { identity: 'same' }),
]
