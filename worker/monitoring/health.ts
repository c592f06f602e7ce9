import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../dsl/util/text.ts'
import { answerWithin } from './answer-within.ts'
import type { ListenerAnswer } from './listen.ts'
import type { WorkerLog } from './log.ts'

const dependencies = ['temporal', 'record', 'inventory'] as const

/** Something that a worker cannot work without. */
export type WorkerDependency = (typeof dependencies)[number]

export interface WorkerHealth {
  phase: 'starting' | 'polling' | 'stopping'
  /** The latest result of each check. Missing before the first one. */
  readonly works: Map<WorkerDependency, boolean>
}

export const isReady = ({ phase, works }: WorkerHealth): boolean =>
  phase === 'polling' && dependencies.every((name) => works.get(name) === true)

/** Everybody may read the answer, so the reasons are only in the log. */
export function readiness(health: WorkerHealth): ListenerAnswer {
  const word = (works: boolean | undefined) => (works === undefined ? 'unknown' : works ? 'ok' : 'failing')
  const lines = dependencies.map((name) => `${name}: ${word(health.works.get(name))}\n`)
  return { status: isReady(health) ? 200 : 503, text: `worker: ${health.phase}\n${lines.join('')}` }
}

/**
 * Repeats the checks until the signal aborts, so that a probe gets its answer at once. A check throws if it fails, and is
 * not repeated while it hangs. Resolves after the first round.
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
    const why = await answerWithin(everyMs, () => asked).then(() => undefined, messageOf)
    if (signal.aborted) return
    if (why !== undefined && works.get(name) !== false) log('warn', `The check "${name}" fails: ${why}`, {})
    if (why === undefined && works.get(name) === false) log('info', `The check "${name}" passes again`, {})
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
