import { defineSearchAttributeKey, SearchAttributeType } from '@temporalio/common'
import { defineSignal, getExternalWorkflowHandle, upsertSearchAttributes } from '@temporalio/workflow'
import type { RunPhase } from '../contract/ports.ts'
import type { Decidable } from '../decisions/updates.ts'
import { memoOf } from './run-memo.ts'

/** The phase of a run. Each phase change is signaled to the run's fleet. */
export interface PhaseOfRun {
  /** The workflow ID of the run. */
  readonly run: string
  readonly phase: RunPhase
}

export const phaseOfRun = defineSignal<[PhaseOfRun]>('quorate.phase')

type Published = Pick<Decidable, 'loaded' | 'identity' | 'phase' | 'requester'>

/** Publishes each change of a run's phase in its search attributes and to its fleet. */
export class PhasePublisher {
  #indexed: RunPhase | undefined
  #signaled: RunPhase | undefined

  publish(run: Published): void {
    if (!run.loaded) return
    // Setting attributes that are not registered on the server would fail every workflow task.
    if (run.loaded.attributes && this.#indexed !== run.phase) this.#index(run)
    const { fleet } = memoOf()
    if (fleet !== undefined && this.#signaled !== run.phase) this.#signalFleet(fleet, run)
  }

  /** Makes the next `publish` set all search attributes again. */
  reindex(): void {
    this.#indexed = undefined
  }

  #index({ phase, requester, identity: { runbook, cluster } }: Published): void {
    const origin = [
      keyword('QuorateRunbook', runbook),
      keyword('QuorateBy', requester.slice(0, longestKeyword)),
      ...(cluster === undefined ? [] : [keyword('QuorateCluster', cluster)]),
    ]
    upsertSearchAttributes([keyword('QuorateState', phase), ...(this.#indexed === undefined ? origin : [])])
    this.#indexed = phase
  }

  /** Ignores errors, because the fleet may already have finished. */
  #signalFleet(fleet: string, { phase, identity }: Published): void {
    this.#signaled = phase
    getExternalWorkflowHandle(fleet)
      .signal(phaseOfRun, { run: identity.id, phase })
      .catch(() => undefined)
  }
}

const longestKeyword = 200

const keyword = (name: string, value: string) => ({
  key: defineSearchAttributeKey(name, SearchAttributeType.KEYWORD),
  value,
})
