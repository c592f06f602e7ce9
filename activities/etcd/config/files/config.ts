import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { makeCertificates, findMissingCertificates } from './pod-certificates.ts'
import { restoreManifest, writeManifest } from './manifest-write.ts'
import { settingsIn } from './config-file.ts'
import { planConfig, planSettings } from './config-plan.ts'
import {
  configWritable,
  initialClusterGiven,
  memberConfigurable,
  settingsChangeable,
} from './preconditions.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { type EtcdHost, etcdHost, onHostInput, runScript } from '../../access/host/etcd-host.ts'
import { readOutput } from '../../access/host/ask.ts'
import { createLogFiles } from './log-files.ts'
import { savedSettings } from './saved-settings.ts'

const written = z.strictObject({
  path: z.string().describe('Path of the configuration file'),
  changed: z.boolean().describe('True if the file was changed'),
})
const settings = z
  .record(z.string(), z.string())
  .describe(
    'Settings keyed by flag name without the leading dashes, such as quota-backend-bytes. An empty value removes a setting',
  )

export const configWrite = defineAction({
  name: 'etcd.config.write',
  title: "write etcd's configuration",
  doc: "Writes a member's configuration on a host, in the format specified in the inventory: an environment file, etcd's YAML, or flags in a systemd unit or start script. Starts from the existing file. If the host has no file, starts from the file on the `from` host and copies that file's mode and owner. Sets the name, the URLs, the initial cluster, and the data and WAL directories as etcd sees them on that host. URLs keep their schemes and any additional ports. The peer URLs are taken from the member's entry in the initial cluster. Settings that must match on all members are copied from the `from` host. For a static pod on a host with no etcd certificates, generates the certificates with kubeadm on another member's host. Outside a container, creates the missing files of log-outputs for etcd's user. Preserves certificates, the token, all other settings and comments. Saves a copy of the previous file for etcd.config.restore.",
  effect: 'change',
  needs: ['host', 'process'],
  names: { member: 'anyMember', from: 'host' },
  subject: ['host', 'member'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member that will run on the host'),
    host: z.string().describe('The host to write the file on'),
    from: z
      .string()
      .optional()
      .describe("A host whose file is used as a template, such as the member's previous host. Default: none"),
    saved: savedSettings
      .optional()
      .describe('Settings from a backup, as recover.plan returns them. They replace `from`'),
    initialCluster: z
      .string()
      .optional()
      .describe('Comma-separated NAME=PEER-URL for every member. Default: the current membership'),
    state: z
      .enum(['new', 'existing'])
      .default('existing')
      .describe('"new" to bootstrap a cluster, "existing" to join one'),
    token: z.string().optional().describe('The initial cluster token. Default: the one in the template'),
    settings: settings.default({}),
  }),
  output: written,
  example: { cluster: 'demo', member: 'etcd-1', from: 'host-1', host: 'host-4' },
  preconditions: [initialClusterGiven, configWritable, memberConfigurable],
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    const { text, format, before } = await planConfig(host.cluster, asked, context)
    const missing = await findMissingCertificates(host, settingsIn(format, text))
    if (missing) await makeCertificates(host, missing)
    const template =
      before === undefined && host.layout.config.format !== 'manifest' && !asked.saved?.host && asked.from
    const rights = template ? await readRights(etcdHost({ ...asked, host: template }, context)) : ''
    const result = await write(host, text, before, rights)
    await createLogFiles(host, settingsIn(format, text))
    return result
  },
})

export const configSet = defineAction({
  name: 'etcd.config.set',
  title: "change settings in etcd's configuration",
  doc: "Changes the given settings in etcd's configuration on a host and preserves all others. The changes take effect the next time etcd starts. Saves a copy of the previous file for etcd.config.restore.",
  effect: 'change',
  needs: ['host', 'process'],
  subject: ['host', 'cluster'],
  input: onHostInput.extend({ settings }),
  output: written.extend({
    before: z
      .record(z.string(), z.string())
      .describe('The previous values of these settings, omitting any that were not set'),
  }),
  example: { cluster: 'demo', host: 'host-1', settings: { 'quota-backend-bytes': '8589934592' } },
  preconditions: [configWritable, settingsChangeable],
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    const { former, known, text } = await planSettings(host, asked.settings)
    const before = [...known].filter(([flag]) => flag in asked.settings)
    return { ...(await write(host, text, former)), before: Object.fromEntries(before) }
  },
})

export const configRestore = defineAction({
  name: 'etcd.config.restore',
  title: "restore etcd's previous config file",
  doc: 'Restores the configuration file that was on the host before this run changed it. Removes the file if this run created it. Does nothing if this run did not change the file.',
  effect: 'change',
  needs: ['host', 'process'],
  subject: ['host', 'cluster'],
  input: onHostInput,
  output: z.strictObject({ path: z.string().describe('Path of the configuration file') }),
  example: { cluster: 'demo', host: 'host-4' },
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    if (host.layout.config.format === 'manifest') await restoreManifest(host)
    else await runScript(host, restoreScript, wordsFor(host))
    return { path: host.layout.config.path }
  },
})

async function write(host: EtcdHost, text: string, before: string | undefined, rights = '') {
  if (host.layout.config.format === 'manifest') await writeManifest(host, { text, before })
  else await runScript(host, writeScript, wordsFor(host).toSpliced(3, 0, rights), { stdin: text })
  return { path: host.layout.config.path, changed: text !== before }
}

/** Returns the mode and owner of a host's configuration file, such as `640 root:etcd`. The second `stat` is for BSD. */
async function readRights({ remote, layout: { config } }: EtcdHost): Promise<string> {
  const script = `stat -L -c '%a %U:%G' "$1" 2>/dev/null || stat -L -f '%Lp %Su:%Sg' "$1"`
  return config.format === 'manifest'
    ? ''
    : (await readOutput(remote, config.path, script, [config.path])).trim()
}

/**
 * Returns the arguments for both scripts: the file, this run's copy of it, and a command that reloads systemd's units.
 */
function wordsFor({ layout: { config }, context }: EtcdHost): readonly string[] {
  const reload = config.format === 'unit' ? ['systemctl', 'daemon-reload'] : []
  return ['config', config.path, `${config.path}.quorate-${context.run.key}`, ...reload]
}

const writeScript = shellScript('etcd/config/files/write-config.sh')

const restoreScript = shellScript('etcd/config/files/restore-config.sh')
