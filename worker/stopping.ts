import { setTimeout as sleep } from 'node:timers/promises'
import type { Inventory } from '../dsl/inventory/inventory.ts'
import { durationText } from '../dsl/util/duration.ts'
import { own } from '../dsl/util/json.ts'
import type { ActionRequest } from '../workflows/contract/ports.ts'
import type { WorkerLog } from './monitoring/log.ts'
import { type MemberDown, type Takedown, takedownOf } from './steps/members-down.ts'
import type { AroundStep, StepCall } from './steps/step-hooks.ts'

export interface StoppingOptions {
  /** The longest wait for members that are down. */
  readonly waitMs: number
  /** Returns the takedowns of open runs. It gets the latest ones of this worker, for a record that lacks them. */
  readonly takedowns: (ofWorker: readonly Takedown[]) => Promise<readonly Takedown[]>
  readonly stillDown: (takedowns: readonly Takedown[]) => Promise<readonly MemberDown[]>
  readonly inventory: () => Promise<Inventory>
  readonly handBack: (afterMs: number, ending: AbortSignal) => Promise<never>
  readonly log: WorkerLog
}

export interface Stopping {
  /** Notes the steps that take a member down, and keeps them from beginning once the worker stops. */
  readonly hook: AroundStep
  /** Resolves when no run that is at work has a member down, or after `waitMs`. May be repeated. */
  begin(): Promise<void>
}

export function createStopping(options: StoppingOptions): Stopping {
  const { waitMs, stillDown, log } = options
  /** The takedowns of the latest run on each cluster. */
  const latest = new Map<string, readonly Takedown[]>()
  const atWork = new Set<StepCall>()
  const ending = new AbortController()
  /** Set once the worker stops. */
  let known: Promise<readonly Takedown[]> | undefined
  let waited: Promise<void> | undefined
  let admitted = 0

  const mayBegin = async (request: ActionRequest, takedowns: Promise<readonly Takedown[]>) => {
    const down = await stillDown((await takedowns).filter(({ key }) => key === request.run.key))
    return (
      takesNoOther(request, down, await options.inventory().catch(() => undefined)) && !ending.signal.aborted
    )
  }
  const hook: AroundStep = async (call, perform) => {
    const { action, request } = call
    if (action.effect !== 'disrupt') return perform()
    if (known && !(await mayBegin(request, known))) {
      const about = { run: request.run.id, step: request.step, action: action.name }
      log('info', `${request.summary ?? action.name}: left to the next worker`, about)
      // Temporal tries a step 30 times (`workerDied`), so this worker must use fewer.
      return options.handBack(waitMs / 20, ending.signal)
    }
    for (const one of takedownOf(request.run, request.with)) {
      const others = latest.get(one.cluster)?.filter(({ key, host }) => key === one.key && host !== one.host)
      latest.set(one.cluster, [...(others ?? []), one])
      known &&= known.then((all) => [...all, one])
    }
    admitted++
    atWork.add(call)
    try {
      return await perform()
    } finally {
      atWork.delete(call)
    }
  }

  let down: readonly MemberDown[] = []
  const untilBack = async (): Promise<void> => {
    let isSaid = false
    while (!ending.signal.aborted) {
      // A member may look healthy just before a step stops it.
      const [busy, before] = [[...atWork], admitted]
      down = await stillDown((await known) ?? [])
      const awaited = [
        ...down.filter(({ stands }) => !stands).map(({ member, cluster }) => `${member} of ${cluster}`),
        ...busy.map(({ request }) => `the step ${request.step} of ${request.run.id}`),
      ]
      if (awaited.length === 0 && admitted === before) return
      if (!isSaid && awaited.length > 0) {
        const limit = `at most ${durationText(waitMs)} (QUORATE_STOP_WAIT)`
        log(
          'info',
          `Stopping. Waits ${limit} for ${awaited.join(', ')}. A second signal ends the worker at once.`,
        )
        isSaid = true
      }
      await sleep(250)
    }
  }
  const wait = async (): Promise<void> => {
    known = options.takedowns([...latest.values()].flat())
    const limit = sleep(waitMs, undefined, { signal: ending.signal }).catch(() => undefined)
    if (waitMs > 0) await Promise.race([untilBack(), limit])
    ending.abort()
    for (const { run, cluster, host, member, stands } of down) {
      const why = stands ? 'its run is paused or waits for a person' : `${durationText(waitMs)} are over`
      const message = `The worker ends although ${member} of ${cluster} is not back: ${why}. Start a worker, and see \`quorate show ${run}\`.`
      log('warn', message, { run, cluster, host })
    }
  }
  return { hook, begin: () => (waited ??= wait()) }
}

/**
 * True if a step belongs to the work on members that its run has down: it is about one of them or about a host without a
 * member, or the cluster has no quorum and comes back only as a whole.
 */
export function takesNoOther(
  { with: { host, member }, quorum }: Pick<ActionRequest, 'with' | 'quorum'>,
  down: readonly Pick<MemberDown, 'cluster' | 'host' | 'member'>[],
  inventory: { readonly clusters: Readonly<Record<string, { readonly members: object }>> } | undefined,
): boolean {
  return down.some((one) => {
    if (quorum === 'lost' || one.host === host || (host === undefined && one.member === member)) return true
    const members = inventory && own(inventory.clusters, one.cluster)?.members
    return typeof host === 'string' && members !== undefined && !Object.values(members).includes(host)
  })
}
