import { basename, dirname } from 'node:path/posix'
import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { uploadFile } from '../upgrade/upload.ts'
import { hasRoom } from '../../host/inspect/room.ts'
import { unlessProblems } from '../../common/answer.ts'
import { readWrittenSettings } from '../config/settings-on-host.ts'
import { RefusedError } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { findTlsPaths } from '../config/mounts.ts'
import { keptSuffix, stagedSuffix, tlsFlags, tlsUses, withChanges } from './certificate-settings.ts'
import { readNewFiles } from './new-files.ts'
import { shellScript } from '../../common/shell-script.ts'

const input = {
  cluster: z.string().describe('The cluster'),
  host: z.string().describe('The host'),
  settings: z
    .record(z.string(), z.string())
    .default({})
    .describe('Settings that change together with the certificates, by flag; "" removes one'),
}
const output = z.strictObject({ files: z.array(z.string()).describe('Final paths of the files') })
const example = { cluster: 'demo', host: 'host-1' }

export const certificatesStage = defineAction({
  name: 'etcd.certificates.stage',
  title: 'bring new certificates to a host',
  doc: "Uploads new certificates and keys from the worker's machine to a host. Each file gets a temporary name beside the file that it will replace, so etcd does not use it yet. It gets the owner and mode of the present file. Without a present file, only etcd's user can read a key.",
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    ...input,
    directory: z
      .string()
      .describe("Directory on the worker's machine with one subdirectory of files for each host"),
  }),
  output,
  example: { ...example, directory: '/secure/pki' },
  preconditions: [
    {
      name: 'certificates-have-places',
      requires: 'Each new file replaces one that a setting of etcd names, in a writable directory.',
      inputs: ['cluster', 'host', 'settings', 'directory'],
      establishedBy: ['inventory.address'],
      check: async (asked, context) => {
        const { remote, all } = await place(context, asked)
        const { files, problems } = await readNewFiles(asked.directory, asked.host, all)
        if (problems.length > 0) return unlessProblems(problems)
        return hasRoom(
          remote,
          files.map(({ to, bytes }) => ({
            directory: dirname(to),
            what: basename(to),
            bytes: 2 * bytes.length,
          })),
        )
      },
    },
  ],
  run: async ({ cluster, host, settings, directory }, context) => {
    const { remote, all, dataDir } = await place(context, { cluster, host, settings })
    const { files, problems } = await readNewFiles(directory, host, all)
    if (problems.length > 0)
      throw new RefusedError(problems.join(' '), { precondition: 'certificates-have-places' })
    const suffix = stagedSuffix(context.run)
    for (const { from, to, sha256 } of files)
      await uploadFile(remote, { from, to: `${to}${suffix}`, sha256, mode: '0600', signal: context.signal })
    const keys = new Set(tlsUses.map(({ key }) => key))
    const words = files.flatMap(({ to, flags }) => [
      to,
      flags.some((flag) => keys.has(flag)) ? '0600' : '0644',
    ])
    const argv = ['sh', '-c', ownScript, 'own', dataDir, suffix, ...words]
    await remote.job(jobKey(context), { argv }, { signal: context.signal })
    return { files: files.map(({ to }) => to) }
  },
})

export const certificatesPut = defineAction({
  name: 'etcd.certificates.put',
  title: 'put the new certificates in place',
  doc: 'Puts the files in place that this run has uploaded to a host, and keeps the former ones for etcd.certificates.restore. A running etcd uses a new certificate for new connections at once. It reads a new authority only when it starts.',
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject(input),
  output,
  example,
  run: async (asked, context) => ({ files: await rename(context, asked, putScript) }),
})

export const certificatesRestore = defineAction({
  name: 'etcd.certificates.restore',
  title: 'put the former certificates back',
  doc: 'Restores the certificates of a host that this run replaced. Does nothing if it replaced none.',
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject(input),
  output,
  example,
  run: async (asked, context) => ({ files: await rename(context, asked, restoreScript) }),
})

interface CertificatesInput {
  readonly cluster: string
  readonly host: string
  readonly settings: Readonly<Record<string, string>>
}

async function place(context: ActionContext, { cluster, host, settings }: CertificatesInput) {
  const layout = layoutOn(clusterNamed(context.inventory, cluster), host)
  const remote = context.host(host)
  const written = (await readWrittenSettings(remote, layout)) ?? new Map<string, string>()
  const now = await findTlsPaths(remote, layout, written)
  const all = await findTlsPaths(remote, layout, withChanges(written, settings))
  return { remote, dataDir: layout.dataDir, now, all }
}

async function rename(context: ActionContext, asked: CertificatesInput, script: string): Promise<string[]> {
  const { remote, now, all } = await place(context, asked)
  const paths = tlsFlags
    .flatMap((flag) => [now.get(flag), all.get(flag)])
    .filter((path) => path !== undefined)
  const words = [stagedSuffix(context.run), keptSuffix(context.run), ...new Set(paths)]
  const argv = ['sh', '-c', script, 'certificates', ...words]
  const { stdout } = await remote.job(jobKey(context), { argv }, { signal: context.signal })
  return stdout.split('\n').filter(Boolean)
}

const ownScript = shellScript('etcd/reconfigure/own-certificates.sh')

const putScript = shellScript('etcd/reconfigure/put-certificates.sh')

const restoreScript = shellScript('etcd/reconfigure/restore-certificates.sh')
