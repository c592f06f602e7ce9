import { join } from 'node:path'
import { z } from 'zod'
import { serviceManager } from '../../access/managers/manager.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { allOf } from '../../../common/answer.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import {
  canStage,
  type ProgramSource,
  findProgramSource,
  type Staging,
  versionDirectory,
  whyNoSource,
  whyUnusable,
} from './can-stage.ts'
import { ensureImage, extractPrograms } from './image.ts'
import { isPinned } from './image-name.ts'
import { findPresentImage, isPod, readImage } from './pod-image.ts'
import { type Programs, readRemotePrograms } from './programs.ts'
import { uploadFile } from './upload.ts'
import { etcdHost, runScript } from '../../access/host/etcd-host.ts'
import { mapValues } from '../../../../dsl/util/json.ts'

export const fullVersion = z.string().regex(/^\d+\.\d+\.\d+$/)

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  version: fullVersion.describe('The version, such as 3.6.16'),
  hosts: z.array(z.string()).default([]).describe("The hosts to copy it to; default: every member's host"),
})

export const binaryStage = defineAction({
  name: 'etcd.binary.stage',
  title: 'stage the etcd binaries on the hosts',
  doc: "Copies etcd, etcdctl and etcdutl for a version to VERSIONSDIR/VERSION on all hosts in parallel. The binaries come from the cluster's `binaries` directory on the worker's machine and are verified by SHA-256 on both ends. For a static pod, the host's container runtime also fetches the image for the staged version. The image also contains the binaries. Reuses binaries that are already on a host. Does not affect a running etcd. Refuses if the binaries on a host differ from the worker's or report a different version.",
  effect: 'change',
  needs: ['host'],
  subject: ['version', 'cluster'],
  input,
  output: z.strictObject({
    version: z.string().describe('The version'),
    sha256: z.record(z.string(), z.string()).describe('SHA-256 of each binary'),
    uploadedTo: z.array(z.string()).describe('Hosts that received a copy; the others already had it'),
  }),
  example: { cluster: 'demo', version: '3.6.16', hosts: ['host-1'] },
  timeoutMs: 30 * 60_000,
  preconditions: [
    {
      name: 'programs-obtainable',
      requires:
        "Each host already has the binaries or can get them from the worker or from an image. Existing binaries must match the worker's copy. An upload from the worker requires enough free space on the host.",
      inputs: ['cluster', 'version', 'hosts'],
      check: async (asked, context) =>
        allOf(await waitForAll((await planStaging(asked, context)).map(canStage))),
    },
  ],
  run: async (asked, context) => {
    const stagings = await planStaging(asked, context)
    const stage = async (staging: Staging) =>
      stageOn({ ...staging, image: isPod(staging) ? await bringImageOf(staging) : undefined })
    const staged = await waitForAll(stagings.map(stage))
    return {
      version: asked.version,
      sha256: mapValues(staged[0]?.programs ?? {}, ({ sha256 }) => sha256),
      uploadedTo: stagings.filter((_, at) => staged[at]?.uploaded).map(({ name }) => name),
    }
  },
})

async function planStaging(
  { cluster: name, version, hosts }: z.output<typeof input>,
  context: ActionContext,
) {
  const cluster = clusterNamed(context.inventory, name)
  const source = await findProgramSource(cluster, version)
  const names = hosts.length > 0 ? hosts : Object.values(cluster.members)
  return names.map((host): Staging => ({ ...etcdHost({ cluster, host }, context), version, source }))
}

/** Resolves the image name for a version. A pinned image is pulled first, because its digest is unknown until then. */
async function bringImageOf(staging: Staging) {
  const { name: host, remote, version } = staging
  const { image: present } = await findPresentImage(staging)
  const image = await readImage(remote, present, version)
  if (!isPinned(present) || isPinned(image)) return image
  await ensureImage(staging, image)
  const pinned = await readImage(remote, present, version)
  if (isPinned(pinned)) return pinned
  throw new ActionError(
    `The manifest on ${host} pins its image by digest, but the container runtime has no digest for ${image}. Pull that image from a registry or remove the digest from the manifest.`,
  )
}

/** Copies the binaries of a version to a host. For a static pod, also fetches the image. */
export async function stageOn(staging: Staging): Promise<{ programs: Programs; uploaded: boolean }> {
  const { name: host, remote, version, image, source } = staging
  const directory = versionDirectory(staging, version)
  if (image !== undefined) await ensureImage(staging, image)
  const there = await readRemotePrograms(remote, directory)
  if (there) {
    refuseFor(whyUnusable(staging, directory, there))
    return { programs: there.programs, uploaded: false }
  }
  if (image !== undefined && (await extractPrograms(staging, image, directory, source !== undefined)))
    return stageOn(staging)
  refuseFor(whyNoSource(staging, directory))
  if (source) await upload(staging, source, directory)
  const after = await readRemotePrograms(remote, directory)
  if (!after) throw new ActionError(`${directory} on ${host} was created but contains no etcd binary.`)
  refuseFor(whyUnusable(staging, directory, after))
  return { programs: after.programs, uploaded: true }
}

/** Refuses at run time, because whether a binary works can only be tested once it is on the host. */
function refuseFor(why: string | undefined): void {
  if (why !== undefined) throw new RefusedError(why, { precondition: 'programs-obtainable' })
}

/** Uploads the binaries to a temporary directory, verifies them, and renames the directory to its final name. */
async function upload(staging: Staging, source: ProgramSource, directory: string): Promise<void> {
  const { name: host, remote, context } = staging
  // Hosts on the same machine may share the directory.
  const part = `${directory}.quorate-${context.run.key}-${plainName(host)}`
  const files = Object.entries(source.programs)
  const total = files.reduce((sum, [, { sizeBytes }]) => sum + sizeBytes, 0)
  let done = 0
  for (const [name, { sha256, sizeBytes }] of files) {
    context.progress({ text: `${host}: ${name}`, done, total, unit: 'bytes' })
    const [from, to] = [join(source.directory, name), `${part}/${name}`]
    await uploadFile(remote, { from, to, sha256, mode: '0755', signal: context.signal })
    done += sizeBytes
  }
  const arrived = await readRemotePrograms(remote, part)
  if (arrived) refuseFor(whyUnusable(staging, part, arrived))
  const { binDir, service } = staging.layout
  const etcd = serviceManager(service).programsInImage ? '' : `${binDir}/etcd`
  await runScript(staging, placeScript, ['place', part, directory, etcd], {
    part: `place-${staging.version}-${host}`,
  })
}

const placeScript = shellScript('etcd/config/binaries/place-version.sh')
