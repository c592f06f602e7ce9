import { z } from 'zod'
import { parseBytes } from '../util/duration.ts'
import { backupSchema } from './backup-settings.ts'
import { timeoutsSchema } from './timeouts.ts'

/** The schema of an inventory file. Keys are optional if they have a default or can be set in `defaults`. */

const text = z.string().min(1)
const scheme = z.enum(['http', 'https'])
const port = z.int().min(1).max(65_535)
const absolute = z.string().regex(/^\//, { error: 'A path on a host must be absolute.' })
const argv = z.array(z.string()).min(1).describe('A command as a list of arguments. It runs without a shell.')
/** Matches a valid host or cluster name. */
export const validName = /^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$/
const named = z
  .string()
  .regex(validName, { error: 'A name can contain only letters, digits, ".", "_" and "-".' })

const labels = z.record(named, named)

/** The maximum size of `vars`. An action receives all host and cluster variables in one environment variable. */
const maxVarsLength = 16_384

const vars = z
  .record(
    z.string().regex(/^[A-Za-z_]\w*$/, {
      error: 'A variable name can contain only letters, digits and "_", and cannot start with a digit.',
    }),
    z.unknown().pipe(z.json()),
  )
  .refine((values) => JSON.stringify(values).length <= maxVarsLength, {
    error: `The variables of a host or cluster cannot exceed ${maxVarsLength} characters as JSON.`,
  })
  .describe(
    'Custom values for expressions and custom actions. They are stored in runs and the audit log, so use env:NAME or file:PATH for secrets.',
  )

/** Matches a secret reference. */
export const secretReference = /^(env|file):.+/

const sshSecret = z
  .string()
  .regex(secretReference, { error: 'This must be a secret reference: env:NAME or file:PATH.' })

const sshName = z.string().regex(/^\w[\w.:+-]{0,254}$/, {
  error:
    'An SSH host name can have at most 255 characters and contain only letters, digits, ".", ":", "+", "_" and "-".',
})

const ssh = z.strictObject({
  transport: z
    .enum(['ssh2', 'openssh'])
    .describe(
      '"ssh2": the built-in client, which does not read any SSH configuration. "openssh": the ssh command on the worker\'s machine, with its configuration. Use it for certificates, hardware keys and ProxyCommand. Default: "ssh2".',
    )
    .optional(),
  alias: sshName.describe('For openssh: the host name to pass to ssh. Default: the address.').optional(),
  like: sshName
    .describe(
      'A host name whose SSH settings are used to connect to the address of this host. Applies only to openssh without "alias".',
    )
    .optional(),
  config: text
    .describe(
      "For openssh: a file to use instead of the user's SSH configuration, relative to the inventory.",
    )
    .optional(),
  user: text.describe('The SSH user. Default: root.').optional(),
  port: port.describe('The SSH port. Default: 22.').optional(),
  identity: text
    .describe("A private key file on the worker's machine, relative to the inventory.")
    .optional(),
  passphrase: sshSecret.describe('The passphrase of the key: env:NAME or file:PATH.').optional(),
  knownHosts: text.describe('A known_hosts file, relative to the inventory.').optional(),
  via: z.string().describe('The name of a jump host to connect through.').optional(),
  sudo: z.boolean().describe('Whether to use sudo to make changes and to read the files of etcd.').optional(),
  sudoPassword: sshSecret.describe('The password for sudo: env:NAME or file:PATH.').optional(),
  copy: z
    .enum(['auto', 'relay'])
    .describe(
      'How data is copied to and from the host. "auto": directly between hosts with a temporary key in authorized_keys, falling back to the worker. "relay": always through the worker, without a key. Default: "auto".',
    )
    .optional(),
})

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
  enable: argv.describe('Undoes "disable". Must flush what it changes.').optional(),
  disable: argv
    .describe(
      'Must prevent both "start" and a reboot from starting etcd, and flush what it changes, for example with sync FILE DIRECTORY.',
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

const file = (content: string) => text.describe(`${content}, relative to the inventory.`)

const tls = z.strictObject({
  ca: file("The CA certificate file for verifying the members' certificates"),
  cert: file('The client certificate file').optional(),
  key: file('The private key file for the client certificate').optional(),
})

const auth = z.strictObject({
  user: text.describe('The etcd user.'),
  password: z
    .string()
    .describe('The password: env:NAME or file:PATH.')
    .regex(/^(env|file):.+/, { error: 'The password must be a secret reference: env:NAME or file:PATH.' }),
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

const bandwidthRule = {
  error: 'This must be a number of bytes per second with a unit, such as 50MB. The minimum is 1MB.',
}

const timeouts = timeoutsSchema.describe('How long to wait for slow members and hosts.').optional()

export const inventorySchema = z.strictObject({
  inventory: z.literal(1).describe('The version of the format.'),
  defaults: z
    .strictObject({
      ssh: ssh.describe('How to log in over SSH.').optional(),
      workDir: absolute
        .describe('The directory for jobs and backups on each host. Default: /var/lib/quorate.')
        .optional(),
      etcd: etcd.describe('How etcd is installed.').optional(),
      timeouts,
    })
    .describe('Settings for all hosts and clusters that do not override them.')
    .default({}),
  hosts: z
    .record(
      named,
      z.strictObject({
        address: text.describe('The host name or IP address, for SSH and by default for etcd.'),
        labels: labels
          .describe('Labels that inputs can use to select hosts, such as "role: web".')
          .optional(),
        vars: vars.optional(),
        ssh: ssh.describe('How to log in over SSH.').optional(),
        workDir: absolute.describe('The directory for jobs and backups on the host.').optional(),
        etcd: etcd.describe('How etcd is installed.').optional(),
      }),
    )
    .describe('All hosts, by the names that runbooks use.')
    .default({}),
  groups: z
    .record(named, z.array(z.string()))
    .describe('Lists of hosts, by the names that inputs and expressions use.')
    .default({}),
  clusters: z
    .record(
      named,
      z.strictObject({
        labels: labels
          .describe('Labels that a fleet can use to select clusters, such as "env: prod".')
          .optional(),
        vars: vars.optional(),
        kind: z
          .string()
          .regex(/^[a-z][a-z0-9-]*$/, {
            error: 'A kind can contain only lowercase letters, digits and dashes, as in rabbitmq.',
          })
          .describe('The system that the cluster runs, if not etcd: the name of a kind in QUORATE_ACTIONS.')
          .optional(),
        etcd: etcd.describe('How etcd is installed.').optional(),
        members: z.record(named, z.string()).describe('Host names by member name.'),
        spares: z.array(z.string()).describe('Hosts that a member can be moved to.').default([]),
        leftOut: z
          .array(z.string())
          .describe(
            'Hosts that were unreachable when the cluster continued without them. etcd must never serve on these hosts again. When such a host comes back online, it is checked and then fenced.',
          )
          .default([]),
        formerIds: z
          .array(z.string().regex(/^[0-9a-f]+$/, { error: 'A cluster ID must be a hexadecimal number.' }))
          .describe(
            'IDs that the cluster had before it was restored. These IDs identify old data on hosts under leftOut. A host with such data is fenced.',
          )
          .default([]),
        tls: tls.describe('The certificates for connections to members.').optional(),
        auth: auth.describe('The user for etcd authentication.').optional(),
        binaries: file(
          'A directory with one subdirectory of binaries per etcd version (default: binaries)',
        ).optional(),
        backup: backupSchema.describe('Where backups are stored, and for how long.').optional(),
        bandwidth: z
          .string(bandwidthRule)
          .refine((given) => (parseBytes(given) ?? 0) >= 1_000_000, bandwidthRule)
          .describe(
            'The maximum bytes per second for copying or backing up cluster data, such as "50MB". Default: no limit.',
          )
          .optional(),
        timeouts,
        probe: z
          .boolean()
          .describe(
            'Whether runs that change the cluster measure its availability by writing and reading the key quorate/probe/RUN.',
          )
          .default(false),
        after: after.optional(),
      }),
    )
    .describe('All clusters, by the names that runbooks use.')
    .default({}),
})

export type InventorySource = z.output<typeof inventorySchema>
export type SshSource = z.output<typeof ssh>
export type EtcdSource = z.output<typeof etcd>
export type AfterSource = z.output<typeof after>
export type HostSource = InventorySource['hosts'][string]
export type ClusterSource = InventorySource['clusters'][string]
