import type { PluginDeclaration } from '../plugin/declaration.ts'
import { recordOf } from '../util/json.ts'

export const etcd = {
  name: 'etcd',
  askFirst: { 'etcd-recover': { prepare: 'false' } },
  removedActions: [
    'etcd.binary.check',
    'snapshot.fits',
    'recover.choose',
    'recover.survivor',
    'recover.question',
  ],
  permissionFor({ runbooks, action, input }) {
    const isPlanned = action === 'recover.plan' && recordOf(input['decision'])['situation'] === 'replace'
    const replaces = isPlanned || action === 'service.stopServing'
    return replaces && runbooks.includes('etcd-recover') ? 'etcd-restore-over' : undefined
  },
  system: {
    actions: { health: 'etcd.inspect', diagnosis: 'etcd.survey', backup: 'etcd.backup' },
    statusKey: 'etcd',
    runbooks: { inspect: 'etcd-inspect', backup: 'etcd-backup', drill: 'etcd-backup-drill' },
    restores: {
      'some keys': 'etcd-restore-keys',
      'the whole cluster': 'etcd-restore-to-time',
      'to a snapshot file': 'etcd-export-snapshot',
    },
    history: { show: 'etcd-key-history', restore: 'etcd-restore-keys' },
    fence: 'etcd-fence-returned-member',
    consoleInputs: { hash: false, backups: true },
    // Source: https://github.com/etcd-io/etcd/blob/main/contrib/mixin/alerts/alerts.libsonnet.
    alerts: {
      all: /^etcd/i,
      members: /MembersDown|InsufficientMembers|NoLeader/,
      quota: /Quota/,
      space: /Quota|Database/,
      memberDown: 'etcdMembersDown',
      spaceFindings: ['database-near-quota', 'database-fragmented', 'quota-too-small'],
      // etcd-maintenance keeps 10,000 revisions by default.
      freeSpace: (revision) => ({
        runbook: 'etcd-maintenance',
        inputs: revision > 10_000 ? {} : { keep: '0' },
      }),
    },
  },
} as const satisfies PluginDeclaration

export const kubernetes = {
  name: 'kubernetes',
} as const satisfies PluginDeclaration
