import { Readable } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'
import { z } from 'zod'
import { tryParseJson } from '../../../common/as-json.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import { hostFiles, putStream } from '../../backup/snapshots/files.ts'

/**
 * The keys for a restore are staged in a root-only file on a host, so that no values pass through Temporal. The file is
 * one JSON object. If its list of keys is spread over lines, it is read one line at a time.
 */

const stagedKeys = z.array(
  z.object({
    key: z.string(),
    value: z.string(),
    present: z.object({ value: z.string(), revision: z.int() }).optional(),
  }),
)

const staged = z.object({
  quorate: z.literal('keys/1'),
  cluster: z.string(),
  clusterId: z.string(),
  keys: stagedKeys,
})

export interface StagedKey {
  readonly key: Buffer
  readonly value: Buffer
  /** The key's state when approval was requested. Undefined if the key did not exist. */
  readonly present?: { readonly value: Buffer; readonly revision: number } | undefined
}

export const mostKeys = 1_000_000
export const maxKeyBytes = 2 * 2 ** 30

export const stagedDirectory = (context: ActionContext, host: string): string =>
  `${context.host(host).workDir}/keys`

const ending = ']}'
const lineBytes = 256 * 1024

const encoded = ({ key, value, present }: StagedKey): string =>
  JSON.stringify({
    key: key.toString('base64'),
    value: value.toString('base64'),
    present: present && { ...present, value: present.value.toString('base64') },
  })

const decoded = ({ key, value, present }: z.output<typeof stagedKeys>[number]): StagedKey => ({
  key: Buffer.from(key, 'base64'),
  value: Buffer.from(value, 'base64'),
  present: present && { ...present, value: Buffer.from(present.value, 'base64') },
})

export async function* stagedText(
  { cluster, clusterId }: Readonly<Record<'cluster' | 'clusterId', string>>,
  pages: AsyncIterable<readonly StagedKey[]>,
): AsyncGenerator<string> {
  yield JSON.stringify({ quorate: 'keys/1', cluster, clusterId, keys: [] }).slice(0, -ending.length)
  let [separator, length] = ['\n', 0]
  for await (const page of pages)
    yield page
      .map((one) => {
        const text = separator + encoded(one)
        length = (length > lineBytes ? 0 : length) + text.length
        separator = length > lineBytes ? ',\n' : ','
        return text
      })
      .join('')
  yield `\n${ending}\n`
}

/** Writes keys to a file on a host and returns its path. If there are none, leaves no file and returns "". */
export async function writeStaged(
  context: ActionContext,
  host: string,
  identity: Readonly<Record<'cluster' | 'clusterId', string>>,
  pages: AsyncIterable<readonly StagedKey[]>,
): Promise<string> {
  const [directory, name] = [
    stagedDirectory(context, host),
    `${plainName(`${context.run.key}.${context.step}`)}.json`,
  ]
  const read: { count: number; failure?: { error: unknown } } = { count: 0 }
  const counted = async function* () {
    for await (const page of pages) {
      read.count += page.length
      yield page
    }
  }
  const text = async function* () {
    try {
      yield* stagedText(identity, counted())
    } catch (error) {
      read.failure = { error }
    }
  }
  const [remote, path] = [context.host(host), `${directory}/${name}`]
  await putStream(remote, path, () => Readable.from(text(), { objectMode: false }), context.signal)
  if (read.count > 0 && !read.failure) return path
  await hostFiles(remote, context.signal).remove(directory, [name])
  if (read.failure) throw read.failure.error
  return ''
}

/** Yields the keys of a staged file. Throws `RefusedError` if it is another cluster's, damaged or incomplete. */
export async function* parseStaged(
  chunks: AsyncIterable<Buffer>,
  label: string,
  { cluster, clusterId }: Readonly<Record<'cluster' | 'clusterId', string>>,
): AsyncGenerator<StagedKey> {
  let state: 'head' | 'keys' | 'ended' = 'head'
  for await (const line of linesOf(chunks)) {
    if (state === 'head') {
      state = line.endsWith('[') ? 'keys' : 'ended'
      const { data } = staged.safeParse(tryParseJson(state === 'keys' ? line + ending : line))
      if (data?.cluster !== cluster) throw notStaged(`${label} does not contain staged keys for ${cluster}.`)
      if (data.clusterId !== clusterId)
        throw notStaged(`${cluster} had a different cluster ID when these keys were compared with it.`)
      yield* data.keys.map(decoded)
    } else if (line === ending) state = 'ended'
    else {
      const { data } = stagedKeys.safeParse(tryParseJson(`[${line.replace(/,$/, '')}]`))
      if (!data) throw new ActionError(`${label} is damaged.`)
      yield* data.map(decoded)
    }
  }
  if (state !== 'ended') throw new ActionError(`${label} is incomplete.`)
}

/** `readline` would buffer 1,024 lines, and these are long. */
async function* linesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const decoder = new StringDecoder()
  let rest = ''
  for await (const chunk of chunks) {
    const [first = '', ...others] = decoder.write(chunk).split('\n')
    const lines = [rest + first, ...others]
    rest = lines.pop() ?? ''
    if (rest.length > 2 ** 28) throw new ActionError('The file has a line of more than 256 MiB.')
    yield* lines
  }
  if (rest !== '') yield rest
}

const notStaged = (why: string) => new RefusedError(why, { precondition: 'keys-staged' })
