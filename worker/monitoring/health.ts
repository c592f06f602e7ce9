import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../dsl/util/text.ts'
import { withResponseTimeout } from './answer-within.ts'
import type { ListenerAnswer } from './listen.ts'
import type { WorkerLog } from './log.ts'

const dependencies = ['temporal', 'record', 'inventory'] as const

export type WorkerDependency = (typeof dependencies)[number]

export interface WorkerHealth {
  phase: 'starting' | 'polling' | 'stopping'
  /** The latest result of each check. A check has no entry until it has run. */
  readonly works: Map<WorkerDependency, boolean>
}

export const isReady = ({ phase, works }: WorkerHealth): boolean =>
  phase === 'polling' && dependencies.every((name) => works.get(name) === true)

/** Builds the readiness response. It is unauthenticated, so failure reasons go only to the log. */
export function readiness(health: WorkerHealth): ListenerAnswer {
  const word = (works: boolean | undefined) => (works === undefined ? 'unknown' : works ? 'ok' : 'failing')
  const lines = dependencies.map((name) => `${name}: ${word(health.works.get(name))}\n`)
  return { status: isReady(health) ? 200 : 503, text: `worker: ${health.phase}\n${lines.join('')}` }
}

/**
 * Repeats the checks until the signal aborts, so that probes get an immediate response. A check throws on failure and
 * is not restarted while it hangs. Resolves after the first round.
 */
export async function keepChecking(
  { works }: WorkerHealth,
  checks: Readonly<Record<WorkerDependency, () => Promise<unknown>>>,
  { log, signal }: { readonly log: WorkerLog; readonly signal: AbortSignal },
): Promise<void> {
  const open = new Map<WorkerDependency, Promise<unknown>>()
  const check = async (name: WorkerDependency): Promise<void> => {
    const asked = open.get(name) ?? checks[name]().finally(() => open.delete(name))
    open.set(name, asked)
    const why = await withResponseTimeout(everyMs, () => asked).then(() => undefined, messageOf)
    if (signal.aborted) return
    if (why !== undefined && works.get(name) !== false)
      log('warn', `Health check "${name}" is failing: ${why}`, {})
    if (why === undefined && works.get(name) === false)
      log('info', `Health check "${name}" is passing again`, {})
    works.set(name, why === undefined)
  }
  const round = () => Promise.all(dependencies.map(check))
  const repeat = async (): Promise<void> => {
    while (await sleep(everyMs, true, { signal }).catch(() => false)) await round()
  }
  await round()
  void repeat()
}

const everyMs = 5000
