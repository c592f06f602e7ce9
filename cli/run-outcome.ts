import type { RunSnapshot } from '../client/run.ts'
import { type ExitCode, exitCodes } from './command.ts'

/** Returns the exit code for the state of a run. */
export function exitCodeOf({ open, ending }: RunSnapshot): ExitCode {
  if (open) return exitCodes.waiting
  if (ending === undefined) return exitCodes.failed
  if (ending.phase === 'done') return exitCodes.done
  if (ending.type === 'InputError') return exitCodes.usage
  return ending.type === 'ClusterLocked' ? exitCodes.locked : exitCodes.failed
}

/** Returns a run in the `--json` format. Times are ISO 8601 in UTC. */
export function runJson(run: RunSnapshot): object {
  const { id, runbook, phase, open, by, cluster, link, startedMs, endedMs, status, ending, progress } = run
  const { sight, availability, recovery, terminated } = run
  const time = (ms: number) => new Date(ms).toISOString()
  return {
    id,
    runbook,
    phase,
    open,
    by,
    cluster,
    lock: run.lock,
    link,
    started: time(startedMs),
    scheduled: run.scheduledMs === undefined ? undefined : time(run.scheduledMs),
    ended: endedMs === undefined ? undefined : time(endedMs),
    down: run.down,
    inputs: status?.inputs,
    steps: status?.view.steps,
    hash: status?.run.hash,
    waiting: status?.view.waiting,
    laterQuestions: status?.laterQuestions,
    decisions: status?.decisions,
    paused: status?.paused,
    queuedBehind: status?.queuedBehind,
    lentTo: status?.lentTo,
    progress: open ? progress : undefined,
    members: open ? sight?.members : undefined,
    membersObserved: open && sight ? time(sight.atMs) : undefined,
    availability,
    recovery,
    terminated,
    result: ending?.phase === 'done' ? ending.result : undefined,
    failure: ending === undefined || ending.phase === 'done' ? undefined : ending,
  }
}
