import { dirname } from 'node:path/posix'
import { z } from 'zod'
import { versionStaged } from '../../../dsl/inventory/cluster-model.ts'
import { defineAction } from '../../engine/action/action.ts'
import { type Answer, no, yes } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import { hasRoom } from '../../host/inspect/room.ts'
import { readEtcdProgram } from './programs.ts'
import { canSwitchImage, restoreImage, switchImage } from './switch-image.ts'
import { versionDirectory } from './can-stage.ts'
import { shellScript } from '../../common/shell-script.ts'
import { type EtcdHost, etcdHost, onHostInput, runScript } from '../host/etcd-host.ts'
import { imageAllows, readNextVersion } from './next-version.ts'
import { isPod } from './pod-image.ts'
import { serviceManager } from '../managers/manager.ts'
import { succeeds } from '../host/ask.ts'

export const binarySwitch = defineAction({
  name: 'etcd.binary.switch',
  title: 'switch to another version of the programs',
  doc: "Makes a host's binDir provide a staged version. If binDir is a link, it then points to VERSIONSDIR/VERSION; otherwise each program in it becomes a link to the staged one. For a static pod, the manifest gets the image of that version. Diverts a program of a Debian package, so that an update of the package leaves the link alone. Keeps the former links or programs for etcd.binary.restore. A running etcd is not affected; the next start uses the new version.",
  effect: 'change',
  subject: ['host', 'version'],
  input: onHostInput.extend({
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
        'The host has a writable binDir, or a manifest whose image names a version and whose probes the new one answers. A container has an image of that version.',
      inputs: ['cluster', 'host', 'version'],
      check: (asked, context) => canSwitch(etcdHost(asked, context), asked.version),
    },
    {
      name: 'programs-obtainable',
      requires: 'The version is staged on the host, and runs there.',
      inputs: ['cluster', 'host', 'version'],
      establishedBy: ['etcd.binary.stage', 'etcd.binary.match'],
      check: async ({ cluster, host, version }, context) => {
        const directory = versionDirectory(etcdHost({ cluster, host }, context), version)
        const staged = await readEtcdProgram(context.host(host), directory)
        if (staged?.version === version) return yes
        return no(
          `${directory} on ${host} has no etcd ${version} that runs${staged?.whyNot ? ` (${staged.whyNot})` : ''}: stage it first.`,
        )
      },
    },
  ],
  run: async ({ version, ...where }, context) => {
    const host = etcdHost(where, context)
    if (isPod(host)) return { version, former: await switchImage(host, version) }
    const present = await readEtcdProgram(host.remote, host.layout.binDir)
    await switchPrograms(host, version)
    return { version, former: present?.version ?? '' }
  },
})

/** Answers whether a host can be switched to another version, once that is staged. */
export async function canSwitch(host: EtcdHost, version: string): Promise<Answer> {
  const { binDir, service } = host.layout
  const ofImage = serviceManager(service).hasFixedImage
    ? imageAllows(host, await readNextVersion(host), version)
    : yes
  if (ofImage.is !== 'yes') return ofImage
  if (isPod(host)) return canSwitchImage(host, version)
  const directory = (await succeeds(host.remote, 'test', '-L', binDir)) ? dirname(binDir) : binDir
  return hasRoom(host.remote, [{ directory, what: 'a link to etcd', bytes: 1 }])
}

/** Makes the binDir of a host provide a staged version. */
export async function switchPrograms(host: EtcdHost, version: string): Promise<void> {
  const { binDir } = host.layout
  await runScript(host, switchScript, [
    'switch',
    binDir,
    versionDirectory(host, version),
    host.context.run.key,
  ])
  const after = await readEtcdProgram(host.remote, binDir)
  if (after?.version !== version)
    throw new ActionError(
      `${binDir} on ${host.name} was switched to ${version}, but has ${after?.version ?? 'no etcd that runs'}.`,
    )
}

export const binaryRestore = defineAction({
  name: 'etcd.binary.restore',
  title: 'switch back to the former version of the programs',
  doc: "Restores a host's binDir as it was before this run switched it. Does nothing if this run did not switch it. The runbook must check first that the cluster version is still the old one.",
  effect: 'change',
  subject: ['host', 'cluster'],
  input: onHostInput,
  output: z.strictObject({
    version: z.string().describe('The version in binDir; "" if there is none that runs'),
  }),
  example: { cluster: 'demo', host: 'host-1' },
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    if (isPod(host)) return { version: await restoreImage(host) }
    await runScript(host, restoreScript, ['restore', host.layout.binDir, context.run.key])
    return { version: (await readEtcdProgram(host.remote, host.layout.binDir))?.version ?? '' }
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
  [ -L "$one" ] || ! dpkg-divert --truename "$one" 2>/dev/null | grep -q quorate-packaged || dpkg-divert --quiet --no-rename --remove "$one"
done
`
