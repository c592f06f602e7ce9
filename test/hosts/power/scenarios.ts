import { join } from 'node:path'
import { authorityIn } from '../../../lab/hosts/pki.ts'
import { findEtcdVersion } from '../../../lab/hosts/root-file-system.ts'
import { certificatesFrom } from '../../campaign/hosts/certificates.ts'
import { untilSound } from '../../support/membership.ts'
import { untilLeaderless } from '../../support/recovery.ts'
import { copyCertificates, describeCluster } from '../bare.ts'
import { versionOf } from '../world.ts'
import type { CheckedRuns } from './checked-runs.ts'
import type { SiteOptions } from './site.ts'

export interface Scenario {
  readonly name: string
  readonly site: SiteOptions
  /** The changing scripts that it must run and that no earlier scenario lists, as paths under `activities/` without `.sh`. */
  readonly scripts: readonly string[]
  /**
   * Keeps job records on disk, and checks them too. Otherwise they are in memory, because flushing them commits ext4's
   * journal, which hides a missing flush of another directory under /var/lib.
   */
  readonly withJobRecords?: true
  play(runs: CheckedRuns): Promise<unknown>
}

const [stable, soak] = ['500ms', '500ms']

const moveTo = (runs: CheckedRuns, to: string, member = 'etcd-1') =>
  runs.run('etcd-migrate-node', { member, to, stable })

const moveAndRollBack = (runs: CheckedRuns, to: string, member = 'etcd-1') =>
  runs.rollBackAt(/(^|\/)start$/, 'etcd-migrate-node', { member, to, stable })

const renewed = (runs: CheckedRuns) =>
  certificatesFrom(authorityIn(join(runs.lab.directory, 'pki')), runs, join(runs.directory, 'renewed'))

async function loseQuorum(runs: CheckedRuns): Promise<void> {
  for (const host of ['h2', 'h3']) {
    await runs.lab.stopEtcd(host)
    await runs.lab.flush(host)
  }
  await untilLeaderless(runs)
}

/** `npm run test:full` runs this scenario. The campaign runs the others. */
export const sample: Scenario = {
  name: 'a move, with job records',
  site: { spares: 1, tls: false },
  scripts: [
    'etcd/backup/snapshots/save-snapshot-function',
    'etcd/backup/snapshots/take-snapshot',
    'etcd/config/files/write-config',
    'etcd/operations/data/cut-digest-function',
    'etcd/operations/data/save-database',
    'etcd/access/host/activate',
    'etcd/access/host/move-functions',
    'etcd/access/host/set-aside',
    'etcd/access/host/stop-note-functions',
    'etcd/access/managers/systemd/disable',
    'etcd/access/managers/systemd/enable',
    'etcd/operations/service/start',
    'host/copy/authorize-key',
    'host/copy/hang-up-function',
    'host/copy/open-pass',
    'host/copy/read-range-function',
    'host/copy/receive',
    'host/copy/send',
    'host/files/durable-functions',
    'host/files/even-functions',
    'host/files/flush-function',
    'host/files/undo-functions',
    'host/systemd/flush-function',
  ],
  withJobRecords: true,
  play: (runs) => moveTo(runs, 'h4'),
}

export const scenarios: readonly Scenario[] = [
  {
    name: 'a move of a member with a log file',
    site: { spares: 1, tls: false },
    scripts: ['etcd/config/files/create-logs'],
    async play(runs) {
      await runs.lab.run('h4', ['mkdir', '-p', '/etc/etcd'])
      await runs.lab.writeFile('h4', '/etc/etcd/etcd.env', 'ETCD_LOG_OUTPUTS=/var/log/etcd/etcd.log\n')
      await runs.lab.flush('h4')
      await moveTo(runs, 'h4')
    },
  },
  {
    name: 'moves to each service manager, behind HAProxy',
    site: { spares: 1, tls: false, extras: ['haproxy', 'docker', 'supervise', 'script'] },
    scripts: [
      'etcd/config/files/restore-config',
      'etcd/applications/clients/replace-file',
      'etcd/access/host/deactivate',
      'etcd/access/managers/docker/disable',
      'etcd/access/managers/docker/enable',
      'etcd/access/managers/docker/flush-function',
      'etcd/access/managers/supervise/disable',
      'etcd/access/managers/supervise/enable',
      'host/files/put-file',
    ],
    async play(runs) {
      await moveAndRollBack(runs, 'h4')
      for (const host of ['dk', 'sv', 'sc', 'h4']) await moveTo(runs, host)
      await runs.run('etcd-clean-up', { olderThan: '0s', ask: false })
    },
  },
  {
    name: 'a bootstrap and a replacement with a separate etcd disk',
    site: { spares: 1, start: false, company: true },
    scripts: [
      'etcd/operations/bootstrap/place-pki',
      'etcd/operations/bootstrap/prepare',
      'etcd/access/host/give-function',
      'etcd/access/host/prepare-function',
      'etcd/config/binaries/label-function',
    ],
    async play(runs) {
      describeCluster(runs)
      await runs.run('etcd-bootstrap', {
        certificates: '/etc/pki-new',
        certificatesFrom: copyCertificates(runs),
        stable,
      })
      await runs.run('etcd-replace-member', { member: 'etcd-2', to: 'h2', inPlace: true, stable })
    },
  },
  {
    name: 'settings, certificates, an upgrade and files',
    site: { spares: 0, version: '3.5', uploads: ['3.6'] },
    scripts: [
      'custom/file-restore',
      'custom/file-write',
      'etcd/operations/reconfigure/own-certificates',
      'etcd/operations/reconfigure/put-certificates',
      'etcd/operations/reconfigure/restore-certificates',
      'etcd/operations/reconfigure/try',
      'etcd/access/temporary/throwaway-functions',
      'etcd/config/binaries/package-functions',
      'etcd/config/binaries/place-version',
      'etcd/config/binaries/replace-function',
      'etcd/config/binaries/switch',
      'etcd/config/binaries/switch-back',
    ],
    async play(runs) {
      const change = {
        settings: ['snapshot-count=5000'],
        certificates: await renewed(runs),
        soak,
        backup: false,
      }
      await runs.rollBackAt(/\/start$/, 'etcd-reconfigure', change)
      const upgrade = { version: (await findEtcdVersion('3.6')).version, soak, ask: false }
      await runs.rollBackAt(/\/start$/, 'etcd-rolling-upgrade', upgrade)
      const act = runs.steps()
      for (const path of ['/etc/hostname', '/usr/local/new']) {
        await act('file.write', { host: 'h1', path, content: 'new\n' })
        await act('file.restore', { host: 'h1', path })
      }
    },
  },
  {
    name: 'a systemd unit is enabled and disabled',
    site: { spares: 0, tls: false },
    scripts: ['host/systemd/set-enabled'],
    async play(runs) {
      const act = runs.steps()
      for (const action of ['systemd.enable', 'systemd.disable'])
        await act(action, { host: 'h1', unit: 'haproxy' })
    },
  },
  {
    name: 'a move of the data directory, and its rollback after the member has run',
    site: { spares: 0, tls: false },
    scripts: [],
    async play(runs) {
      const change = { member: 'etcd-1', settings: ['data-dir=/srv/etcd'], soak, backup: false }
      await runs.rollBackAt(/\/joined$/, 'etcd-reconfigure', change)
      await runs.run('etcd-reconfigure', change)
    },
  },
  {
    name: 'a backup, a drill and restores',
    site: { spares: 1, tls: false },
    scripts: [
      'etcd/access/temporary/copy-directory-function',
      'etcd/recovery/restore/drill',
      'etcd/recovery/restore/restore',
      'etcd/recovery/restore/stage-functions',
      'etcd/recovery/restore/survivor-force',
      'etcd/recovery/restore/survivor-try',
    ],
    async play(runs) {
      await runs.run('etcd-backup')
      await runs.run('etcd-backup-drill', { host: 'h4' })
      await loseQuorum(runs)
      await runs.rollBackAt(/(^|\/)start$/, 'etcd-restore-snapshot', { stable })
      await runs.run('etcd-recover', { way: 'survivor', stable })
      await untilSound(runs, 3)
      await loseQuorum(runs)
      await runs.run('etcd-restore-survivor', { identity: 'same', stable })
    },
  },
  {
    name: 'a move, an upgrade and a restore of static pods',
    site: { kubeadm: true },
    scripts: [
      'etcd/config/files/manifest-functions',
      'etcd/config/files/pod-certificates-place',
      'etcd/config/files/pod-certificates-sign',
      'etcd/config/files/restore-manifest',
      'etcd/config/files/write-manifest',
      'etcd/access/managers/static-pod/disable',
      'etcd/access/managers/static-pod/enable',
      'etcd/access/managers/static-pod/functions',
      'etcd/access/managers/static-pod/start',
      'etcd/config/binaries/image-copy',
      'kubernetes/lost',
      'kubernetes/start',
      'kubernetes/stop',
    ],
    async play(runs) {
      await runs.run('etcd-backup')
      await moveAndRollBack(runs, 'h4', 'h1')
      await runs.rollBackAt(/\/start$/, 'etcd-rolling-upgrade', {
        version: versionOf(runs.lab, '3.6'),
        soak,
        ask: false,
      })
      const dead = ['h2', 'h3']
      await Promise.all(dead.map((host) => runs.lab.kill(host)))
      await untilLeaderless(runs)
      await runs.run('kubernetes-restore', { way: 'survivor', acknowledgeUnreachable: dead, stable })
    },
  },
]
