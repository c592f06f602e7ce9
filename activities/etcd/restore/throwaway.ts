// Some actions start etcd only for a moment: to try a survivor's data, a backup or new settings, or to run it once with
// `--force-new-cluster`. That flag must not get into a unit, where it would create a new cluster at every start, and etcd
// ignores flags beside a YAML file. So this etcd runs as a remote job, without the service manager.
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

/** An etcd that runs on a host for a moment: on loopback, on its own ports, without the service manager. */
export interface Throwaway {
  readonly host: RemoteHost
  readonly layout: Pick<EtcdLayout, 'binDir'>
  /** Directory for the file that names the process, which a retry looks up. The default is in the work directory. */
  readonly notes?: string
  /** Distinguishes several throw-away etcds of one step. */
  readonly part: string
  /** A script that includes throwaway-functions.sh. It must be safe to start again after an interruption at any point. */
  readonly script: string
  /** The arguments of the script, after the three of throwaway-functions.sh. */
  readonly words: readonly string[]
  /** `USER:PASSWORD`, if the data has access control. */
  readonly login?: string
  /** The host kills etcd after this time, even if nobody waits for it any more. */
  readonly limitMs: number
}

/**
 * Runs a throw-away etcd as a remote job and returns the lines that the script printed. The job stops etcd even if the
 * connection breaks or the worker dies. If the job dies too, a watchdog on the host stops etcd.
 */
export async function runThrowaway(context: ActionContext, throwaway: Throwaway): Promise<readonly string[]> {
  const { host, layout, part, script, words, login = '', limitMs } = throwaway
  const key = jobKey(context, part)
  const mark = `${throwaway.notes ?? `${host.workDir}/throwaway`}/${plainName(key)}`
  const limit = String(Math.ceil(limitMs / 1000))
  const argv = ['sh', '-c', script, 'throwaway', layout.binDir, mark, limit, ...words]
  try {
    const { stdout } = await host.job(key, { argv, stdin: `${login}\n` }, { signal: context.signal })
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

/** Returns true if an earlier try of this step has started a throw-away etcd, which may still run. */
export async function isThrowawayNoted(
  context: ActionContext,
  host: RemoteHost,
  part: string,
): Promise<boolean> {
  const argv = ['test', '-f', `${host.workDir}/throwaway/${plainName(jobKey(context, part))}`]
  return (await host.exec({ reads: true, argv, privileged: true })).code === 0
}

/** The errors that the data causes. The explanations of all others assume a member that runs under the service manager. */
const aboutData: ReadonlySet<EtcdErrorCode> = new Set(['noVoterLeft', 'mixedData', 'staleData'])

/** Begins the last line of `throwaway_start` if etcd has ended. The line before it is the fatal one of etcd's log. */
const didNotStart = 'a throw-away etcd did not start with'
