// Some actions start etcd only briefly: to test a survivor's data, a backup or a new configuration, or to run it once
// with `--force-new-cluster`. These temporary processes run as remote jobs, outside the service manager, for two reasons.
// In a unit file, that flag would create a new cluster on every start. Also, etcd ignores flags when it has a YAML
// config file.
import { oneLine } from '../../../../dsl/util/text.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import { type EtcdErrorCode, etcdErrorCode, explainEtcd } from '../client/errors.ts'
import { ActionError } from '../../../common/failure.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { JobFailed } from '../../../host/ssh/job.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { judgeLog } from '../managers/exit-cause.ts'
import { succeeds } from '../host/ask.ts'
import { type EtcdHost, runScript } from '../host/etcd-host.ts'
import { z } from 'zod'
import { hex32, keysHash, lineOf } from '../database/snapshot-script.ts'
import { urls } from '../client/answers.ts'
import { certificateLines, createOneTimeCertificate } from './one-time-certificate.ts'
import { redactedEnd } from '../../../common/redact/secrets.ts'

/** A temporary etcd that runs outside the service manager, on loopback ports that require a one-time certificate. */
export interface Throwaway {
  /** Directory of the PID file that a retry looks up. Defaults to a subdirectory of the work directory. */
  readonly notes?: string
  /** Distinguishes multiple temporary etcd instances in one step. */
  readonly part: string
  /** A script that includes throwaway-functions.sh. It must be safe to rerun after an interruption at any point. */
  readonly script: string
  /** The script's arguments, after the three that throwaway-functions.sh consumes. */
  readonly words: readonly string[]
  /** Input for the script, after the lines that throwaway-functions.sh consumes. */
  readonly stdin?: string
  /** The host kills etcd after this time, even if no caller is still waiting for it. */
  readonly limitMs: number
}

/**
 * Runs a temporary etcd as a remote job and returns the lines that the script printed. The job stops etcd even if the
 * connection breaks or the worker dies. If the job dies too, a watchdog on the host stops etcd.
 */
export async function runThrowaway(place: EtcdHost, throwaway: Throwaway): Promise<readonly string[]> {
  const { remote: host, layout, context } = place
  const { part, script, words, stdin = '', limitMs } = throwaway
  const mark = `${throwaway.notes ?? `${host.workDir}/throwaway`}/${plainName(jobKey(context, part))}`
  const limit = String(Math.ceil(limitMs / 1000))
  const all = ['throwaway', layout.binDir, mark, limit, ...words]
  try {
    const keys = certificateLines(await createOneTimeCertificate())
    const { stdout } = await runScript(place, script, all, { part, stdin: keys + stdin })
    return stdout.split('\n').filter(Boolean)
  } catch (error) {
    if (!(error instanceof JobFailed)) throw error
    const [fatal = '', last = ''] = error.said.split('\n').slice(-2)
    if (!last.startsWith(didNotStart)) throw error
    const { line, text, cause: exit } = judgeLog(fatal)
    const cause = line === '' ? `Its log ends with "${oneLine(fatal, 300)}".` : text
    const hint = aboutData.has(etcdErrorCode(fatal)) ? ` ${explainEtcd(fatal)}` : ''
    const Failure = hint !== '' || aboutLog.has(exit) ? LogRejected : ActionError
    throw new Failure(`On ${host.name}, ${last}. ${cause}${hint}`, { cause: error })
  }
}

/** Returns true if an earlier attempt at this step started a temporary etcd, which may still be running. */
export function isThrowawayNoted(context: ActionContext, host: RemoteHost, part: string): Promise<boolean> {
  return succeeds(host, 'test', '-f', `${host.workDir}/throwaway/${plainName(jobKey(context, part))}`)
}

/** A temporary etcd did not start because the log is damaged, or does not fit the database. */
export class LogRejected extends ActionError {}

const aboutLog: ReadonlySet<string> = new Set(['damagedLog', 'missingSnapshot', 'staleData', 'removed'])

/** Errors caused by the data. The advice for other errors applies only to an etcd run by the service manager. */
const aboutData: ReadonlySet<EtcdErrorCode> = new Set(['noVoterLeft', 'mixedData', 'staleData'])

/** Prefix of the last line from `throwaway_start` if etcd exited. The line before it is etcd's fatal log message. */
const didNotStart = 'a throw-away etcd did not start with'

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
      /** The log had reached this index when etcd reported that revision. */
      raftIndex: Status.raftIndex,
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
const states = z.tuple([
  z.object({ Status: z.object({ header, version: z.string(), raftIndex: z.number() }) }),
])
const memberList = z.object({
  members: z.array(z.object({ ID: id, name: z.string().default(''), peerURLs: urls.default([]) })),
})
