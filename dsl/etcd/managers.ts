import { etcdutlSteps, rancherSteps, talosSteps } from './restore-steps.ts'

export const managerNames = ['k3s', 'rke2', 'talos', 'other'] as const
export type ManagerName = (typeof managerNames)[number]

/** A program that controls the processes and the membership of an etcd cluster. */
interface ManagingProgram {
  readonly title: string
  /** How to restart, replace and upgrade members with it. */
  readonly procedure: string
  /** Set for k3s and RKE2: the default directory that holds `token` and `db/etcd`. */
  readonly serverDirectory?: string
  /** Where its etcd may serve metrics to other machines, if the client port serves only gRPC. */
  readonly metricsUrl?: string
  /** The steps that restore a snapshot. See `ExportedFiles` for the arguments. */
  restore(file: string, tokenFile: string, dataDirs?: readonly string[]): readonly string[]
}

/** The metrics port needs `etcd-expose-metrics`. Source: k3s, `listenMetricsURLs` in pkg/etcd/etcd.go. */
const rancher = (title: string, name: 'k3s' | 'rke2', unit: string): ManagingProgram => ({
  title,
  procedure: `To restart a member, restart ${unit} on its node. To replace one, move the data of its node's local volumes, delete its Node object and join a new server. To upgrade etcd, upgrade ${title}. To regain quorum, stop all servers, copy server/db on each, and use \`${name} server --cluster-reset --server=\` on the one with the newest data: writes that only the others have are lost. See https://docs.${name}.io.`,
  serverDirectory: `/var/lib/rancher/${name}/server`,
  metricsUrl: 'http://0.0.0.0:2381',
  restore: (file, tokenFile, dataDirs = []) => rancherSteps(name, unit, { file, tokenFile, dataDirs }),
})

export const managingPrograms: Readonly<Record<ManagerName, ManagingProgram>> = {
  k3s: rancher('k3s', 'k3s', 'k3s'),
  rke2: rancher('RKE2', 'rke2', 'rke2-server'),
  // Sources: "Resetting a Machine", and "Upgrading Talos Linux" of 1.7, in the Talos documentation. `EtcdClientHTTPPort`
  // in pkg/machinery/constants/constants.go of Talos 1.14.
  talos: {
    title: 'Talos',
    procedure:
      'To restart a member, use `talosctl reboot`. To replace one, use `talosctl etcd remove-member`, and add a control plane node. Save the local volumes of a node before any `talosctl reset`, which erases them. To upgrade etcd, use `talosctl upgrade`; before Talos 1.8, that erases them too unless you add --preserve. See "etcd Maintenance" and "Disaster Recovery" in the Talos documentation.',
    metricsUrl: 'https://0.0.0.0:2383',
    restore: (file, tokenFile, dataDirs = []) => talosSteps({ file, tokenFile, dataDirs }),
  },
  other: {
    title: 'another program',
    procedure:
      'Restart, replace and upgrade members through that program, such as its operator or Helm chart.',
    restore: (file, tokenFile, dataDirs = []) => etcdutlSteps({ file, tokenFile, dataDirs }),
  },
}

export const procedureOf = (by: ManagerName): string =>
  `Its members are managed by ${managingPrograms[by].title}. ${managingPrograms[by].procedure}`
