import { z } from 'zod'
import { parseBytes } from '../util/duration.ts'
import { backupSchema } from './backup-settings.ts'
import { timeoutsSchema } from './timeouts.ts'
import { absolute, file, port, text } from '../plugin/keys.ts'
import { sectionKeys } from './sections.ts'

/** The schema of an inventory file. Keys are optional if they have a default or can be set in `defaults`. */

/** Matches a valid host or cluster name. */
export const validName = /^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$/
export const named = z
  .string()
  .regex(validName, { error: 'A name can contain only letters, digits, ".", "_" and "-".' })

const labels = z.record(named, named)

/** The maximum size of `vars`. An action receives all host and cluster variables in one environment variable. */
export const maxVarsLength = 16_384

/** Matches a valid variable name. */
export const validVariable = /^[A-Za-z_]\w*$/

const vars = z
  .record(
    z.string().regex(validVariable, {
      error: 'A variable name can contain only letters, digits and "_", and cannot start with a digit.',
    }),
    z.unknown().pipe(z.json()),
  )
  .refine((values) => JSON.stringify(values).length <= maxVarsLength, {
    error: `The variables of a host, group or cluster cannot exceed ${maxVarsLength} characters as JSON.`,
  })
  .describe(
    'Custom values for expressions and custom actions. They are stored in runs and the audit log, so use env:NAME or file:PATH for secrets.',
  )

const group = z.union([
  z.array(z.string()),
  z.strictObject({
    hosts: z.array(z.string()).describe('The hosts of the group.'),
    vars: vars.describe('Variables for each host of the group that does not set them itself.').optional(),
    overrides: z
      .array(z.string())
      .describe("The groups whose values give way to this group's, on hosts that are in both.")
      .optional(),
  }),
])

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
    .enum(['ssh2', 'openssh', 'none', 'local'])
    .describe(
      '"ssh2": the built-in client, which does not read any SSH configuration. "openssh": the ssh command on the worker\'s machine, with its configuration. Use it for certificates, hardware keys and ProxyCommand. "none": no login, for a member of a managed cluster. "local": the worker\'s own machine, for backups and as a work host. Default: "ssh2".',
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

const bandwidthRule = {
  error: 'This must be a number of bytes per second with a unit, such as 50MB. The minimum is 1MB.',
}

const timeouts = timeoutsSchema.describe('How long to wait for slow members and hosts.').optional()

const hookName = z.string().regex(/^[a-z][a-z0-9.-]{0,99}$/, { error: 'Expected the name of a runbook.' })

const hook = (when: string) =>
  z
    .union([hookName, z.array(hookName).max(10)], 'Expected the name of a runbook, or a list of up to 10.')
    .describe(`The runbook, or runbooks, to call ${when}.`)
    .optional()

const hooks = z
  .strictObject({
    beforeRun: hook('before the first change of a disruptive run'),
    beforeMember: hook('before a member is taken out of service'),
    afterMember: hook('once a member is healthy again, or has come into service'),
    afterRun: hook('at the end of a disruptive run that has begun its changes'),
  })
  .describe(
    "Runbooks that every run calls. A cluster's key replaces that of the defaults, and [] turns it off.",
  )
  .optional()

export const inventorySchema = z.strictObject({
  inventory: z.literal(1).describe('The version of the format.'),
  defaults: z
    .strictObject({
      ssh: ssh.describe('How to log in over SSH.').optional(),
      workDir: absolute
        .describe('The directory for jobs and backups on each host. Default: /var/lib/quorate.')
        .optional(),
      vars: vars
        .describe('Variables for each host, unless the host or one of its groups sets them.')
        .optional(),
      ...sectionKeys.shared,
      timeouts,
      hooks,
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
        ...sectionKeys.shared,
      }),
    )
    .describe('All hosts, by the names that runbooks use.')
    .default({}),
  groups: z
    .record(named, group)
    .describe(
      'Groups of hosts, by the names that inputs and expressions use. Each is a list of hosts, or a map with "hosts" and "vars".',
    )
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
        ...sectionKeys.cluster,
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
        backup: backupSchema.describe('Where backups are stored, and for how long.').optional(),
        bandwidth: z
          .string(bandwidthRule)
          .refine((given) => (parseBytes(given) ?? 0) >= 1_000_000, bandwidthRule)
          .describe(
            'The maximum bytes per second for copying or backing up cluster data, such as "50MB". Default: no limit.',
          )
          .optional(),
        timeouts,
        hooks,
        probe: z
          .boolean()
          .describe(
            'Whether runs that change the cluster measure its availability by writing and reading the key quorate/probe/RUN.',
          )
          .default(false),
      }),
    )
    .describe('All clusters, by the names that runbooks use.')
    .default({}),
})

export type InventorySource = z.output<typeof inventorySchema>
export type SshSource = z.output<typeof ssh>
export type GroupSource = z.output<typeof group>
export type HostSource = InventorySource['hosts'][string]
export type ClusterSource = InventorySource['clusters'][string]
