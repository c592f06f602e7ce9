import { z } from 'zod'
import type { SectionSource } from '../plugin/inventory-section.ts'
import { absolute, file, port, text } from '../plugin/keys.ts'
import { managerNames } from './managers.ts'

const scheme = z.enum(['http', 'https'])
const argv = z.array(z.string()).min(1).describe('A command as a list of arguments. It runs without a shell.')

const service = z.strictObject({
  manager: z
    .enum(['systemd', 'docker', 'supervise', 'static-pod', 'script'])
    .describe(
      'The service manager that runs etcd. Default: "systemd", unless the other keys imply a different one.',
    )
    .optional(),
  unit: text.describe('For systemd: the unit. Default: "etcd.service".').optional(),
  sighup: z
    .boolean()
    .describe(
      'For systemd: whether to send SIGHUP to a stopping etcd once it has closed its log and database. This skips its one-second wait for peers. Default: true.',
    )
    .optional(),
  container: text.describe('For docker: the container. Default: "etcd".').optional(),
  directory: absolute.describe('For supervise: the service directory.').optional(),
  manifest: absolute
    .describe(
      'For static-pod: the manifest in the static pod directory of the kubelet. It also contains the etcd configuration, so "config" is not used. Default: "/etc/kubernetes/manifests/etcd.yaml".',
    )
    .optional(),
  start: argv.optional(),
  stop: argv.optional(),
  status: argv.describe('Must exit with code 0 if etcd is running and 3 if it is not.').optional(),
  enable: argv.describe('Undoes "disable".').optional(),
  disable: argv
    .describe(
      'Must prevent both "start" and a reboot from starting etcd. Quorate runs sync after this command and after "enable".',
    )
    .optional(),
  log: absolute
    .describe(
      'For script and supervise: the etcd log file, which is quoted in errors when etcd fails to start.',
    )
    .optional(),
})

const etcd = z.strictObject({
  scheme: scheme.describe('The URL scheme for clients and peers. Default: http.').optional(),
  address: text.describe('The address for peers and clients. Default: the address of the host.').optional(),
  peerScheme: scheme.describe('The scheme for peers, if different from "scheme".').optional(),
  clientAddress: text
    .describe(
      'The address for clients, if different from "address". A loopback address means the host itself.',
    )
    .optional(),
  clientPort: port.describe('The client port. Default: 2379.').optional(),
  peerPort: port.describe('The peer port. Default: 2380.').optional(),
  metricsUrl: z
    .string()
    .max(300)
    .regex(/^https?:\/\/[^\s/@?#]+:\d{1,5}\/?$/)
    .describe(
      "Where a member serves metrics if its client port serves only gRPC, such as http://0.0.0.0:2381. The address 0.0.0.0 stands for each member's own. Default: from its settings, which needs SSH, or the port that k3s, RKE2 or Talos uses.",
    )
    .optional(),
  dataDir: absolute.describe('The data directory. Default: /var/lib/etcd.').optional(),
  walDir: absolute
    .describe('The write-ahead log directory, if etcd uses a dedicated one (wal-dir).')
    .optional(),
  mounts: z
    .record(absolute, absolute)
    .describe(
      'Maps host directories to the paths under which etcd sees them, for example in a container. With the docker manager, mounts are read from the container.',
    )
    .optional(),
  owner: z
    .string()
    .regex(/^[A-Za-z0-9_][A-Za-z0-9_.-]*:[A-Za-z0-9_][A-Za-z0-9_.-]*$/)
    .describe(
      'The owner of the data as USER:GROUP. Used when restoring a cluster. Only needed if the owner cannot be determined from a data directory or systemd unit.',
    )
    .optional(),
  binDir: absolute
    .describe(
      'The directory that contains etcd, etcdctl and etcdutl. For static pods, a run installs them in the work directory.',
    )
    .optional(),
  versionsDir: absolute
    .describe(
      'The directory where upgrades install each etcd version. binDir, or each binary in binDir, becomes a symlink to one of the installed versions. Default: lib/quorate-etcd next to binDir.',
    )
    .optional(),
  service: service.describe('How etcd is started and stopped.').optional(),
  config: z
    .strictObject({
      format: z
        .enum(['environment', 'yaml', 'unit', 'script'])
        .describe('The format of the file. Default: environment.')
        .optional(),
      path: absolute.describe('The path of the file. Default: /etc/default/etcd.').optional(),
    })
    .describe('The etcd configuration file.')
    .optional(),
})

const fileHost = z.string().describe('The host that has the file.')
const filePath = absolute.describe('The path of the file.')

const after = z
  .strictObject({
    haproxy: z
      .array(
        z.strictObject({
          host: fileHost,
          path: filePath,
          backend: text.describe('The name of the backend.'),
          reload: argv,
        }),
      )
      .describe('HAProxy backends that list the members.')
      .default([]),
    kubeApiserver: z
      .array(
        z.strictObject({
          host: fileHost,
          kind: z
            .enum(['manifest', 'unit'])
            .describe('Whether the file is a static pod manifest or a systemd unit.'),
          path: filePath,
          // Not needed for a static manifest, because the kubelet notices the change.
          restart: argv.exactOptional(),
        }),
      )
      .describe('API servers whose --etcd-servers lists the members.')
      .default([]),
    firewall: z
      .strictObject({
        path: filePath,
        reload: argv,
        clients: z
          .array(z.string())
          .describe('The addresses and networks that can connect to the client port.')
          .default([]),
      })
      .describe("An nftables file with rules for etcd's ports, on every host with a member.")
      .exactOptional(),
    hostsFile: z
      .array(z.strictObject({ host: fileHost, path: filePath }))
      .describe('Hosts files that list the members.')
      .default([]),
    patroni: z
      .array(z.strictObject({ host: fileHost, path: filePath }))
      .describe(
        'The configuration file or directory of each Patroni server, whose etcd3.hosts lists the members.',
      )
      .exactOptional(),
    prometheus: z
      .array(
        z.strictObject({
          host: fileHost,
          path: filePath,
          port: port.describe('The metrics port. Default: the client port.').exactOptional(),
        }),
      )
      .describe('Prometheus target files (file_sd).')
      .default([]),
  })
  .describe('External systems that need to know the member list of the cluster.')

const managed = z
  .strictObject({
    by: z
      .enum(managerNames)
      .describe('The program that manages etcd. Use "other" for an operator or a Helm chart.'),
    workHost: text.describe(
      'The host that verifies and restores snapshots. It needs the etcd binaries in its etcd.binDir.',
    ),
    loadBalanced: z
      .boolean()
      .describe(
        'Whether the only entry under "members" is an address that leads to any member, such as a Service.',
      )
      .exactOptional(),
    saveToken: z
      .boolean()
      .describe(
        'For k3s and RKE2 over SSH: whether backups include the server token. Requires backup.recipients, and is then the default. If true, a drill fails without the token.',
      )
      .exactOptional(),
  })
  .describe('Set if another program controls the processes and the membership.')

export const sharedKeys = { etcd: etcd.describe('How etcd is installed.').optional() }

export const clusterKeys = {
  ...sharedKeys,
  binaries: file(
    'A directory with one subdirectory of binaries per etcd version (default: binaries)',
  ).optional(),
  after: after.optional(),
  managed: managed.optional(),
}

export type EtcdSource = z.output<typeof etcd>
export type AfterSource = z.output<typeof after>
export type EtcdInventory = SectionSource<typeof sharedKeys, typeof clusterKeys>
export type EtcdClusterSource = EtcdInventory['clusters'][string]
