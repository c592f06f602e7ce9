import { hostsNamedBy } from '../../dsl/inventory/lock-rules.ts'
import {
  hasStopped,
  isSameMember,
  type Observed,
  type ObservedMember,
  type ObserveRequest,
  type WatchedMember,
} from '../../dsl/inventory/watched-members.ts'
import { type Json, own } from '../../dsl/util/json.ts'
import type { ActionCall, WatchPorts } from '../contract/ports.ts'
import { BranchTurns } from './branch-turns.ts'
import { StepFailure } from './failure.ts'
import type { CallAt, Run, Watch } from './run.ts'
import { keyOfPath } from './step-context.ts'
import { asDown, checkSummary, stoppedFailure, stoppedText } from './stopped-members.ts'

/** A member must still be serving this long after a change, because a stop can take effect after its command returns. */
export const settleMs = 5000
/** How long a member has to come back, as after a restart. */
export const patienceMs = 20_000
/** A member that is seen serving this long after its change is no longer watched. */
const watchedMs = 60_000

const nothing: Observed = { members: [], exposed: [] }

type Waits = Pick<ObserveRequest, 'delayMs' | 'patienceMs'>

/**
 * Notices members that stop serving after a custom change, and holds the run back before it changes another host.
 * Observations are activities of their own, so that the state from before a change survives the worker.
 */
export class MemberWatch implements Watch {
  readonly turns = new BranchTurns()
  decisions = 0
  readonly #run: Run
  readonly #ports: WatchPorts

  constructor(run: Run, ports: WatchPorts) {
    this.#run = run
    this.#ports = ports
    this.#keep(this.#members)
  }

  get #members(): readonly WatchedMember[] {
    return this.#run.memory.watch?.members ?? []
  }

  /** The members that hold the run back. */
  get #stopped(): readonly WatchedMember[] {
    return this.#members.filter(({ found, accepted }) => found && !accepted)
  }

  get summary(): string {
    return checkSummary(this.#stopped)
  }

  /** One sentence for each member that the run leaves out of service. */
  get warnings(): readonly string[] {
    return this.#members.filter(({ found }) => found).map(stoppedText)
  }

  async around(at: CallAt, change: () => Promise<Json>): Promise<Json> {
    const { call } = at
    const role = own(this.#ports.spec.actions, call.action)
    if (role === 'starts') return change()
    const { claimed, before } = await this.#awaitTurn(at, role)
    let isRefused = false
    try {
      return await change()
    } catch (error) {
      isRefused =
        error instanceof StepFailure && error.kind === 'refused' && !this.#run.memory.tried(call.step)
      throw error
    } finally {
      if (role === 'declared' && !isRefused) this.#leaveToGuards(call)
      if (claimed.length > 0) await this.#afterChange(call, claimed, isRefused ? before : undefined)
    }
  }

  async requireServing(): Promise<void> {
    await this.observeAtEnd(true)
    if (this.#stopped.length > 0) throw stoppedFailure(this.#stopped, this.#ports.run)
  }

  /** Updates `warnings`. If `isPatient`, members have time to come back. */
  async observeAtEnd(isPatient: boolean): Promise<void> {
    const all = this.#members
    if (all.length === 0) return
    const waits = {
      ...this.#waitsFor(all),
      ...((!isPatient || all.every((one) => one.accepted)) && { patienceMs: 0 }),
    }
    try {
      await this.#observe(all, { ...waits, ...(!isPatient && { optional: true }) }, true)
    } catch (error) {
      if (!(error instanceof StepFailure)) throw error
      this.#keep(all.map((one) => ({ found: 'unknown', ...one })))
    }
  }

  accept(): void {
    this.#keep(this.#members.map((one) => (one.found ? { ...one, accepted: true } : one)))
  }

  /** Waits until a change is safe, and starts to watch the members that it could stop. */
  async #awaitTurn(at: CallAt, role: 'custom' | 'declared' | undefined) {
    const { call, direction } = at
    const hosts = hostsOf(call)
    const isExposing =
      role === 'custom' && (this.#ports.spec.hosts?.some((host) => hosts.includes(host)) ?? true)
    const isHeld = (one: WatchedMember) => this.turns.isHeld(one, call.step)
    for (;;) {
      const due = this.#elsewhere(at, role).filter((one) => !isHeld(one))
      const { members, exposed } =
        isExposing || due.length > 0 ? await this.#observeBefore(at, due, isExposing) : nothing
      const isChecked = (one: WatchedMember) => due.some((seen) => isSameChange(seen, one)) && !isHeld(one)
      const others = this.#elsewhere(at, role)
      const stopped = others.filter((one) => one.found && isChecked(one))
      if (stopped.length > 0) throw stoppedFailure(stopped, this.#ports.run)
      // A member here may have stopped serving only because a parallel branch has cost it its quorum.
      const here = isExposing ? [...exposed, ...members.filter(({ host }) => hosts.includes(host))] : []
      const isRival = (one: WatchedMember) => here.some(({ cluster }) => cluster === one.cluster)
      if (!others.some((one) => isRival(one) && !isChecked(one)))
        return { before: this.#members, claimed: this.#claim(call, isExposing, exposed) }
      while (direction.idle && this.#members.some((one) => isRival(one) && isHeld(one))) {
        this.#run.outline.mark(call.step, { note: 'waiting: members are changed one at a time' })
        this.#run.report(direction.phase)
        await direction.idle(at, () => this.turns.untilChange(call.step))
      }
    }
  }

  /** Returns the members that must be serving before a change. */
  #elsewhere({ call, direction }: CallAt, role: 'custom' | 'declared' | undefined): readonly WatchedMember[] {
    const hosts = hostsOf(call)
    const last = this.#run.memory.watch?.hosts ?? []
    if (direction.undo || (hosts.length > 0 && hosts.every((host) => last.includes(host)))) return []
    return this.#members.filter((one) => {
      if (one.accepted || isTarget(one, call)) return false
      // Clean-up always runs, unless it is itself what stops the members.
      if (direction.ignoresCancel && !one.step.includes('/always/')) return false
      if (hosts.length > 0 || role === 'declared' || (role === 'custom' && 'member' in call.with)) return true
      // Two steps without a host may be a stop and a start. The same step again is the next item of a loop.
      return (
        one.hostless?.some((path) => path !== call.step && keyOfPath(path) === keyOfPath(call.step)) === true
      )
    })
  }

  async #observeBefore({ call, direction }: CallAt, due: readonly WatchedMember[], isExposing: boolean) {
    const { outline, report } = this.#run
    const isOptional = direction.undo || (direction.ignoresCancel && due.length === 0)
    const request = {
      ...this.#waitsFor(due),
      ...(isExposing && { next: hostsOf(call) }),
      ...(call.quorum === 'lost' && { recovers: true as const }),
      ...(isOptional && { optional: true as const }),
    }
    outline.mark(call.step, { note: due.length > 0 ? `first: ${checkSummary(due)}` : '' })
    report(direction.phase)
    try {
      return await this.#observe(due, request, direction.ignoresCancel)
    } catch (error) {
      if (!(error instanceof StepFailure)) throw error
      if (isOptional) return nothing
      const message = `The step did not run, because the members could not be checked: ${error.message}`
      throw new StepFailure('refused', message, { code: error.code })
    } finally {
      outline.mark(call.step, { note: '' })
    }
  }

  #waitsFor(members: readonly WatchedMember[]): Waits {
    const settledMs = Math.max(0, ...members.map(({ changedMs }) => changedMs + settleMs))
    return { delayMs: members.length === 0 ? 0 : Math.max(0, settledMs - this.#run.ports.now()), patienceMs }
  }

  /** Observes members and notes which have stopped or are back. */
  async #observe(
    changed: readonly WatchedMember[],
    request: Omit<ObserveRequest, 'changed'>,
    ignoresCancel: boolean,
  ): Promise<Observed> {
    const [before, sinceMs] = [this.#members, this.#run.ports.now() + request.delayMs]
    const { members, exposed } = await this.#ports.observe(
      { ...request, changed: changed.map(({ cluster, member, serves }) => ({ cluster, member, serves })) },
      changed.length > 0 ? checkSummary(changed) : 'check which members are serving',
      ignoresCancel,
    )
    const updated = (one: WatchedMember): readonly WatchedMember[] => {
      // A parallel branch has changed the member since the observation began.
      if (!before.some((seen) => isSameChange(seen, one))) return [one]
      const isAsked = changed.some((asked) => isSameMember(asked, one))
      const { serves, responds } = members.find((seen) => isSameMember(seen, one)) ?? {}
      // A member on another host that still responds has not been stopped. It may only have lost its quorum.
      const now = one.indirect && responds && serves === 'no' ? 'unhealthy' : serves
      if (now === undefined) return isAsked ? [] : [one]
      if (now !== 'yes' && hasStopped(one.serves, now)) return [isAsked ? { ...one, found: now } : one]
      const { found: _found, accepted: _accepted, ...serving } = one
      if (!isAsked || sinceMs < one.changedMs + settleMs) return [serving]
      const { hostless: _hostless, ...settled } = serving
      return sinceMs < one.changedMs + watchedMs ? [settled] : []
    }
    this.#keep(this.#members.flatMap(updated))
    return { members, exposed }
  }

  /** Starts to watch the members that a change could stop or bring back. Returns them. */
  #claim(
    call: ActionCall,
    isExposing: boolean,
    exposed: readonly ObservedMember[],
  ): readonly WatchedMember[] {
    if (!isExposing) return []
    const hosts = hostsOf(call)
    const change = { step: call.step, changedMs: this.#run.ports.now() }
    const isServing = (one: WatchedMember) =>
      exposed.some((now) => isSameMember(now, one) && now.serves === 'yes')
    const stopped = this.#members.filter((one) => hosts.includes(one.host) && !isServing(one))
    const fresh = exposed.filter((one) => !stopped.some((other) => isSameMember(one, other)))
    const hostlessOf = (one: ObservedMember) => {
      const earlier = this.#members.find((other) => isSameMember(one, other))?.hostless ?? []
      const paths = hosts.length > 0 ? earlier : [...new Set([...earlier, call.step])]
      return paths.length > 0 && { hostless: paths }
    }
    const claimed = [
      ...stopped.map((one) => ({ ...one, ...change })),
      ...fresh.map((one) => ({ ...one, ...change, summary: call.summary, ...hostlessOf(one) })),
    ]
    if (claimed.length === 0) return []
    this.#replace(claimed, claimed, hosts)
    this.turns.changeBegan(call.step, claimed)
    return claimed
  }

  /** Shows at once which members a change has stopped. `unchanged` has the members from before a refused change. */
  async #afterChange(
    call: ActionCall,
    claimed: readonly WatchedMember[],
    unchanged?: readonly WatchedMember[],
  ) {
    const isClaimed = (one: WatchedMember) => claimed.some((other) => isSameMember(one, other))
    try {
      if (unchanged) return this.#replace(claimed, unchanged.filter(isClaimed))
      const changedMs = this.#run.ports.now()
      // The change may have started a member that had stopped, and that member may need a while.
      const changed = claimed.map((one): WatchedMember => ({
        ...one,
        changedMs,
        ...(one.found && { found: 'unknown' }),
      }))
      this.#replace(claimed, changed)
      const asked = changed.filter(({ found }) => !found)
      if (asked.length > 0) await this.#observe(asked, { delayMs: 0, patienceMs: 0, optional: true }, true)
    } catch (error) {
      if (!(error instanceof StepFailure)) throw error
    } finally {
      this.turns.changeEnded(call.step)
    }
  }

  /** After a declared disruption, a member that is down may be meant to be. Its guards and gates take over. */
  #leaveToGuards(call: ActionCall): void {
    const isOurs = ({ cluster }: WatchedMember) => cluster === this.#run.locked
    this.#keep(this.#members.filter((one) => !isTarget(one, call) && (one.found || !isOurs(one))))
  }

  #replace(
    old: readonly WatchedMember[],
    members: readonly WatchedMember[],
    hosts?: readonly string[],
  ): void {
    this.#keep(
      [...this.#members.filter((one) => !old.some((other) => isSameMember(one, other))), ...members],
      hosts,
    )
  }

  #keep(members: readonly WatchedMember[], hosts = this.#run.memory.watch?.hosts ?? []): void {
    this.#run.memory.watch = { members, hosts }
    const down = members.filter(({ found, indirect }) => found && !(indirect && found === 'unhealthy'))
    this.#ports.show(down.map(asDown))
  }
}

const hostsOf = (call: ActionCall): readonly string[] => hostsNamedBy(call.with)

/** True if a change concerns only this member, and may therefore be its repair. */
function isTarget({ member, host }: WatchedMember, call: ActionCall): boolean {
  const hosts = hostsOf(call)
  return hosts.length > 0 ? hosts.every((one) => one === host) : call.with['member'] === member
}

const isSameChange = (one: WatchedMember, other: WatchedMember): boolean =>
  isSameMember(one, other) && one.step === other.step && one.changedMs === other.changedMs
