import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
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
import { shellScript } from '../../common/shell-script.ts'
import { type EtcdHost, etcdHost, onHostInput, runScript } from '../host/etcd-host.ts'
import { readOutput } from '../host/ask.ts'

const written = z.strictObject({
  path: z.string().describe('The file'),
  changed: z.boolean().describe('True if the file has changed'),
})
const settings = z
  .record(z.string(), z.string())
  .describe('Settings by flag without dashes, such as quota-backend-bytes; "" removes a setting')

export const configWrite = defineAction({
  name: 'etcd.config.write',
  title: "write etcd's configuration",
  doc: "Writes the configuration of a member on a host, in the format that the inventory names: an environment file, etcd's YAML, or flags in a systemd unit or start script. Starts from the existing file, or else from the file of `from`, with its mode and owner. Sets the name, the URLs, the initial cluster, and the directories of data and log as etcd there sees them. The URLs keep their schemes and further ports; the peer URLs are those of the member in the initial cluster. Copies from `from` the settings that must not differ between members. For a static pod on a host that has no certificates for etcd, lets kubeadm on a member's host make them. Keeps certificates, the token, all other settings and comments. Keeps a copy of the former file for etcd.config.restore.",
  effect: 'change',
  subject: ['host', 'member'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member that will run there'),
    host: z.string().describe('The host to write on'),
    from: z
      .string()
      .optional()
      .describe('A host whose file is the model, such as the one that the member ran on; none by default'),
    initialCluster: z
      .string()
      .optional()
      .describe('NAME=PEER-URL of every member, separated by commas; the current membership by default'),
    state: z
      .enum(['new', 'existing'])
      .default('existing')
      .describe('"new" if etcd forms a cluster, "existing" if it joins one'),
    token: z.string().optional().describe('Token of the initial cluster; that of the model by default'),
    settings: settings.default({}),
  }),
  output: written,
  example: { cluster: 'demo', member: 'etcd-1', from: 'host-1', host: 'host-4' },
  preconditions: [initialClusterGiven, configWritable, memberConfigurable],
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    const { text, format, before } = await planConfig(host.cluster, asked, context)
    const missing = await findMissingCertificates(
      host.cluster,
      host.name,
      settingsIn(format, text),
      context.host,
    )
    if (missing) await makeCertificates(host, missing)
    const isCopy = before === undefined && asked.from && host.layout.config.format !== 'manifest'
    return write(
      host,
      text,
      before,
      isCopy ? await readRights(etcdHost({ ...asked, host: asked.from ?? '' }, context)) : '',
    )
  },
})

export const configSet = defineAction({
  name: 'etcd.config.set',
  title: "change settings in etcd's configuration",
  doc: 'Changes some settings in the configuration of etcd on a host and keeps all others. etcd uses them from its next start on. Keeps a copy of the former file for etcd.config.restore.',
  effect: 'change',
  subject: ['host', 'cluster'],
  input: onHostInput.extend({ settings }),
  output: written.extend({
    before: z
      .record(z.string(), z.string())
      .describe('The former values of these settings, without those that were not set'),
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
  title: "put etcd's former configuration back",
  doc: 'Restores the configuration file that was on the host before this run changed it, or removes the file if there was none. Does nothing if this run did not change it.',
  effect: 'change',
  subject: ['host', 'cluster'],
  input: onHostInput,
  output: z.strictObject({ path: z.string().describe('The file') }),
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

/** Returns the mode and the owner of a host's configuration, as `640 root:etcd`. The second form is that of BSD. */
async function readRights({ remote, layout: { config } }: EtcdHost): Promise<string> {
  const script = `stat -L -c '%a %U:%G' "$1" 2>/dev/null || stat -L -f '%Lp %Su:%Sg' "$1"`
  return config.format === 'manifest'
    ? ''
    : (await readOutput(remote, config.path, script, [config.path])).trim()
}

/** Returns the arguments of both scripts: the file, its copy for this run, and a command that makes systemd reload its units. */
function wordsFor({ layout: { config }, context }: EtcdHost): readonly string[] {
  const reload = config.format === 'unit' ? ['systemctl', 'daemon-reload'] : []
  return ['config', config.path, `${config.path}.quorate-${context.run.key}`, ...reload]
}

const writeScript = shellScript('etcd/config/write-config.sh')

const restoreScript = String.raw`
path=$1; kept=$2; shift 2
if [ -e "$kept" ]; then mv "$kept" "$path" || exit 1
elif [ -e "$kept.none" ]; then rm -f "$path" && rm -f "$kept.none" || exit 1; fi
"$@"
`
