import {
  defineSignal,
  getExternalWorkflowHandle,
  setHandler,
  upsertMemo,
  workflowInfo,
} from '@temporalio/workflow'
import { type DownMember, downMembersIn } from '../../dsl/inventory/down-members.ts'
import { type ClusterStatus, membersIn } from '../../dsl/inventory/member-status.ts'
import { isSameMember } from '../../dsl/inventory/watched-members.ts'
import { defined, type Json, own, recordOf } from '../../dsl/util/json.ts'
import { auditOutageCode } from '../../dsl/util/outage.ts'
import type { ActionCall, RunIdentity } from '../contract/ports.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import type { StepFailure } from '../interpreter/failure.ts'
import { DownTracker } from './down-tracker.ts'
import { memoOf } from './run-memo.ts'
import { hasChange } from '../contract/old-histories.ts'

/** Sent by a run to its fleet or incident. */
const downInRun =
  defineSignal<[{ readonly run: string; readonly down: readonly DownMember[] }]>('quorate.down')

interface Owner {
  readonly loaded: LoadedRun | undefined
  readonly identity: RunIdentity
}

/**
 * What a run knows about its cluster's members. Publishes the members that are down in the `down` memo, which clients
 * can read without a worker, and to the run's fleet or incident.
 */
export class RunMembers {
  /** The members, as observed by the last step that read them. */
  sight: ClusterStatus | undefined
  readonly #owner: Owner
  readonly #onChange: () => void
  #tracker: DownTracker | undefined
  readonly #ofChildren = new Map<string, readonly DownMember[]>()
  /** The members that have stopped after a custom change. */
  #stopped: readonly DownMember[] = []
  #published = '[]'
  /** The latest observation of the run's own cluster. */
  #ownSight: ClusterStatus | undefined

  constructor(owner: Owner, onChange: () => void) {
    this.#owner = owner
    this.#onChange = onChange
  }

  get down(): readonly DownMember[] {
    const declared = this.declared.filter((one) => !this.#stopped.some((other) => isSameMember(one, other)))
    return [...declared, ...this.#stopped, ...[...this.#ofChildren.values()].flat()]
  }

  /** The members that steps with a declared effect have left down. The run's state has the others. */
  get declared(): readonly DownMember[] {
    const inspection = this.#owner.loaded?.services?.inspection
    return (this.#tracker?.down ?? []).map((one) => ({ ...one, ...defined({ inspection }) }))
  }

  /** The members that are down at the end of the run, including those that it only found down. */
  get leftDown(): readonly DownMember[] {
    const {
      loaded,
      identity: { cluster },
    } = this.#owner
    const { down } = this
    // A run that only reads reports the members itself.
    if (cluster === undefined || loaded?.services === undefined || !this.#ownSight) return down
    const { atMs: changedMs, members } = this.#ownSight
    const found = members
      .filter(({ name, reachable }) => !reachable && !this.#tracker?.hasRemoved(name))
      .map(({ name: member, host, serves }): DownMember => ({
        ...{ cluster, member, host, changedMs, isFound: true },
        state: serves === 'no' ? 'stopped' : 'unknown',
        ...defined({ inspection: loaded.services?.inspection }),
      }))
    return [...down, ...found.filter((one) => !down.some((other) => isSameMember(one, other)))]
  }

  showStopped(stopped: readonly DownMember[]): void {
    this.#stopped = stopped
    this.#publish()
  }

  /** Starts tracking a loaded run. `down` comes from its previous execution. */
  restore(down: readonly DownMember[] = []): void {
    const { loaded, identity } = this.#owner
    // The memo may still list members from the previous execution.
    if (loaded?.watch) this.#published = JSON.stringify(downMembersIn(workflowInfo().memo?.['down']))
    if (identity.cluster === undefined) return
    this.#tracker = new DownTracker(identity.cluster, loaded?.services?.members ?? {}, down)
    if (!loaded?.watch) this.#published = JSON.stringify(this.declared)
  }

  /** Notes that a call is starting. Returns the functions to call when it ends. */
  track(call: ActionCall) {
    const { loaded, identity } = this.#owner
    const isDisruption = loaded?.program.actions[call.action]?.effect === 'disrupt'
    const change =
      own(loaded?.services?.changes ?? {}, call.action) ?? (isDisruption ? 'disrupts' : undefined)
    const sinceMs = Date.now()
    const end = change && this.#tracker?.begin({ change, with: call.with }, sinceMs)
    this.#publish()
    const saw = (sight: ClusterStatus | undefined): void =>
      this.saw(sight, sinceMs, (call.with['cluster'] ?? identity.cluster) === identity.cluster)
    return {
      done: (output: Json): void => {
        end?.('done', Date.now())
        const members = membersIn(output)
        saw(members && { atMs: Date.now(), members })
      },
      failed: ({ kind, code }: StepFailure, sight?: ClusterStatus): void => {
        const isUnchanged = kind === 'refused' || (kind === 'failed' && code === auditOutageCode)
        end?.(isUnchanged ? 'unchanged' : 'failed', Date.now())
        saw(sight)
      },
    }
  }

  /** Notes an observation that began at `sinceMs`. */
  saw(sight: ClusterStatus | undefined, sinceMs: number, isOwnCluster = true): void {
    this.sight = sight ?? this.sight
    if (sight && isOwnCluster) this.#ownSight = sight
    if (sight && isOwnCluster) this.#tracker?.saw(sight.members, sinceMs)
    const isBack = ({ member, host, changedMs }: DownMember) =>
      changedMs <= sinceMs &&
      sight?.members.some((one) => one.healthy && one.name === member && one.host === host)
    this.#stopped = this.#stopped.filter((one) => !isBack(one))
    this.#publish()
  }

  /** Includes the members that a child run has taken out of service, until that run ends. Returns `end`. */
  follow<End>(run: string, end: Promise<End>): Promise<End> {
    this.#ofChildren.set(run, [])
    setHandler(downInRun, (message) => {
      const { run: id, down } = recordOf(message)
      if (typeof id === 'string' && this.#ofChildren.has(id)) this.#ofChildren.set(id, downMembersIn(down))
      this.#publish()
    })
    const forget = (): void => {
      this.#ofChildren.delete(run)
      this.#publish()
    }
    end.then(forget, forget)
    return end
  }

  #publish(): void {
    const { down } = this
    const text = JSON.stringify(down)
    if (text === this.#published) return
    this.#published = text
    this.#onChange()
    if (!hasChange('members-that-are-down')) return
    upsertMemo({ down: down.length === 0 ? null : down })
    const { fleet, thread } = memoOf()
    const { parent, workflowId: run } = workflowInfo()
    // Errors are ignored, because the parent may already have finished.
    if (this.#tracker && parent && (fleet ?? thread) !== undefined)
      getExternalWorkflowHandle(parent.workflowId)
        .signal(downInRun, { run, down })
        .catch(() => undefined)
  }
}
