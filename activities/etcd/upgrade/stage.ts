import { join } from 'node:path'
import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { waitForAll } from '../../common/on-every-host.ts'
import { ActionError, RefusedError } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { allOf } from '../../common/answer.ts'
import { plainName } from '../../host/files/shell-functions.ts'
import {
  canStage,
  isPod,
  type ProgramSource,
  findProgramSource,
  type Staging,
  versionDirectory,
  whyNoSource,
  whyUnusable,
} from './can-stage.ts'
import { bringImage, extractPrograms } from './image.ts'
import { isPinned } from './image-name.ts'
import { readImage, findPresentImage } from './pod-image.ts'
import { type Programs, readRemotePrograms } from './programs.ts'
import { uploadFile } from './upload.ts'

export const binaryStage = defineAction({
  name: 'etcd.binary.stage',
  title: 'bring the programs of a version to the hosts',
  doc: "Copies etcd, etcdctl and etcdutl of a version to VERSIONSDIR/VERSION on the hosts, all at the same time. Takes them from the cluster's `binaries` directory on the worker's machine and compares SHA-256 on both ends. For a static pod, the host's container runtime also gets the image of that version, which has the programs too. Uses the programs that are already on a host. Does not affect a running etcd. Refuses if the programs on a host differ from those of the worker, or report another version.",
  effect: 'change',
  subject: ['version', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    version: z
      .string()
      .regex(/^\d+\.\d+\.\d+$/)
      .describe('The version, such as 3.6.16'),
    hosts: z.array(z.string()).default([]).describe("The hosts to copy it to; default: every member's host"),
  }),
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
        "Each host has a versionsDir. The version is there and equals the worker's, or the worker has it and the host has room for it, or it comes from an image.",
      inputs: ['cluster', 'version', 'hosts'],
      check: async ({ cluster: name, version, hosts }, context) => {
        const cluster = clusterNamed(context.inventory, name)
        const source = await findProgramSource(cluster, version)
        const each = (host: string) =>
          canStage(context, { cluster, host, version, ...(source && { source }) })
        return allOf(await waitForAll(hostsFor(cluster, hosts).map(each)))
      },
    },
  ],
  run: async ({ cluster: name, version, hosts }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const source = await findProgramSource(cluster, version)
    const staged = await waitForAll(
      hostsFor(cluster, hosts).map(async (host) => {
        const image = isPod(cluster, host) ? await bringImageOf(context, cluster, host, version) : undefined
        return stageOn(context, {
          cluster,
          host,
          version,
          ...(source && { source }),
          ...(image && { image }),
        })
      }),
    )
    return {
      version,
      sha256: Object.fromEntries(
        Object.entries(staged[0]?.programs ?? {}).map(([program, { sha256 }]) => [program, sha256]),
      ),
      uploadedTo: staged.filter(({ uploaded }) => uploaded).map(({ host }) => host),
    }
  },
})

const hostsFor = ({ members }: Cluster, hosts: readonly string[]): readonly string[] =>
  hosts.length > 0 ? hosts : Object.values(members)

/** Brings the image of a version to a host, and returns its name. Its digest is known only once the host has it. */
async function bringImageOf(context: ActionContext, cluster: Cluster, host: string, version: string) {
  const { image: present } = await findPresentImage(context, cluster, host)
  const image = await readImage(context, { host, present, version })
  if (!isPinned(present) || isPinned(image)) return image
  await bringImage(context, { host: context.host(host), image })
  const pinned = await readImage(context, { host, present, version })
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
export async function stageOn(context: ActionContext, asked: Staging): Promise<Staged> {
  const { cluster, host, version, image, source = await findProgramSource(cluster, version) } = asked
  const staging = { ...asked, ...(source && { source }) }
  const directory = versionDirectory(cluster, host, version)
  const remote = context.host(host)
  if (image !== undefined) await bringImage(context, { host: remote, image })
  const there = await readRemotePrograms(remote, directory)
  if (there) {
    refuseFor(whyUnusable(staging, directory, there))
    return { host, programs: there.programs, uploaded: false }
  }
  if (image !== undefined) {
    const copied = await extractPrograms(context, {
      host: remote,
      image,
      directory,
      all: source !== undefined,
    })
    if (copied) return stageOn(context, staging)
  }
  refuseFor(whyNoSource(staging, directory))
  if (source) await upload(context, staging, source, directory)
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
async function upload(
  context: ActionContext,
  staging: Staging,
  source: ProgramSource,
  directory: string,
): Promise<void> {
  const { host } = staging
  const remote = context.host(host)
  // Hosts on one machine may share the directory.
  const part = `${directory}.quorate-${context.run.key}-${plainName(host)}`
  const files = Object.entries(source.programs)
  const total = files.reduce((sum, [, { sizeBytes }]) => sum + sizeBytes, 0)
  let done = 0
  for (const [name, { sha256, sizeBytes }] of files) {
    context.progress({ text: `${host}: ${name}`, done, total, unit: 'bytes' })
    const to = `${part}/${name}`
    await uploadFile(remote, {
      from: join(source.directory, name),
      to,
      sha256,
      mode: '0755',
      signal: context.signal,
    })
    done += sizeBytes
  }
  const arrived = await readRemotePrograms(remote, part)
  if (arrived) refuseFor(whyUnusable(staging, part, arrived))
  await remote.job(
    jobKey(context, `place-${staging.version}-${host}`),
    { argv: ['sh', '-c', placeScript, 'place', part, directory] },
    { signal: context.signal },
  )
}

/**
 * Arguments: temporary directory, final directory. An earlier try may have filled the final one, or another host on the same
 * machine may do so at any moment. A plain `mv` would then move into it; -T (GNU, busybox) fails instead.
 */
const placeScript = String.raw`
[ ! -e "$1" ] || chmod 0755 "$1" || exit 1
mv -T "$1" "$2" 2>/dev/null && exit 0
[ ! -e "$2/etcd" ] || { rm -rf "$1"; exit 0; }
[ ! -e "$2" ] || rmdir "$2" || { echo "$2 exists already and is not empty" >&2; exit 80; }
mv "$1" "$2"
`
