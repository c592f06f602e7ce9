import { z } from 'zod'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { etcdErrorCode } from '../client/errors.ts'
import { ActionError } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { forgetJob } from '../../host/ssh/forget-job.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { serviceManager, readServiceState } from '../managers/manager.ts'
import { withRecentLog } from '../managers/recent-log.ts'
import { shellScript } from '../../common/shell-script.ts'
import { lookWords, startedIn, untouched } from './started-etcd.ts'
import { correctData, judgeStarted } from './judge-started.ts'

/** The output field for the result of `startEtcd`. */
export const provenField = z
  .boolean()
  .describe(
    'A check on the host has shown that etcd uses this data and listens on the right ports; false if the host does not allow that check',
  )

export interface Start {
  readonly host: RemoteHost
  readonly layout: EtcdLayout
  /** Distinguishes this job from others of the same step. */
  readonly part?: string
  /** A script that runs before the start, and its arguments. It ends with `"$@"`, which starts etcd. */
  readonly first?: { readonly script: string; readonly words: readonly string[] }
  /** The ID of the expected member, lower-case hex, if it is known. */
  readonly memberId?: string
  /** True if the member has data, so that it must not run without it. */
  readonly hasData: boolean
}

/** A job with a stdin has it in a file, whose time tells start.sh when the start began. */
const BEGINNING = '\n'

const startScript = shellScript('etcd/service/start.sh')

/**
 * Starts etcd through its service manager. Then checks on the host that it uses the right data directory, is the
 * expected member and listens on the right ports. Throws `ActionError` if not. Returns false if the host does not allow
 * the check. Every start of etcd uses this function.
 */
export async function startEtcd(context: ActionContext, start: Start): Promise<boolean> {
  const { host, layout, part, first, memberId, hasData } = start
  const service = serviceManager(layout.service)
  const startAndLook = ['sh', '-c', startScript, 'start', ...lookWords(layout), ...service.start]
  const argv = first ? ['sh', '-c', first.script, 'start', ...first.words, ...startAndLook] : startAndLook
  const key = jobKey(context, part)
  const { signal } = context
  const { stdout } = await host
    .job(key, { argv, stdin: BEGINNING }, { signal })
    .catch(async (error: unknown) => {
      throw await explained(context, start, error)
    })
  const seen = startedIn(stdout)
  if (seen.length === 0) await throwIfStopped(context, start, stdout)
  const verdict = judgeStarted(seen, { host: host.name, layout, memberId })
  if (verdict.kind !== 'wrong') return verdict.kind === 'right'
  // A member that runs without its data lacks writes that it acknowledged, and the cluster could lose them.
  const stops = hasData && verdict.otherData
  if (stops) await stopAgain(context, start)
  await forgetJob(host, key)
  throw new ActionError(
    `${verdict.why} ${stops ? 'It was stopped again. ' : ''}${verdict.wayOut} ${stops ? `Then retry. ${replaceIfStale}` : 'Then restart etcd there, and retry.'}`,
  )
}

/** etcd usually detects stale data itself and exits (`staleData` in `explainEtcd`). */
const replaceIfStale =
  'If etcd then reports that its data is out of date, replace the member (etcd-replace-member).'

/**
 * Stops etcd, because its service manager could restart it forever. Marks the data, because the member may have
 * acknowledged writes without it. `dir.same` no longer treats marked data as unchanged.
 */
async function stopAgain(context: ActionContext, { host, layout, part }: Start): Promise<void> {
  const key = jobKey(context, [part, 'stop'].filter(Boolean).join('.'))
  const words = [layout.dataDir, ...serviceManager(layout.service).stop]
  const argv = ['sh', '-c', markScript, 'stop', ...words]
  await host.job(key, { argv }, { signal: context.signal })
  await forgetJob(host, key)
}

const markScript = '[ ! -d "$1/member" ] || : >"$1/member/quorate-ran-elsewhere"; shift; "$@"'

/** Adds etcd's recent log to the error of a failed start. Stops etcd if it was started without its data. */
async function explained(context: ActionContext, start: Start, failed: unknown): Promise<unknown> {
  const { host, layout } = start
  const error = await withRecentLog(failed, host, layout.service)
  if (!(error instanceof ActionError) || !error.message.includes(untouched)) return error
  if (etcdErrorCode(error.message) !== 'staleData') return error
  await stopAgain(context, start)
  return new ActionError(
    `etcd on ${host.name} was started without its data and exited. The data in ${layout.dataDir} was not opened and is intact. ${correctData(layout)} Then retry. ${replaceIfStale}`,
    { cause: error },
  )
}

/** Throws `ActionError` if etcd has exited after its start. Otherwise the host just does not show its processes. */
async function throwIfStopped(context: ActionContext, start: Start, output: string): Promise<void> {
  const { host, layout, part } = start
  const state = await readServiceState(host, layout)
  if (state === 'running') return
  await forgetJob(host, jobKey(context, part))
  const error = new ActionError(`etcd was started on ${host.name} and died a moment later. ${output}`.trim())
  throw await explained(context, start, error)
}
