import { basename, dirname } from 'node:path/posix'
import { z } from 'zod'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { uploadFile } from '../../config/binaries/upload.ts'
import { hasRoom } from '../../../host/inspect/room.ts'
import { unlessProblems } from '../../../common/answer.ts'
import { RefusedError } from '../../../common/failure.ts'
import { keptSuffix, stagedSuffix, tlsFlags, tlsUses } from './certificate-settings.ts'
import { readNewFiles, readTlsPaths } from './new-files.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { etcdHost, onHostInput, runScript } from '../../access/host/etcd-host.ts'
import { sha256Of } from '../../../common/sha256.ts'

const input = onHostInput.extend({
  settings: z
    .record(z.string(), z.string())
    .default({})
    .describe('Settings that change together with the certificates, keyed by flag; "" removes a setting'),
})
type Input = z.output<typeof input>

const shared = {
  effect: 'change',
  subject: ['host', 'cluster'],
  input,
  output: z.strictObject({ files: z.array(z.string()).describe('Final paths of the files') }),
  example: { cluster: 'demo', host: 'host-1' },
} as const

export const certificatesStage = defineAction({
  name: 'etcd.certificates.stage',
  title: 'copy new certificates to a host',
  doc: "Uploads new certificates and keys from the worker's machine to a host. Each file is staged under a temporary name next to the file that it will replace, so etcd does not use it yet. The staged file gets the owner and mode of the current file. If there is no current file, a key is readable only by etcd's user.",
  needs: ['host'],
  ...shared,
  input: input.extend({
    directory: z
      .string()
      .describe("Directory on the worker's machine with one subdirectory of files for each host"),
  }),
  example: { ...shared.example, directory: '/secure/pki' },
  preconditions: [
    {
      name: 'certificates-have-places',
      requires:
        'Each new file corresponds to a path in the etcd configuration, and its directory is writable.',
      inputs: ['cluster', 'host', 'settings', 'directory'],
      establishedBy: ['inventory.address'],
      check: async (asked, context) => {
        const { remote, files, problems } = await planFiles(asked, context)
        const needs = files.map(({ to, bytes }) => ({
          directory: dirname(to),
          what: basename(to),
          bytes: 2 * bytes.length,
        }))
        return problems.length > 0 ? unlessProblems(problems) : hasRoom(remote, needs)
      },
    },
  ],
  run: async (asked, context) => {
    const { files, problems, ...host } = await planFiles(asked, context)
    if (problems.length > 0)
      throw new RefusedError(problems.join(' '), { precondition: 'certificates-have-places' })
    const suffix = stagedSuffix(context.run)
    const upload = { mode: '0600', signal: context.signal }
    for (const { from, to, bytes } of files)
      await uploadFile(host.remote, { ...upload, from, to: `${to}${suffix}`, sha256: sha256Of(bytes) })
    const keys = new Set<string>(tlsUses.map(({ key }) => key))
    const modeOf = (flags: readonly string[]) => (flags.some((flag) => keys.has(flag)) ? '0600' : '0644')
    const words = files.flatMap(({ to, flags }) => [to, modeOf(flags)])
    await runScript(host, ownScript, ['own', host.layout.dataDir, suffix, ...words])
    return { files: files.map(({ to }) => to) }
  },
})

export const certificatesPut = defineAction({
  name: 'etcd.certificates.put',
  title: 'install the new certificates',
  doc: 'Installs the files that this run uploaded to a host, and saves the old ones for etcd.certificates.restore. A running etcd immediately uses a new certificate for new connections, but only loads a new CA at startup.',
  needs: ['host', 'process'],
  ...shared,
  run: (asked, context) => rename(context, asked, putScript),
})

export const certificatesRestore = defineAction({
  name: 'etcd.certificates.restore',
  title: 'restore the old certificates',
  doc: 'Restores the certificates that this run replaced on a host. Does nothing if no certificates were replaced.',
  needs: ['host', 'process'],
  ...shared,
  run: (asked, context) => rename(context, asked, restoreScript),
})

async function planFiles(asked: Input & { readonly directory: string }, context: ActionContext) {
  const host = etcdHost(asked, context)
  const { next } = await readTlsPaths(host, asked.settings)
  return { ...host, ...(await readNewFiles(asked.directory, host.name, next)) }
}

async function rename(context: ActionContext, asked: Input, script: string) {
  const host = etcdHost(asked, context)
  const { now, next } = await readTlsPaths(host, asked.settings)
  const paths = tlsFlags.flatMap((flag) => [now.get(flag) ?? [], next.get(flag) ?? []].flat())
  const words = ['certificates', stagedSuffix(context.run), keptSuffix(context.run), ...new Set(paths)]
  return { files: (await runScript(host, script, words)).stdout.split('\n').filter(Boolean) }
}

const ownScript = shellScript('etcd/operations/reconfigure/own-certificates.sh')

const putScript = shellScript('etcd/operations/reconfigure/put-certificates.sh')

const restoreScript = shellScript('etcd/operations/reconfigure/restore-certificates.sh')
