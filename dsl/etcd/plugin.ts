import type { PluginDeclaration } from '../plugin/declaration.ts'

export const etcd = {
  name: 'etcd',
  askFirst: { 'etcd-recover': { prepare: 'false' } },
  removedActions: ['etcd.binary.check', 'snapshot.fits'],
  system: {
    actions: { health: 'etcd.inspect', diagnosis: 'etcd.survey' },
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
  askFirst: { 'kubernetes-restore': { prepare: 'false' } },
} as const satisfies PluginDeclaration
