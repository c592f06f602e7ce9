import { createHash } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { dirname } from 'node:path/posix'
import { z } from 'zod'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { uploadFile } from '../upgrade/upload.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { forgetJob } from '../../host/ssh/forget-job.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { hasUnit } from './check.ts'
import { onEveryHost } from '../../common/on-every-host.ts'
import { checkHostNeeds } from '../../host/inspect/host-needs.ts'
import { noClusterYet, onMemberHosts } from './preconditions.ts'
import { localPki } from './pki.ts'
import { pkiFiles } from './plan.ts'
import { shellScript } from '../../common/shell-script.ts'
import { systemdUnitOf } from '../managers/systemd.ts'

export const bootstrapPrepare = defineAction({
  name: 'etcd.bootstrap.prepare',
  title: 'prepare the hosts for a new cluster',
  doc: "Creates what etcd needs for its first start on every member's host: the user, an empty data directory with mode 0700, the parent directory of a separate log, the directory of the configuration, and binDir as a link to the version's directory. Uploads the certificates if `pkiFrom` is given; only etcd's user can read the keys. Does not change what exists already. Keeps a copy of each certificate file that it replaces.",
  effect: 'change',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to create'),
    version: z.string().default('').describe('The version that a missing binDir will link to'),
    user: z
      .string()
      .default('')
      .describe(
        'The user that etcd runs as. Default: the user of an existing systemd unit, else "etcd"; without systemd, "etcd" only if that user exists',
      ),
    pki: z.string().default('/etc/etcd/pki').describe('Directory for the certificates on every host'),
    pkiFrom: z
      .string()
      .default('')
      .describe(
        'Directory on the worker\'s machine to upload the certificates from; "" if they exist already',
      ),
  }),
  output: z.strictObject({
    users: z
      .record(z.string(), z.string())
      .describe('The user that etcd will run as, by host; "" for the user who starts it'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 300_000,
  preconditions: [
    noClusterYet,
    onMemberHosts(
      {
        name: 'places-writable',
        requires: 'The directories for the data and the configuration can be written.',
      },
      ({ cluster, host }, context) => {
        const { dataDir, config } = layoutOn(clusterNamed(context.inventory, cluster), host)
        return checkHostNeeds(context.host(host), { writable: [dataDir, dirname(config.path)] })
      },
    ),
  ],
  run: async ({ cluster: name, version, user, pki, pkiFrom }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const users = await onEveryHost(cluster, async (host) => {
      const layout = layoutOn(cluster, host)
      const wanted = user || (await customaryUser(context.host(host), layout))
      const versioned =
        version === '' || layout.versionsDir === undefined ? '' : `${layout.versionsDir}/${version}`
      const { dataDir, walDir = '', config, binDir } = layout
      const words = [wanted, dataDir, dirname(config.path), binDir, versioned, walDir]
      const argv = ['sh', '-c', prepareScript, 'prepare', ...words]
      const { stdout } = await context.host(host).job(jobKey(context), { argv }, { signal: context.signal })
      const owner = stdout.trim().split('\n').at(-1) ?? ''
      if (pkiFrom !== '') await uploadPki({ context, host, owner, pki, pkiFrom })
      return [host, owner] as const
    })
    return { users: Object.fromEntries(users) }
  },
})

/**
 * Returns the default user for etcd. Under systemd that is the user of an existing unit (root if it names none), else
 * `etcd`. Without systemd it is "?", which lets `prepareScript` choose.
 */
async function customaryUser(host: RemoteHost, { service }: EtcdLayout): Promise<string> {
  const unit = systemdUnitOf(service)
  if (unit === undefined) return '?'
  if (!(await hasUnit(host, unit))) return 'etcd'
  const argv = ['systemctl', 'show', '--property=User', '--', unit]
  const { stdout } = await host.exec({ reads: true, argv, privileged: true })
  return stdout.trim().replace(/^User=/, '') || 'root'
}

interface PkiUpload {
  readonly context: ActionContext
  readonly host: string
  readonly owner: string
  readonly pki: string
  readonly pkiFrom: string
}

async function uploadPki({ context, host, owner, pki, pkiFrom }: PkiUpload): Promise<void> {
  const { of, shared } = localPki(context.inventory, pkiFrom, host)
  const staging = `${pki}.quorate-${context.run.key}`
  for (const name of pkiFiles) {
    const own = await stat(of(name)).catch(() => undefined)
    const from = own === undefined && name === 'ca.crt' ? shared : of(name)
    const sha256 = createHash('sha256')
      .update(await readFile(from))
      .digest('hex')
    const mode = name.endsWith('.key') ? '0600' : '0644'
    await uploadFile(context.host(host), {
      from,
      to: `${staging}/${name}`,
      sha256,
      mode,
      signal: context.signal,
    })
  }
  const argv = ['sh', '-c', placePkiScript, 'pki', staging, pki, owner, context.run.key, ...pkiFiles]
  const key = jobKey(context, 'pki')
  await context.host(host).job(key, { argv }, { signal: context.signal })
  // A retry for another host uploads the files again, and then has to put them in place again.
  await forgetJob(context.host(host), key)
}

const prepareScript = shellScript('etcd/bootstrap/prepare.sh')

const placePkiScript = shellScript('etcd/bootstrap/place-pki.sh')
