// Some actions start etcd only briefly: to test a survivor's data, a backup or a new configuration, or to run it once
// with `--force-new-cluster`. That flag must never end up in a unit file, where it would create a new cluster on every
// start, and etcd ignores flags when it has a YAML config file. So this etcd runs as a remote job, outside the service
// manager.
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { oneLine } from '../../../dsl/util/text.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { plainName } from '../../host/files/shell-functions.ts'
import { type EtcdErrorCode, etcdErrorCode, explainEtcd } from '../client/errors.ts'
import { ActionError } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { JobFailed } from '../../host/ssh/job.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { judgeLog } from '../managers/exit-cause.ts'
import { succeeds } from '../host/ask.ts'
import { showingProgress } from '../host/job-progress.ts'

/** A temporary etcd that runs on a host's loopback, on its own ports and outside the service manager. */
export interface Throwaway {
  readonly host: RemoteHost
  readonly layout: Pick<EtcdLayout, 'binDir'>
  /** Directory of the PID file that a retry looks up. Defaults to a subdirectory of the work directory. */
  readonly notes?: string
  /** Distinguishes multiple temporary etcd instances in one step. */
  readonly part: string
  /** A script that includes throwaway-functions.sh. It must be safe to rerun after an interruption at any point. */
  readonly script: string
  /** The script's arguments, after the three that throwaway-functions.sh consumes. */
  readonly words: readonly string[]
  /** `USER:PASSWORD`, if the data has authentication enabled. */
  readonly login?: string
  /** The host kills etcd after this time, even if no caller is still waiting for it. */
  readonly limitMs: number
}

/**
 * Runs a temporary etcd as a remote job and returns the lines that the script printed. The job stops etcd even if the
 * connection breaks or the worker dies. If the job dies too, a watchdog on the host stops etcd.
 */
export async function runThrowaway(context: ActionContext, throwaway: Throwaway): Promise<readonly string[]> {
  const { host, layout, part, script, words, login = '', limitMs } = throwaway
  const key = jobKey(context, part)
  const mark = `${throwaway.notes ?? `${host.workDir}/throwaway`}/${plainName(key)}`
  const limit = String(Math.ceil(limitMs / 1000))
  const argv = ['sh', '-c', script, 'throwaway', layout.binDir, mark, limit, ...words]
  try {
    const { stdout } = await host.job(key, { argv, stdin: `${login}\n` }, showingProgress(context))
    return stdout.split('\n').filter(Boolean)
  } catch (error) {
    if (!(error instanceof JobFailed)) throw error
    const [fatal = '', last = ''] = error.said.split('\n').slice(-2)
    if (!last.startsWith(didNotStart)) throw error
    const { line, text } = judgeLog(fatal)
    const cause = line === '' ? `Its log ends with "${oneLine(fatal, 300)}".` : text
    const hint = aboutData.has(etcdErrorCode(fatal)) ? ` ${explainEtcd(fatal)}` : ''
    throw new ActionError(`On ${host.name}, ${last}. ${cause}${hint}`, { cause: error })
  }
}

/** Returns true if an earlier attempt at this step started a temporary etcd, which may still be running. */
export function isThrowawayNoted(context: ActionContext, host: RemoteHost, part: string): Promise<boolean> {
  return succeeds(host, 'test', '-f', `${host.workDir}/throwaway/${plainName(jobKey(context, part))}`)
}

/** Errors caused by the data. The advice for other errors applies only to an etcd run by the service manager. */
const aboutData: ReadonlySet<EtcdErrorCode> = new Set(['noVoterLeft', 'mixedData', 'staleData'])

/** Prefix of the last line from `throwaway_start` if etcd exited. The line before it is etcd's fatal log message. */
const didNotStart = 'a throw-away etcd did not start with'
