import { z } from 'zod'
import { tryParseJson } from '../../../common/as-json.ts'
import { RefusedError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import { hostFiles, readWhole } from '../../backup/snapshots/files.ts'

/** The keys for a restore are staged in a root-only file on a host, so that no values pass through Temporal. */

const base64 = z.codec(z.string(), z.instanceof(Buffer), {
  decode: (text) => Buffer.from(text, 'base64'),
  encode: (bytes) => bytes.toString('base64'),
})

const staged = z.object({
  quorate: z.literal('keys/1'),
  cluster: z.string(),
  clusterId: z.string(),
  keys: z.array(
    z.object({
      key: base64,
      value: base64,
      /** The key's state when approval was requested. Undefined if the key did not exist. */
      present: z.object({ value: base64, revision: z.int() }).optional(),
    }),
  ),
})

export type StagedKeys = z.output<typeof staged>

export const mostKeys = 100_000
export const maxKeyBytes = 128 * 2 ** 20

export const stagedDirectory = (context: ActionContext, host: string): string =>
  `${context.host(host).workDir}/keys`

/** Writes the staged keys to a file on a host and returns its path. */
export async function writeStaged(context: ActionContext, host: string, content: StagedKeys) {
  const path = `${stagedDirectory(context, host)}/${plainName(`${context.run.key}.${context.step}`)}.json`
  const text = JSON.stringify(staged.encode(content))
  await hostFiles(context.host(host), context.signal).put(path, Buffer.from(text))
  return path
}

export async function readStaged(
  context: ActionContext,
  { cluster, host, path }: Readonly<Record<'cluster' | 'host' | 'path', string>>,
): Promise<StagedKeys> {
  const text = await readWhole(hostFiles(context.host(host), context.signal), path, 2 * maxKeyBytes)
  const { data } = staged.safeParse(tryParseJson(text.toString()))
  if (data?.cluster === cluster) return data
  throw notStaged(`${path} on ${host} does not contain staged keys for ${cluster}.`)
}

export const notStaged = (why: string) => new RefusedError(why, { precondition: 'keys-staged' })
