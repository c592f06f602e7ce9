import { dirname } from 'node:path/posix'
import { z } from 'zod'
import { versionStaged } from '../../../dsl/inventory/cluster-model.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { type Answer, no, yes } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { hasRoom } from '../../host/inspect/room.ts'
import { readEtcdProgram } from './programs.ts'
import { canSwitchImage, restoreImage, switchImage } from './switch-image.ts'
import { hasVersionsDir, isPod, versionDirectory } from './can-stage.ts'
import { shellScript } from '../../common/shell-script.ts'
import { podManifestOf } from '../managers/static-pod.ts'

const input = {
  cluster: z.string().describe('The cluster'),
  host: z.string().describe('The host'),
}

export const binarySwitch = defineAction({
  name: 'etcd.binary.switch',
  title: 'switch to another version of the programs',
  doc: "Makes a host's binDir provide a staged version. If binDir is a link, it then points to VERSIONSDIR/VERSION; otherwise each program in it becomes a link to the staged one. For a static pod, the manifest gets the image of that version. Keeps the former links or programs for etcd.binary.restore. A running etcd is not affected; the next start uses the new version.",
  effect: 'change',
  subject: ['host', 'version'],
  input: z.strictObject({
    ...input,
    version: z
      .string()
      .regex(/^\d+\.\d+\.\d+$/)
      .describe('The version, staged on that host'),
  }),
  output: z.strictObject({
    version: z.string().describe('The version in binDir'),
    former: z.string().describe('The version in binDir before this step; "" if there was none that runs'),
  }),
  example: { cluster: 'demo', host: 'host-1', version: '3.6.16' },
  predict: ({ host, version }, model) => versionStaged(model, host, version),
  preconditions: [
    {
      name: 'programs-replaceable',
      requires:
        'The host has a versionsDir and a writable binDir, or a manifest whose image names a version and whose probes the new one answers.',
      inputs: ['cluster', 'host', 'version'],
      check: ({ cluster, host, version }, context) =>
        canSwitch(context, clusterNamed(context.inventory, cluster), host, version),
    },
    {
      name: 'programs-obtainable',
      requires: 'The version is staged on the host, and runs there.',
      inputs: ['cluster', 'host', 'version'],
      establishedBy: ['etcd.binary.stage', 'etcd.binary.match'],
      check: async ({ cluster, host, version }, context) => {
        const directory = versionDirectory(clusterNamed(context.inventory, cluster), host, version)
        const staged = await readEtcdProgram(context.host(host), directory)
        if (staged?.version === version) return yes
        return no(
          `${directory} on ${host} has no etcd ${version} that runs${staged?.whyNot ? ` (${staged.whyNot})` : ''}: stage it first.`,
        )
      },
    },
  ],
  run: async ({ cluster: name, host, version }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const layout = layoutOn(cluster, host)
    if (isPod(cluster, host))
      return { version, former: await switchImage(context, { host, layout }, version) }
    const present = await readEtcdProgram(context.host(host), layout.binDir)
    await switchPrograms(context, cluster, host, version)
    return { version, former: present?.version ?? '' }
  },
})

/** Answers whether a host can be switched to another version, once that is staged. */
export async function canSwitch(
  context: ActionContext,
  cluster: Cluster,
  host: string,
  version: string,
): Promise<Answer> {
  const layout = layoutOn(cluster, host)
  const remote = context.host(host)
  if (layout.versionsDir === undefined) return hasVersionsDir(cluster, host)
  if (isPod(cluster, host)) return canSwitchImage(remote, layout, version)
  const { binDir } = layout
  const { code } = await remote.exec({ reads: true, argv: ['test', '-L', binDir], privileged: true })
  return hasRoom(remote, [
    { directory: code === 0 ? dirname(binDir) : binDir, what: 'a link to etcd', bytes: 1 },
  ])
}

/** Makes the binDir of a host provide a staged version. */
export async function switchPrograms(
  context: ActionContext,
  cluster: Cluster,
  host: string,
  version: string,
): Promise<void> {
  const { binDir } = layoutOn(cluster, host)
  const remote = context.host(host)
  const words = [binDir, versionDirectory(cluster, host, version), context.run.key]
  const argv = ['sh', '-c', switchScript, 'switch', ...words]
  await remote.job(jobKey(context), { argv }, { signal: context.signal })
  const after = await readEtcdProgram(remote, binDir)
  if (after?.version !== version)
    throw new ActionError(
      `${binDir} on ${host} was switched to ${version}, but has ${after?.version ?? 'no etcd that runs'}.`,
    )
}

export const binaryRestore = defineAction({
  name: 'etcd.binary.restore',
  title: 'switch back to the former version of the programs',
  doc: "Restores a host's binDir as it was before this run switched it. Does nothing if this run did not switch it. The runbook must check first that the cluster version is still the old one.",
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject(input),
  output: z.strictObject({
    version: z.string().describe('The version in binDir; "" if there is none that runs'),
  }),
  example: { cluster: 'demo', host: 'host-1' },
  run: async ({ cluster: name, host }, context) => {
    const layout = layoutOn(clusterNamed(context.inventory, name), host)
    const { binDir } = layout
    const remote = context.host(host)
    if (podManifestOf(layout.service) !== undefined)
      return { version: await restoreImage(context, { host, layout }) }
    const argv = ['sh', '-c', restoreScript, 'restore', binDir, context.run.key]
    await remote.job(jobKey(context), { argv }, { signal: context.signal })
    return { version: (await readEtcdProgram(remote, binDir))?.version ?? '' }
  },
})

const replaceFunction = shellScript('etcd/upgrade/replace-function.sh')

const switchScript = shellScript('etcd/upgrade/switch.sh')

/** Arguments: binDir, the run's key. */
const restoreScript = `${replaceFunction}
bin=$1; mark=quorate-$2
for one in "$bin" "$bin/etcd" "$bin/etcdctl" "$bin/etcdutl"; do
  [ -e "$one.$mark" ] || [ -L "$one.$mark" ] || continue
  replace "$one.$mark" "$one" || { echo "$one could not be put back" >&2; exit 1; }
done
`
