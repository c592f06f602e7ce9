import type { DownMember, ServiceChange } from '../../dsl/inventory/down-members.ts'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import type { Values } from '../../dsl/util/json.ts'

/** A step that affects the members that its input names. */
export interface ServiceStep {
  readonly change: ServiceChange | 'disrupts'
  readonly with: Values
}

/** `unchanged`: the step was stopped before it acted. */
export type StepEnd = 'done' | 'failed' | 'unchanged'

/** Derives from a run's steps and observations which members of its cluster it has left out of service. */
export class DownTracker {
  readonly #cluster: string
  /** The members that the run can take out of service. A member that was already unreachable is not among them. */
  #hosts: Map<string, string>
  readonly #down: Map<string, DownMember>
  /** The members of the steps in progress. A parallel branch may see them healthy just before they stop. */
  readonly #busy = new Set<readonly DownMember[]>()
  readonly #removed = new Set<string>()

  constructor(cluster: string, hosts: Readonly<Record<string, string>>, down: readonly DownMember[]) {
    this.#cluster = cluster
    this.#hosts = new Map(Object.entries(hosts))
    this.#down = new Map(down.map((one) => [one.member, one]))
  }

  get down(): readonly DownMember[] {
    return [...this.#down.values()]
  }

  /** True if a step has removed the member since the last observation. */
  hasRemoved(member: string): boolean {
    return this.#removed.has(member)
  }

  /** Notes that a step is starting. Returns a function to call when it ends. */
  begin(step: ServiceStep, nowMs: number): (end: StepEnd, nowMs: number) => void {
    const before = new Map(this.#down)
    const members = this.#membersOf(step, nowMs)
    const isStopped = ({ member }: DownMember) => before.get(member)?.state === 'stopped'
    // Stopping a member again changes nothing, and a start changes nothing until it is allowed to run.
    if (step.change !== 'starts' && step.change !== 'removes')
      for (const one of members) if (!isStopped(one)) this.#down.set(one.member, one)
    this.#busy.add(members)
    return (end, changedMs) => {
      const { member: named } = step.with
      if (step.change === 'removes' && end === 'done' && typeof named === 'string') this.#removed.add(named)
      this.#busy.delete(members)
      for (const one of members) {
        const [{ member }, earlier] = [one, before.get(one.member)]
        const isStop = step.change === 'stops'
        if (step.change === 'removes') {
          if (end === 'done') for (const known of [this.#down, this.#hosts]) known.delete(member)
        } else if (end === 'unchanged' || (isStop && isStopped(one))) {
          if (earlier) this.#down.set(member, earlier)
          else this.#down.delete(member)
        } else
          this.#down.set(member, {
            ...one,
            state: isStop && end === 'done' ? 'stopped' : 'unknown',
            changedMs,
          })
      }
    }
  }

  /** Notes an observation of all members that began at `sinceMs`. */
  saw(members: readonly MemberStatus[], sinceMs: number): void {
    this.#removed.clear()
    this.#hosts = new Map(members.filter(({ reachable }) => reachable).map(({ name, host }) => [name, host]))
    const busy = new Set([...this.#busy].flat().map(({ member }) => member))
    for (const { member, changedMs } of this.down) {
      // A member that is not listed has been removed.
      const isBack = members.find(({ name }) => name === member)?.healthy ?? true
      if (isBack && changedMs <= sinceMs && !busy.has(member)) this.#down.delete(member)
    }
  }

  #membersOf({ change, with: input }: ServiceStep, changedMs: number): readonly DownMember[] {
    const hosts = [input['host'], input['hosts']].flat().filter((host) => typeof host === 'string')
    const known = new Map([...this.#hosts, ...this.down.map(({ member, host }) => [member, host] as const)])
    const entry = (member: string, host: string): DownMember => {
      return { cluster: this.#cluster, member, host, state: 'unknown', changedMs }
    }
    const named = [...known]
      .filter(([member, host]) => (hosts.length > 0 ? hosts.includes(host) : member === input['member']))
      .map(([member, host]) => entry(member, host))
    if (change !== 'starts') return named
    const [only, ...others] = this.down
    const [host] = hosts
    // A start on a host without a member is the second half of a move.
    if (named.length === 0 && only && others.length === 0 && host !== undefined)
      return [entry(only.member, host)]
    return named.filter(({ member }) => this.#down.has(member))
  }
}
