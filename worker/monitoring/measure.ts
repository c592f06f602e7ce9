import type { RecordPort } from '../../activities/engine/action/record.ts'
import type { CommandObserver, CommandOutcome, Hosts } from '../../activities/host/ssh/hosts.ts'
import type { WorkerMetrics } from './metrics.ts'
import { stepOutcomeOf, timed } from './run-log.ts'
import type { AroundStep } from '../steps/step-hooks.ts'

export const measureSteps =
  (metrics: WorkerMetrics): AroundStep =>
  ({ action }, perform) =>
    timed(perform, (ms, thrown) => metrics.step(action.name, stepOutcomeOf(thrown), ms))

/** Wraps the hosts so that their commands are counted and timed. */
export const measureHosts = (hosts: Hosts, metrics: WorkerMetrics): Hosts => ({
  ...hosts,
  host(name, scope = {}) {
    const onCommand: CommandObserver = async (sent) => {
      const onOutcome = await scope.onCommand?.(sent)
      return async (outcome) => {
        metrics.command(sent, commandOutcomeOf(outcome), outcome.ms)
        await onOutcome?.(outcome)
      }
    }
    return hosts.host(name, { ...scope, onCommand })
  },
})

/** Many commands report their result through the exit code, so any exit code counts as `answered`. */
const commandOutcomeOf = ({ code, unknown }: CommandOutcome): string =>
  code === undefined ? (unknown ? 'unknown' : 'not_run') : 'answered'

/** Wraps the audit log so that each write is reported. */
export function measureRecord(record: RecordPort, onWrite: WorkerMetrics['write']): RecordPort {
  const report = (ms: number, thrown?: object) => onWrite(thrown ? 'failed' : 'done', ms)
  return {
    append: (events) => timed(() => record.append(events), report),
    putBlob: (content) => timed(() => record.putBlob(content), report),
  }
}
