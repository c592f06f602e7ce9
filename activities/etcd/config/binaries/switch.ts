import { dirname } from 'node:path/posix'
import { z } from 'zod'
import { versionStaged } from '../../../../dsl/inventory/cluster-model.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { type Answer, no, yes } from '../../../common/answer.ts'
import { ActionError } from '../../../common/failure.ts'
import { hasRoom } from '../../../host/inspect/room.ts'
import { readEtcdProgram, readInstalledVersion } from './programs.ts'
import { canSwitchImage, restoreImage, switchImage } from './switch-image.ts'
import { versionDirectory } from './can-stage.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { type EtcdHost, etcdHost, onHostInput, runScript } from '../../access/host/etcd-host.ts'
import { imageAllows, readNextVersion } from './next-version.ts'
import { isPod } from './pod-image.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { succeeds } from '../../access/host/ask.ts'
import { fullVersion } from './stage.ts'

export const binarySwitch = defineAction({
  name: 'etcd.binary.switch',
  title: 'switch the etcd binaries to a version',
  doc: "Switches a host's binDir to a staged version. If binDir is a symlink, it is pointed at VERSIONSDIR/VERSION. Otherwise, each binary in binDir is replaced with a symlink to the staged binary. For a static pod, the image in the manifest is updated. On Debian, binaries in /usr/bin or /usr/sbin, or owned by a package, are diverted so that installing or updating a package leaves the symlinks alone. Saves the previous symlinks or binaries for etcd.binary.restore. A running etcd is not affected; the new version takes effect on the next start.",
  effect: 'change',
  needs: ['host', 'process'],
  subject: ['host', 'version'],
  input: onHostInput.extend({
    version: fullVersion.describe('The version, which must be staged on the host'),
  }),
  output: z.strictObject({
    version: z.string().describe('The version in binDir'),
    former: z
      .string()
      .describe('The version in binDir before this step; "" if there was no working etcd binary'),
  }),
  example: { cluster: 'demo', host: 'host-1', version: '3.6.16' },
  predict: ({ host, version }, model) => versionStaged(model, host, version),
  preconditions: [
    {
      name: 'programs-replaceable',
      requires:
        'The host has a writable binDir, unless etcd runs as a static pod. For a static pod, the image tag in the manifest must contain a version, and the new etcd version must support the probes in the manifest. A Docker container must already use an image of the new version.',
      inputs: ['cluster', 'host', 'version'],
      check: (asked, context) => canSwitch(etcdHost(asked, context), asked.version),
    },
    {
      name: 'programs-obtainable',
      requires: 'The version is staged on the host and can run there.',
      inputs: ['cluster', 'host', 'version'],
      establishedBy: ['etcd.binary.stage', 'etcd.binary.match'],
      check: async ({ cluster, host, version }, context) => {
        const directory = versionDirectory(etcdHost({ cluster, host }, context), version)
        const staged = await readEtcdProgram(context.host(host), directory)
        if (staged?.version === version) return yes
        return no(
          `${directory} on ${host} has no working etcd ${version} binary${staged?.whyNot ? ` (${staged.whyNot})` : ''}. Stage it first.`,
        )
      },
    },
  ],
  run: async ({ version, ...where }, context) => {
    const host = etcdHost(where, context)
    if (isPod(host)) return { version, former: await switchImage(host, version) }
    const former = await readInstalledVersion(host)
    await switchPrograms(host, version)
    return { version, former }
  },
})

/** Checks whether a host can be switched to another version once that version is staged. */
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

/** Switches a host's binDir to a staged version. */
export async function switchPrograms(host: EtcdHost, version: string): Promise<void> {
  const { binDir } = host.layout
  const directory = versionDirectory(host, version)
  await runScript(host, switchScript, ['switch', binDir, directory, host.context.run.key])
  const after = await readInstalledVersion(host)
  if (after !== version)
    throw new ActionError(
      `${binDir} on ${host.name} was switched to ${version} but contains ${after || 'no working etcd binary'}.`,
    )
}

export const binaryRestore = defineAction({
  name: 'etcd.binary.restore',
  title: 'restore the previous etcd binaries',
  doc: "Restores a host's binDir to its state before this run switched versions. Does nothing if this run did not switch versions on the host. The runbook must first check that the cluster version has not changed.",
  effect: 'change',
  needs: ['host', 'process'],
  subject: ['host', 'cluster'],
  input: onHostInput,
  output: z.strictObject({
    version: z.string().describe('The version in binDir; "" if there is no working etcd binary'),
  }),
  example: { cluster: 'demo', host: 'host-1' },
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    if (isPod(host)) return { version: await restoreImage(host) }
    await runScript(host, restoreScript, ['restore', host.layout.binDir, context.run.key])
    return { version: await readInstalledVersion(host) }
  },
})

const switchScript = shellScript('etcd/config/binaries/switch.sh')

const restoreScript = shellScript('etcd/config/binaries/switch-back.sh')
