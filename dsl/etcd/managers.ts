export const managerNames = ['k3s', 'rke2', 'talos', 'other'] as const
export type ManagerName = (typeof managerNames)[number]

/** A program that controls the processes and the membership of an etcd cluster. */
interface ManagingProgram {
  readonly title: string
  /** How to restart, replace and upgrade members with it. */
  readonly procedure: string
  /** Set for k3s and RKE2: the default directory that holds `token` and `db/etcd`. */
  readonly serverDirectory?: string
  /** The steps that restore a snapshot. The file names need no quoting. */
  restore(file: string, tokenFile: string): readonly string[]
}

/**
 * Sources: https://docs.k3s.io/cli/etcd-snapshot, "Snapshot Restore Steps", and
 * https://docs.rke2.io/datastore/backup_restore.
 */
const rancher = (title: string, name: string, unit: string, stop: string): ManagingProgram => ({
  title,
  procedure: `To restart a member, restart ${unit} on its node. To replace one, delete its Node object and join a new server. To upgrade etcd, upgrade ${title}. To regain quorum from a survivor, use \`${name} server --cluster-reset\`. See https://docs.${name}.io.`,
  serverDirectory: `/var/lib/rancher/${name}/server`,
  restore: (file, tokenFile) => [
    `Copy ${[file, tokenFile].filter(Boolean).join(' and ')} to /root on the first server.${tokenFile ? '' : ' A newly installed server also needs the original server token (--token).'}`,
    `On every server: ${stop}`,
    `On the first server: ${name} server --cluster-reset --cluster-reset-restore-path=/root/${file} --etcd-s3=false${tokenFile && ` --token-file=/root/${tokenFile}`}`,
    `On the first server: systemctl start ${unit}`,
    `On the other servers, move /var/lib/rancher/${name}/server/db aside, then: systemctl start ${unit}`,
  ],
})

export const managingPrograms: Readonly<Record<ManagerName, ManagingProgram>> = {
  k3s: rancher('k3s', 'k3s', 'k3s', 'systemctl stop k3s'),
  // Stopping the unit leaves etcd running. Source: rancher/rke2#963.
  rke2: rancher('RKE2', 'rke2', 'rke2-server', 'systemctl stop rke2-server && rke2-killall.sh'),
  // Source: https://talos.dev/v1.10/advanced/disaster-recovery.
  talos: {
    title: 'Talos',
    procedure:
      'To restart a member, use `talosctl reboot`. To replace one, use `talosctl reset` or `talosctl etcd remove-member`, and add a control plane node. To upgrade etcd, use `talosctl upgrade`. See "etcd Maintenance" and "Disaster Recovery" in the Talos documentation.',
    restore: (file) => [
      'For every control plane node, which erases its etcd data: talosctl -n NODE reset --graceful=false --reboot --system-labels-to-wipe=EPHEMERAL',
      'Wait until `talosctl -n NODE service etcd` shows the state Preparing on all of them.',
      `For one node: talosctl -n NODE bootstrap --recover-from=./${file}`,
    ],
  },
  // Source: https://etcd.io/docs/v3.6/op-guide/recovery/.
  other: {
    title: 'another program',
    procedure:
      'Restart, replace and upgrade members through that program, such as its operator or Helm chart.',
    restore: (file) => [
      `Stop all members, and pass ${file} to the restore procedure of the managing program.`,
      `If it has none, run this for each member: etcdutl snapshot restore ${file} --name NAME --data-dir DIRECTORY --initial-cluster NAME=PEER_URL,… --initial-advertise-peer-urls PEER_URL`,
    ],
  },
}

export const procedureOf = (by: ManagerName): string =>
  `Its members are managed by ${managingPrograms[by].title}. ${managingPrograms[by].procedure}`
