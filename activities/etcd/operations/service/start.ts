import { z } from 'zod'
import type { ActionContext } from '../../../engine/action/action.ts'
import { ActionError } from '../../../common/failure.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { forgetJob } from '../../../host/ssh/forget-job.ts'
import { JobFailed } from '../../../host/ssh/job.ts'
import type { Exited, RemoteHost } from '../../../host/ssh/remote-host.ts'
import { serviceManager, readServiceState } from '../../access/managers/manager.ts'
import { timeMark } from '../../access/managers/commands.ts'
import { judgeLog } from '../../access/managers/exit-cause.ts'
import { causeIn } from '../../access/managers/known-exits.ts'
import { readLog } from '../../access/managers/last-start.ts'
import { explainLog, wayOut } from '../../access/managers/recent-log.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { isUntouched, logMarkIn, startProbeArguments, startedIn } from './started-etcd.ts'
import { wrongDataAdvice, judgeStarted } from './judge-started.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** The output of an action that starts a member. */
export const startedMember = z.strictObject({
  state: z.string().describe('Always "running"'),
  memberId: z.string().describe('ID of the member, lower-case hex'),
  clusterId: z.string().describe('ID of the cluster, lower-case hex'),
  proven: z
    .boolean()
    .describe(
      'True if a check on the host confirmed that etcd uses this data and listens on the right ports; false if the host does not allow that check',
    ),
})

/** The output of a start that may find the member running. */
export const startedOrRunning = startedMember.extend({
  wasRunning: z
    .boolean()
    .optional()
    .describe(
      'True if etcd was already running, for example because its host rebooted after the stop. It may then lack changes made since that stop',
    ),
})

type StartProof = Pick<z.output<typeof startedOrRunning>, 'proven' | 'wasRunning'>

export interface Start {
  readonly host: RemoteHost
  readonly layout: EtcdLayout
  /** Distinguishes this job from others of the same step. */
  readonly part?: string | undefined
  /** A script that runs before the start, and its arguments. It ends with `"$@"`, which starts etcd. */
  readonly first?: { readonly script: string; readonly words: readonly string[] }
  /** The ID of the expected member, lower-case hex, if known. */
  readonly memberId?: string
  /** True if the member has data and therefore must not run without it. */
  readonly hasData: boolean
}

/** A job's stdin is stored in a file, whose modification time tells start.sh when the start began. */
const BEGINNING = '\n'

const startScript = shellScript('etcd/operations/service/start.sh')

/**
 * Starts etcd through its service manager, then checks on the host that etcd uses the right data directory, is the
 * expected member and listens on the right ports. Throws `ActionError` if not. `proven` is false if the host does not
 * allow the check. Every start of etcd uses this function.
 */
export async function startEtcd(context: ActionContext, start: Start): Promise<StartProof> {
  const { host, layout, part, first, memberId, hasData } = start
  const { logMark = timeMark, start: command } = serviceManager(layout.service)
  const words = [...startProbeArguments(layout), String(logMark.length), ...logMark, ...command]
  const startAndLook = ['sh', '-c', startScript, 'start', ...words]
  const argv = first ? ['sh', '-c', first.script, 'start', ...first.words, ...startAndLook] : startAndLook
  const key = jobKey(context, part)
  const { signal } = context
  const printed = await host
    .job(key, { argv, stdin: BEGINNING }, { signal })
    .catch(async (error: unknown) => {
      if (!(error instanceof JobFailed)) throw error
      // With empty stderr, the job's error message would quote the raw output of start.sh.
      const silent = `The start command on ${host.name} exited with code ${error.code}.`
      const message = error.printed.stderr.trim() === '' ? silent : error.message
      throw await explained(context, start, message, error.printed)
    })
  const seen = startedIn(printed.stdout)
  if (seen.length === 0) await throwIfStopped(context, start, printed)
  const verdict = judgeStarted(seen, { host: host.name, layout, memberId })
  if (verdict.kind !== 'wrong')
    return { proven: verdict.kind === 'right', ...(seen.some(({ fresh }) => !fresh) && { wasRunning: true }) }
  // A member running without its data is missing writes that it acknowledged, so the cluster could lose them.
  const stops = hasData && verdict.otherData
  if (stops) await stopAgain(context, start)
  await forgetJob(host, key)
  throw new ActionError(
    `${verdict.why} ${stops ? 'It was stopped again. ' : ''}${verdict.wayOut} ${stops ? `Then retry. ${replaceIfStale}` : 'Then restart etcd on that host and retry.'}`,
  )
}

/** etcd usually detects stale data itself and exits (`staleData` in known-exits.ts). */
const replaceIfStale =
  'If etcd then reports that its data is out of date, replace the member (etcd-replace-member).'

/**
 * Stops etcd, because its service manager could otherwise restart it forever. Also flags the data, because the member
 * may have acknowledged writes while running without it. `dir.same` does not treat flagged data as unchanged.
 */
async function stopAgain(context: ActionContext, { host, layout, part }: Start): Promise<void> {
  const key = jobKey(context, [part, 'stop'].filter(Boolean).join('.'))
  const words = [layout.dataDir, ...serviceManager(layout.service).stop]
  const argv = ['sh', '-c', markScript, 'stop', ...words]
  await host.job(key, { argv }, { signal: context.signal })
  await forgetJob(host, key)
}

const markScript = `${durableFunctions}[ ! -d "$1/member" ] || make_marker "$1/member/quorate-ran-elsewhere"; shift; "$@"`

type Printed = Pick<Exited, 'stdout' | 'stderr'>

/**
 * Builds the error for a failed start, taking the cause from what etcd has logged since that start. Stops etcd if it
 * was started without its data.
 */
async function explained(
  context: ActionContext,
  start: Start,
  message: string,
  { stdout, stderr }: Printed,
): Promise<ActionError> {
  const { host, layout } = start
  const mark = logMarkIn(stdout)
  const read = mark === undefined ? undefined : await readLog(host, layout.service, mark)
  const log = read && 'value' in read ? read.value : ''
  const untouched = isUntouched(stdout)
  if (untouched && [judgeLog(log).cause, causeIn(stderr)].includes('staleData')) {
    await stopAgain(context, start)
    return new ActionError(
      `etcd on ${host.name} was started without its data and exited. The data in ${layout.dataDir} was not opened and is intact. ${wrongDataAdvice(layout)} Then retry. ${replaceIfStale}`,
    )
  }
  const data = untouched && `etcd did not open ${layout.dataDir}.`
  return new ActionError([message, data, explainLog(log) || wayOut(stderr)].filter(Boolean).join(' '))
}

/** Throws `ActionError` if etcd exited after starting. If the service is running, its process is just not visible. */
async function throwIfStopped(context: ActionContext, start: Start, printed: Printed): Promise<void> {
  const { host, layout, part } = start
  if ((await readServiceState(host, layout)) === 'running') return
  await forgetJob(host, jobKey(context, part))
  const message = `etcd was started on ${host.name} but exited shortly afterwards.`
  throw await explained(context, start, message, printed)
}
