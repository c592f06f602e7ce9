import { z } from 'zod'
import { hex32, keysHash, lineOf } from '../backup/snapshot-script.ts'
import { urls } from '../client/answers.ts'
import { ActionError } from '../../common/failure.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'

/**
 * Parses what a temporary etcd reports about its data in `throwaway_report`. IDs are lower-case hex. Throws
 * `ActionError` for unexpected output.
 */
export function throwawayFacts(lines: readonly string[], host: string) {
  try {
    const [{ Status }] = states.parse(parse(lineOf(lines, 'state')))
    const [{ HashKV }] = keysHash.parse(parse(lineOf(lines, 'kvhash')))
    const { members } = memberList.parse(parse(lineOf(lines, 'members')))
    return {
      memberId: Status.header.member_id,
      clusterId: Status.header.cluster_id,
      version: Status.version,
      revision: Status.header.revision,
      keys: Number(lineOf(lines, 'count')),
      /** Hash of the keys at that revision, eight hex digits. Comparable only at the same `compactRevision`. */
      kvHash: hex32(HashKV.hash),
      compactRevision: HashKV.compact_revision,
      members: members.map(({ ID, name, peerURLs }) => ({ id: ID, name, peerUrls: peerURLs })),
    }
  } catch (cause) {
    if (!(cause instanceof z.ZodError) && !(cause instanceof SyntaxError)) throw cause
    const output = redactedEnd(lines.join(' | '), 500)
    throw new ActionError(`Unexpected output from the temporary etcd on ${host}: ${output}`, { cause })
  }
}

/** Parses etcdctl's JSON output. Quotes the 64-bit IDs first, because JavaScript would round them. */
function parse(json: string): unknown {
  return JSON.parse(json.replace(/(":|[[,])(\d{15,})(?=[,}\]])/g, '$1"$2"'))
}

const id = z.union([z.string(), z.number()]).transform((decimal) => BigInt(decimal).toString(16))
const header = z.object({ cluster_id: id, member_id: id, revision: z.number().default(0) })
const states = z.tuple([z.object({ Status: z.object({ header, version: z.string() }) })])
const memberList = z.object({
  members: z.array(z.object({ ID: id, name: z.string().default(''), peerURLs: urls.default([]) })),
})
