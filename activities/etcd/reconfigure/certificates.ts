import { basename, dirname } from 'node:path/posix'
import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { uploadFile } from '../upgrade/upload.ts'
import { hasRoom } from '../../host/inspect/room.ts'
import { unlessProblems } from '../../common/answer.ts'
import { RefusedError } from '../../common/failure.ts'
import { keptSuffix, stagedSuffix, tlsFlags, tlsUses } from './certificate-settings.ts'
import { readNewFiles, readTlsPaths } from './new-files.ts'
import { shellScript } from '../../common/shell-script.ts'
import { etcdHost, onHostInput, runScript } from '../host/etcd-host.ts'

const input = onHostInput.extend({
  settings: z
    .record(z.string(), z.string())
    .default({})
    .describe('Settings that change together with the certificates, by flag; "" removes one'),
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
  title: 'bring new certificates to a host',
  doc: "Uploads new certificates and keys from the worker's machine to a host. Each file gets a temporary name beside the file that it will replace, so etcd does not use it yet. It gets the owner and mode of the present file. Without a present file, only etcd's user can read a key.",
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
      requires: 'Each new file replaces one that a setting of etcd names, in a writable directory.',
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
    for (const { from, to, sha256 } of files)
      await uploadFile(host.remote, {
        from,
        to: `${to}${suffix}`,
        sha256,
        mode: '0600',
        signal: context.signal,
      })
    const keys = new Set(tlsUses.map(({ key }) => key))
    const words = files.flatMap(({ to, flags }) => [
      to,
      flags.some((flag) => keys.has(flag)) ? '0600' : '0644',
    ])
    await runScript(host, ownScript, ['own', host.layout.dataDir, suffix, ...words])
    return { files: files.map(({ to }) => to) }
  },
})

export const certificatesPut = defineAction({
  name: 'etcd.certificates.put',
  title: 'put the new certificates in place',
  doc: 'Puts the files in place that this run has uploaded to a host, and keeps the former ones for etcd.certificates.restore. A running etcd uses a new certificate for new connections at once. It reads a new authority only when it starts.',
  ...shared,
  run: (asked, context) => rename(context, asked, putScript),
})

export const certificatesRestore = defineAction({
  name: 'etcd.certificates.restore',
  title: 'put the former certificates back',
  doc: 'Restores the certificates of a host that this run replaced. Does nothing if it replaced none.',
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

const ownScript = shellScript('etcd/reconfigure/own-certificates.sh')

const putScript = shellScript('etcd/reconfigure/put-certificates.sh')

const restoreScript = shellScript('etcd/reconfigure/restore-certificates.sh')
