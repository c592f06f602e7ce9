import { setTimeout as sleep } from 'node:timers/promises'
import type { Inventory } from '../dsl/inventory/inventory.ts'
import { durationText } from '../dsl/util/duration.ts'
import { own } from '../dsl/util/json.ts'
import type { ActionRequest } from '../workflows/contract/ports.ts'
import type { WorkerLog } from './monitoring/log.ts'
import { type MemberDown, type Takedown, takedownOf } from './steps/members-down.ts'
import type { AroundStep, StepCall } from './steps/step-hooks.ts'

export interface StoppingOptions {
  /** The maximum time to wait for members that are down. */
  readonly waitMs: number
  /**
   * Returns the takedowns of active runs. `ofWorker` lists the takedowns seen by this worker, which may be missing from
   * the audit log.
   */
  readonly takedowns: (ofWorker: readonly Takedown[]) => Promise<readonly Takedown[]>
  readonly stillDown: (takedowns: readonly Takedown[]) => Promise<readonly MemberDown[]>
  readonly inventory: () => Promise<Inventory>
  readonly handBack: (afterMs: number, ending: AbortSignal) => Promise<never>
  readonly log: WorkerLog
}

export function createStopping(options: StoppingOptions) {
  const { waitMs, stillDown, log } = options
  /** The takedowns of the latest run on each cluster. */
  const latest = new Map<string, readonly Takedown[]>()
  const atWork = new Set<StepCall>()
  const ending = new AbortController()
  /** Set once the worker starts shutting down. */
  let known: Promise<readonly Takedown[]> | undefined
  let waited: Promise<void> | undefined
  let admitted = 0

  const mayBegin = async (request: ActionRequest, takedowns: Promise<readonly Takedown[]>) => {
    const down = await stillDown((await takedowns).filter(({ key }) => key === request.run.key))
    return (
      staysWithinDownMembers(request, down, await options.inventory().catch(() => undefined)) &&
      !ending.signal.aborted
    )
  }
  /** Tracks steps that take a member down, and prevents new ones from starting once the worker is stopping. */
  const hook: AroundStep = async (call, perform) => {
    const { action, request } = call
    if (action.effect !== 'disrupt') return perform()
    if (known && !(await mayBegin(request, known))) {
      const about = { run: request.run.id, step: request.step, action: action.name }
      log('info', `${request.summary ?? action.name}: left for the next worker`, about)
      // Temporal allows 30 attempts per step (`workerDied`). Delay each hand-back so that they are not all used up.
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
        ...busy.map(({ request }) => `step ${request.step} of ${request.run.id}`),
      ]
      if (awaited.length === 0 && admitted === before) return
      if (!isSaid && awaited.length > 0) {
        const limit = `up to ${durationText(waitMs)} (QUORATE_STOP_WAIT)`
        log(
          'info',
          `Stopping. Waiting ${limit} for ${awaited.join(', ')}. Send a second signal to exit immediately.`,
        )
        isSaid = true
      }
      await sleep(250)
    }
  }
  /** Waits up to `waitMs` for members to come back up. Ignores runs that are not making progress. */
  const wait = async (): Promise<void> => {
    known = options.takedowns([...latest.values()].flat())
    const limit = sleep(waitMs, undefined, { signal: ending.signal }).catch(() => undefined)
    if (waitMs > 0) await Promise.race([untilBack(), limit])
    ending.abort()
    for (const { run, cluster, host, member, stands } of down) {
      const why = stands
        ? 'its run is paused or waiting for a decision'
        : `timed out after ${durationText(waitMs)}`
      const message = `The worker is exiting although ${member} of ${cluster} is still down: ${why}. Start a worker and check \`quorate show ${run}\`.`
      log('warn', message, { run, cluster, host })
    }
  }
  return { hook, begin: () => (waited ??= wait()) }
}

/**
 * True if a step does not take down an additional member. There are three cases: the run has already taken down the
 * target member, the target host has no member, or the cluster has lost quorum and can only come back as a whole.
 */
export function staysWithinDownMembers(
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
