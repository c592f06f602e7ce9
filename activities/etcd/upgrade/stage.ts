import { join } from 'node:path'
import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { waitForAll } from '../../common/on-every-host.ts'
import { ActionError, RefusedError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { allOf } from '../../common/answer.ts'
import { plainName } from '../../host/files/shell-functions.ts'
import {
  canStage,
  type ProgramSource,
  findProgramSource,
  type Staging,
  versionDirectory,
  whyNoSource,
  whyUnusable,
} from './can-stage.ts'
import { bringImage, extractPrograms } from './image.ts'
import { isPinned } from './image-name.ts'
import { findPresentImage, isPod, readImage } from './pod-image.ts'
import { type Programs, readRemotePrograms } from './programs.ts'
import { uploadFile } from './upload.ts'
import { etcdHost, runScript } from '../host/etcd-host.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  version: z
    .string()
    .regex(/^\d+\.\d+\.\d+$/)
    .describe('The version, such as 3.6.16'),
  hosts: z.array(z.string()).default([]).describe("The hosts to copy it to; default: every member's host"),
})

export const binaryStage = defineAction({
  name: 'etcd.binary.stage',
  title: 'bring the programs of a version to the hosts',
  doc: "Copies etcd, etcdctl and etcdutl of a version to VERSIONSDIR/VERSION on the hosts, all at the same time. Takes them from the cluster's `binaries` directory on the worker's machine and compares SHA-256 on both ends. For a static pod, the host's container runtime also gets the image of that version, which has the programs too. Uses the programs that are already on a host. Does not affect a running etcd. Refuses if the programs on a host differ from those of the worker, or report another version.",
  effect: 'change',
  subject: ['version', 'cluster'],
  input,
  output: z.strictObject({
    version: z.string().describe('The version'),
    sha256: z.record(z.string(), z.string()).describe('SHA-256 of each program'),
    uploadedTo: z.array(z.string()).describe('Hosts that got a copy; the others already had it'),
  }),
  example: { cluster: 'demo', version: '3.6.16', hosts: ['host-1'] },
  timeoutMs: 30 * 60_000,
  preconditions: [
    {
      name: 'programs-obtainable',
      requires:
        "The version is on each host and equals the worker's, or the worker has it and the host has room for it, or it comes from an image.",
      inputs: ['cluster', 'version', 'hosts'],
      check: async (asked, context) =>
        allOf(await waitForAll((await planStaging(asked, context)).map(canStage))),
    },
  ],
  run: async (asked, context) => {
    const staged = await waitForAll(
      (await planStaging(asked, context)).map(async (staging) =>
        stageOn({ ...staging, image: isPod(staging) ? await bringImageOf(staging) : undefined }),
      ),
    )
    return {
      version: asked.version,
      sha256: Object.fromEntries(
        Object.entries(staged[0]?.programs ?? {}).map(([program, { sha256 }]) => [program, sha256]),
      ),
      uploadedTo: staged.filter(({ uploaded }) => uploaded).map(({ host }) => host),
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

/** Brings the image of a version to a host, and returns its name. Its digest is known only once the host has it. */
async function bringImageOf(staging: Staging) {
  const { name: host, remote, version } = staging
  const { image: present } = await findPresentImage(staging)
  const image = await readImage(remote, present, version)
  if (!isPinned(present) || isPinned(image)) return image
  await bringImage(staging, image)
  const pinned = await readImage(remote, present, version)
  if (isPinned(pinned)) return pinned
  throw new ActionError(
    `The manifest on ${host} pins its image by a digest, and the container runtime there knows none for ${image}. Pull that image from a registry, or remove the digest from the manifest.`,
  )
}

interface Staged {
  readonly host: string
  readonly programs: Programs
  readonly uploaded: boolean
}

/** Copies the programs of a version to a host. For a static pod, the host gets the image too. */
export async function stageOn(staging: Staging): Promise<Staged> {
  const { name: host, remote, version, image, source } = staging
  const directory = versionDirectory(staging, version)
  if (image !== undefined) await bringImage(staging, image)
  const there = await readRemotePrograms(remote, directory)
  if (there) {
    refuseFor(whyUnusable(staging, directory, there))
    return { host, programs: there.programs, uploaded: false }
  }
  if (image !== undefined && (await extractPrograms(staging, image, directory, source !== undefined)))
    return stageOn(staging)
  refuseFor(whyNoSource(staging, directory))
  if (source) await upload(staging, source, directory)
  const after = await readRemotePrograms(remote, directory)
  if (!after) throw new ActionError(`${directory} on ${host} was written, but has no etcd.`)
  refuseFor(whyUnusable(staging, directory, after))
  return { host, programs: after.programs, uploaded: true }
}

/** A program shows only on its host whether it runs there. */
function refuseFor(why: string | undefined): void {
  if (why !== undefined) throw new RefusedError(why, { precondition: 'programs-obtainable' })
}

/** Uploads the programs to a temporary directory of this run, checks them, and renames it to the version's directory. */
async function upload(staging: Staging, source: ProgramSource, directory: string): Promise<void> {
  const { name: host, remote, context } = staging
  // Hosts on one machine may share the directory.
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
  await runScript(staging, placeScript, ['place', part, directory], {
    part: `place-${staging.version}-${host}`,
  })
}

/**
 * Arguments: temporary directory, final directory. An earlier try may have filled the final one, or another host on the same
 * machine may do so at any moment. A plain `mv` would then move into it; -T (GNU, busybox) fails instead.
 */
const placeScript = String.raw`
[ ! -e "$1" ] || { chmod 0755 "$1" && : >"$1/.quorate-staged"; } || exit 1
mv -T "$1" "$2" 2>/dev/null && exit 0
[ ! -e "$2/etcd" ] || { rm -rf "$1"; exit 0; }
[ ! -e "$2" ] || rmdir "$2" || { echo "$2 exists already and is not empty" >&2; exit 80; }
mv "$1" "$2"
`
