import type { RecordPort } from '../../activities/engine/action/record.ts'
import type { CommandObserver, CommandOutcome, Hosts } from '../../activities/host/ssh/hosts.ts'
import type { WorkerMetrics } from './metrics.ts'
import { stepOutcomeOf } from './run-log.ts'
import type { AroundStep } from '../steps/step-hooks.ts'

export const measureSteps =
  (metrics: WorkerMetrics): AroundStep =>
  async ({ action }, perform) => {
    const startMs = performance.now()
    try {
      const output = await perform()
      metrics.step(action.name, 'done', performance.now() - startMs)
      return output
    } catch (error) {
      metrics.step(action.name, stepOutcomeOf(error), performance.now() - startMs)
      throw error
    }
  }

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
  const measured = async <Value>(write: () => Promise<Value>): Promise<Value> => {
    const startMs = performance.now()
    try {
      const value = await write()
      onWrite('done', performance.now() - startMs)
      return value
    } catch (error) {
      onWrite('failed', performance.now() - startMs)
      throw error
    }
  }
  return {
    append: (events) => measured(() => record.append(events)),
    putBlob: (content) => measured(() => record.putBlob(content)),
  }
}
