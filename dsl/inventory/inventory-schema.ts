import { z } from 'zod'
import { parseBytes } from '../util/duration.ts'
import { backupSchema } from './backup-settings.ts'
import { timeoutsSchema } from './timeouts.ts'

/** The structure of an inventory's source. Keys are optional if they have a default or can be set in `defaults`. */

const port = z.int().min(1).max(65_535)
const absolute = z.string().regex(/^\//, { error: 'A path on a host must be absolute.' })
const argv = z.array(z.string()).min(1).describe('A command as a list of words. It runs without a shell.')
/** A valid name of a host or cluster. */
export const validName = /^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$/
const named = z
  .string()
  .regex(validName, { error: 'A name can have only letters, digits, ".", "_" and "-".' })

const labels = z.record(named, named)

/** An action gets the variables of its host and its cluster in one variable of its environment. */
const maxVarsLength = 16_384

const vars = z
  .record(
    z.string().regex(/^[A-Za-z_]\w*$/, {
      error: 'A variable has only letters, digits and "_", and does not begin with a digit.',
    }),
    z.unknown().pipe(z.json()),
  )
  .refine((values) => JSON.stringify(values).length <= maxVarsLength, {
    error: `The variables of a host or cluster may have at most ${maxVarsLength} characters as JSON.`,
  })
  .describe(
    'Values of your own, for expressions and your actions. Runs and the record keep them: for a secret write env:NAME or file:PATH.',
  )

/** A reference to a secret. */
export const secretReference = /^(env|file):.+/

const sshSecret = z
  .string()
  .regex(secretReference, { error: 'Write a reference to the secret: env:NAME or file:PATH.' })

const sshName = z.string().regex(/^\w[\w.:+-]{0,254}$/, {
  error: 'A name for ssh has at most 255 letters, digits, ".", ":", "+", "_" and "-".',
})

const ssh = z.strictObject({
  transport: z
    .enum(['ssh2', 'openssh'])
    .describe(
      '"ssh2": the built-in client, which reads no SSH configuration. "openssh": the ssh of the worker\'s machine with its configuration, for certificates, hardware keys and ProxyCommand. Default: "ssh2".',
    )
    .optional(),
  alias: sshName.describe('For openssh: the name that you type after ssh. Default: the address.').optional(),
  like: sshName
    .describe(
      'For openssh, without "alias": a name whose SSH settings hold for this host, at its own address.',
    )
    .optional(),
  config: z
    .string()
    .min(1)
    .describe("For openssh: a file in the place of the user's SSH configuration, relative to the inventory.")
    .optional(),
  user: z.string().min(1).optional(),
  port: port.optional(),
  identity: z
    .string()
    .min(1)
    .describe("A private key file on the worker's machine, relative to the inventory.")
    .optional(),
  passphrase: sshSecret.describe('The passphrase of the key: env:NAME or file:PATH.').optional(),
  knownHosts: z.string().min(1).describe('A known_hosts file, relative to the inventory.').optional(),
  via: z.string().describe('The name of a host to connect through.').optional(),
  sudo: z.boolean().describe('Whether commands that change something run with sudo.').optional(),
  sudoPassword: sshSecret.describe('The password for sudo: env:NAME or file:PATH.').optional(),
  copy: z
    .enum(['auto', 'relay'])
    .describe(
      'How data is copied to and from the host. "auto": from host to host with a temporary key in authorized_keys, or else through the worker. "relay": always through the worker, without a key. Default: "auto".',
    )
    .optional(),
})

const service = z.strictObject({
  manager: z
    .enum(['systemd', 'docker', 'supervise', 'static-pod', 'script'])
    .describe('What runs etcd. Default: "systemd", unless the other keys belong to another one.')
    .optional(),
  unit: z.string().min(1).describe('For systemd: the unit. Default: "etcd.service".').optional(),
  sighup: z
    .boolean()
    .describe(
      'For systemd: whether a stopping etcd gets SIGHUP after it has closed its log and its database. The signal ends its wait of one second for peers. Default: true.',
    )
    .optional(),
  container: z.string().min(1).describe('For docker: the container. Default: "etcd".').optional(),
  directory: absolute.describe('For supervise: the service directory.').optional(),
  manifest: absolute
    .describe(
      'For static-pod: the manifest in the folder of the kubelet. It also holds the settings of etcd, so "config" is not used. Default: "/etc/kubernetes/manifests/etcd.yaml".',
    )
    .optional(),
  start: argv.optional(),
  stop: argv.optional(),
  status: argv.describe('Exits with 0 while etcd runs, and with 3 while it does not.').optional(),
  enable: argv.describe('Undoes "disable".').optional(),
  disable: argv.describe('Afterwards neither "start" nor a reboot may start etcd.').optional(),
  log: absolute
    .describe('For script and supervise: the log file of etcd. Messages about a failed start quote it.')
    .optional(),
})

const etcd = z.strictObject({
  scheme: z.enum(['http', 'https']).optional(),
  address: z
    .string()
    .min(1)
    .describe('The address for peers and clients. Default: the address of the host.')
    .optional(),
  peerScheme: z.enum(['http', 'https']).describe('The scheme for peers, if it is not "scheme".').optional(),
  clientAddress: z
    .string()
    .min(1)
    .describe('The address for clients, if it is not "address". A loopback address means the host itself.')
    .optional(),
  clientPort: port.optional(),
  peerPort: port.optional(),
  dataDir: absolute.optional(),
  walDir: absolute
    .describe('The directory of the write-ahead log, where etcd is given one of its own (wal-dir).')
    .optional(),
  mounts: z
    .record(absolute, absolute)
    .describe(
      "Directories of the host that etcd sees under another path, as in a container: the host's path, then etcd's. Containers of the manager docker are asked for theirs.",
    )
    .optional(),
  owner: z
    .string()
    .regex(/^[A-Za-z0-9_][A-Za-z0-9_.-]*:[A-Za-z0-9_][A-Za-z0-9_.-]*$/)
    .describe(
      'The owner of the data as USER:GROUP. Needed only to restore a cluster when neither a data directory nor a systemd unit tells it.',
    )
    .optional(),
  binDir: absolute
    .describe(
      'The directory of etcd, etcdctl and etcdutl. For static pods, a run brings them to the work directory.',
    )
    .optional(),
  versionsDir: absolute
    .describe(
      'Where an upgrade puts each version of etcd. binDir, or each program in it, becomes a link to one. Default: lib/quorate-etcd beside binDir.',
    )
    .optional(),
  service: service.optional(),
  config: z
    .strictObject({
      format: z.enum(['environment', 'yaml', 'unit', 'script']).optional(),
      path: absolute.optional(),
    })
    .describe("The file with etcd's settings.")
    .optional(),
})

const file = (content: string) => z.string().min(1).describe(`${content}, relative to the inventory.`)

const tls = z.strictObject({
  ca: file("File with the CA certificate for the members' certificates"),
  cert: file('File with the client certificate').optional(),
  key: file('File with its private key').optional(),
})

const auth = z.strictObject({
  user: z.string().min(1),
  password: z
    .string()
    .regex(/^(env|file):.+/, { error: 'Write a reference to the password: env:NAME or file:PATH.' }),
})

const after = z
  .strictObject({
    haproxy: z
      .array(z.strictObject({ host: z.string(), path: absolute, backend: z.string().min(1), reload: argv }))
      .describe('HAProxy back ends that list the members.')
      .default([]),
    kubeApiserver: z
      .array(
        z.strictObject({
          host: z.string(),
          kind: z.enum(['manifest', 'unit']),
          path: absolute,
          restart: argv.optional(),
        }),
      )
      .describe('API servers whose --etcd-servers lists the members.')
      .default([]),
    firewall: z
      .strictObject({ path: absolute, reload: argv, clients: z.array(z.string()).default([]) })
      .describe("An nftables file with rules for etcd's ports, on every host with a member.")
      .optional(),
    hostsFile: z
      .array(z.strictObject({ host: z.string(), path: absolute }))
      .describe('hosts files that contain the members.')
      .default([]),
    prometheus: z
      .array(z.strictObject({ host: z.string(), path: absolute, port: port.optional() }))
      .describe('Prometheus target files (file_sd).')
      .default([]),
  })
  .describe('Other systems that must know the members of the cluster.')

const bandwidthRule = { error: 'Write the bytes of one second with their unit, at least 1MB: 50MB.' }

const timeouts = timeoutsSchema.describe('How long to wait for slow members and hosts.').optional()

export const inventorySchema = z.strictObject({
  inventory: z.literal(1).describe('The version of the format.'),
  defaults: z
    .strictObject({ ssh: ssh.optional(), workDir: absolute.optional(), etcd: etcd.optional(), timeouts })
    .describe('Settings for all hosts and clusters that do not override them.')
    .default({}),
  hosts: z
    .record(
      named,
      z.strictObject({
        address: z.string().min(1).describe('The host name or IP address, for SSH and by default for etcd.'),
        labels: labels.describe('Labels by which an input selects hosts: "role: web".').optional(),
        vars: vars.optional(),
        ssh: ssh.optional(),
        workDir: absolute.describe('The directory for jobs and backups on the host.').optional(),
        etcd: etcd.optional(),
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
        labels: labels.describe('Labels by which a fleet selects clusters: "env: prod".').optional(),
        vars: vars.optional(),
        kind: z
          .string()
          .regex(/^[a-z][a-z0-9-]*$/, {
            error: 'A kind has only small letters, digits and dashes: rabbitmq.',
          })
          .describe('What the cluster runs, if it is not etcd: the name of a kind in QUORATE_ACTIONS.')
          .optional(),
        etcd: etcd.optional(),
        members: z.record(named, z.string()).describe('Host names by member name.'),
        spares: z.array(z.string()).describe('Hosts to which a member may move.').default([]),
        leftOut: z
          .array(z.string())
          .describe(
            'Hosts that did not respond when the cluster continued without them. Their etcd must never serve again. They are checked, and fenced when they return.',
          )
          .default([]),
        formerIds: z
          .array(z.string().regex(/^[0-9a-f]+$/, { error: 'A cluster ID must be a hexadecimal number.' }))
          .describe(
            'IDs of the cluster from before it was restored. They identify old data on hosts under leftOut, which are then fenced.',
          )
          .default([]),
        tls: tls.describe('The certificates for connections to members.').optional(),
        auth: auth.describe("A user in etcd's access control.").optional(),
        binaries: file(
          'Directory with one subdirectory of programs for each version of etcd; default: binaries',
        ).optional(),
        backup: backupSchema.describe('Where backups are stored, and for how long.').optional(),
        bandwidth: z
          .string(bandwidthRule)
          .refine((text) => (parseBytes(text) ?? 0) >= 1_000_000, bandwidthRule)
          .describe(
            'The most that a copy or a backup of its data sends in a second: "50MB". Default: no limit.',
          )
          .optional(),
        timeouts,
        probe: z
          .boolean()
          .describe(
            'Whether runs that change the cluster measure its availability, by writing and reading the key quorate/probe/RUN.',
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
export type HostSource = InventorySource['hosts'][string]
export type ClusterSource = InventorySource['clusters'][string]
