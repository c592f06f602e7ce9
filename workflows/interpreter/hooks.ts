import { hooksOf } from '../../dsl/program/hooks.ts'
import type { HookEvent } from '../../dsl/program/program.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import type { Json } from '../../dsl/util/json.ts'
import { listed } from '../../dsl/util/near.ts'
import type { Assessment, SeenMember, MembersSeen, SeeRequest } from '../../dsl/inventory/seen-members.ts'
import type { HookLines, OutOfService, ProcessPorts } from '../contract/ports.ts'
import { refused, StepFailure } from './failure.ts'
import { type HookFailure, HookSeries, type Occasion } from './hook-series.ts'
import type { CallAt, Hooks, Run } from './run.ts'
import type { InitialValues } from './scope.ts'
import { looksDown } from './windows.ts'

export const hookFailed = 'hook-failed' satisfies RefusalCode

/** How long the end of a run waits for a member that it has disrupted to be healthy. */
const patienceMs = 60_000
/** The lock of a cluster that is down is needed for its recovery, so the last hooks have only this long. */
const whileDownMs = 10_000

type Place = Pick<HookLines, 'side' | 'anchor'> & Pick<Occasion, 'goesOn' | 'untilMs'>

const atEnd = { side: 'after', anchor: '' } as const

/** Decides when the hooks of a run are due. That follows from what its actions declare, and from the members' health. */
export class RunHooks implements Hooks {
  decisions = 0
  readonly #run: Run
  readonly #ports: ProcessPorts
  readonly #series: HookSeries
  /** Holds back all branches until someone has decided about it. */
  #failure: HookFailure | undefined
  /** The members whose disruption is in progress. */
  readonly #busy: string[] = []
  /** The last observation after the steps. */
  #atEnd: MembersSeen | undefined
  /** Set once one of the last hooks was skipped, so that the same trouble is not asked about for each member. */
  #skipsAtEnd = false
  #queue: Promise<unknown> = Promise.resolve()

  constructor(run: Run, ports: ProcessPorts, initial: InitialValues) {
    this.#run = run
    this.#ports = ports
    this.#series = new HookSeries(run, initial)
  }

  get warnings(): readonly string[] {
    return this.#series.state.warnings
  }

  get failed(): Hooks['failed'] {
    return this.#failure
  }

  async decided(step: string, decision: { readonly kind: string }, note: string): Promise<void> {
    const failure = this.#failure
    this.#failure = undefined
    this.decisions++
    if (failure && decision.kind === 'skip') this.#series.skip(failure, note)
    this.#skipsAtEnd = decision.kind === 'skip' && this.#atEnd !== undefined
    // A before hook is resumed by its step, and the last hooks by the last check.
    const isOwed = failure?.event === 'afterMember' && this.#atEnd === undefined
    if (isOwed && ['retry', 'skip'].includes(decision.kind)) await this.returnHealthy('before', step)
  }

  refuseIfFailed(): void {
    if (this.#failure) throw refusalOf(this.#failure)
  }

  async around(at: CallAt, change: () => Promise<Json>): Promise<Json> {
    try {
      return await this.#change(at, change)
    } catch (error) {
      const { direction, call } = at
      if (!(error instanceof StepFailure) || error.kind !== 'refused' || error.code === hookFailed)
        throw error
      // The run is about to wait, perhaps for days, so no healthy member must stay out of service.
      await this.returnHealthy('before', call.step, error.guard === 'window')
      if (!direction.undo && !direction.ignoresCancel) this.refuseIfFailed()
      throw error
    }
  }

  async #change(at: CallAt, change: () => Promise<Json>): Promise<Json> {
    const { lines } = this.#series.state
    const target = await this.#alone(() => this.#prepare(at))
    try {
      // A hook can take minutes, during which the run may have been paused or cancelled.
      if (lines !== this.#series.state.lines) await at.direction.beforeStep(at.step, at.context)
      return await change()
    } finally {
      if (target !== undefined) this.#busy.splice(this.#busy.indexOf(target), 1)
    }
  }

  returnHealthy(side: HookLines['side'], anchor: string, isPatient = false): Promise<void> | undefined {
    const goesOn = this.#run.memory.rollback !== undefined
    if (this.#series.state.out.length === 0 || (this.#failure && !goesOn)) return undefined
    return this.#alone(async () => {
      const standing = await this.#tryToObserve(this.#requestFor(isPatient))
      if (standing && !standing.isDown) await this.#return(standing, { side, anchor, goesOn })
    }).catch(unlessFailure)
  }

  async requireReturned(): Promise<void> {
    this.refuseIfFailed()
    const standing = await this.#observeAtEnd(true)
    if (standing) await this.#return(standing, { ...atEnd, goesOn: this.#skipsAtEnd })
  }

  async end(outcome: string): Promise<void> {
    const series = this.#series
    if (series.state.inService === undefined) return
    const standing = outcome === 'done' ? undefined : await this.#observeAtEnd(outcome === 'rolledBack')
    const isDown = this.#atEnd?.isDown ?? series.state.wasDown
    const place = {
      ...atEnd,
      goesOn: true,
      untilMs: isDown ? this.#run.ports.now() + whileDownMs : undefined,
    }
    if (standing && !isDown) await this.#return(standing, place)
    if (this.#atEnd === undefined && this.#has('afterMember'))
      series.warn('The members could not be checked at the end, so an afterMember hook may not have run.')
    const left = series.state.out.map(({ member }) => member)
    if (left.length > 0 && this.#has('afterMember'))
      series.warn(
        `The afterMember hooks have not run for ${listed(left, 5)}, which was not seen healthy again. Run them by hand once it is.`,
      )
    const outputs = series.state.outputs ?? series.close({ event: 'beforeRun' })
    await series.run({ ...place, event: 'afterRun', inputs: { ...outputs, outcome } })
  }

  /** Runs the hooks that are due before a change. Returns the member that it takes out of service. */
  async #prepare(at: CallAt): Promise<string | undefined> {
    const { call, direction } = at
    const isCleanUp = direction.undo || direction.ignoresCancel
    const isDisruption = this.#run.program.actions[call.action]?.effect === 'disrupt'
    const isFirst = this.#series.state.outputs === undefined && !isCleanUp
    if (!isFirst && !isDisruption) return undefined
    const assessment = await this.#assess(at, isCleanUp)
    if (assessment === null) return undefined
    if (!isCleanUp && !assessment.isDown) this.refuseIfFailed()
    const place = { side: 'before', anchor: call.step, goesOn: isCleanUp } as const
    if (isFirst) await this.#begin(assessment, { ...place, anchor: call.step.replace(/\[.*/, '') })
    const target = assessment.members.find(({ name }) => name === assessment.target)
    if (target === undefined || assessment.isDown) return undefined
    // The guard has just accepted the other members, so they take over before this one leaves.
    await this.#return(assessment, place, target.name)
    await this.#takeOut(target, place)
    this.#busy.push(target.name)
    return target.name
  }

  /** Makes sure that a change will not be refused, so that approvals and guards come before its hooks. */
  async #assess({ call }: CallAt, isCleanUp: boolean): Promise<Assessment | null> {
    // The run's last observation may be from before the members that it has started since.
    // A disruption is never judged by it, because a member would then be stopped without its hooks.
    const isDisruption = this.#run.program.actions[call.action]?.effect === 'disrupt'
    const isFirstLook =
      this.#series.state.inService === undefined && (!isDisruption || call.quorum === 'lost')
    const isDown = isFirstLook ? looksDown(this.#ports, call) : call.quorum === 'lost'
    if (isDown) return { members: [], isDown }
    return this.#ports.assess(call).catch((error: unknown) => {
      if (!isCleanUp) throw error
      return unlessFailure(error) ?? null
    })
  }

  async #begin({ members, isDown }: MembersSeen, place: Place): Promise<void> {
    const series = this.#series
    if (series.state.inService === undefined)
      series.keep({ inService: isDown ? [] : members.filter(isServing).map(addressOf) })
    if (isDown && this.#has('beforeRun'))
      series.warn('The beforeRun hooks were left out, because the cluster was down.')
    if (isDown) series.keep({ wasDown: true, outputs: series.close({ event: 'beforeRun' }) })
    else series.keep({ outputs: await this.#require({ ...place, event: 'beforeRun', inputs: {} }) })
  }

  async #takeOut({ name: member, host, healthy }: SeenMember, place: Place): Promise<void> {
    const series = this.#series
    const known = series.state.out.find((one) => one.member === member)
    // A remedy may have put the member back in service.
    const readyAt = this.#run.ports.remedies?.().length ?? 0
    if (known?.readyAt === readyAt) return
    const entry = { member, host, wasHealthy: healthy, outputs: {}, ...known }
    this.#keepOut(entry)
    series.close({ event: 'afterMember', member })
    const inputs = { ...series.state.outputs, member, host }
    const outputs = await this.#require({ ...place, event: 'beforeMember', member, inputs })
    this.#keepOut({ ...entry, outputs, readyAt })
  }

  /** Runs the hooks for the members that are healthy again, and for those that have come into service. */
  async #return({ members }: MembersSeen, place: Place, except?: string): Promise<void> {
    const series = this.#series
    const isListed = (name: string) => members.some((one) => one.name === name)
    for (const now of members) {
      const { name: member, host } = now
      const { out, inService, outputs } = series.state
      // A member that is no longer listed was renamed, replaced or removed.
      const entry = out.find((one) => one.member === member || (one.host === host && !isListed(one.member)))
      const isBack = now.healthy || (entry?.wasHealthy === false && now.serves === 'yes')
      const isDue = entry !== undefined || inService?.includes(addressOf(now)) === false
      if (!isBack || !isDue || member === except || this.#busy.includes(member)) continue
      const before = { ...entry?.outputs, ...series.close({ event: 'beforeMember', member }) }
      // From here on the member is no longer out of service for certain.
      if (entry) this.#keepOut({ member: entry.member, host, wasHealthy: entry.wasHealthy, outputs: before })
      await this.#require({
        ...place,
        event: 'afterMember',
        member,
        inputs: { ...outputs, ...before, member, host },
      })
      series.keep({
        out: series.state.out.filter((one) => one.member !== entry?.member),
        ...(inService && { inService: [...new Set([...inService, addressOf(now)])] }),
      })
    }
  }

  async #observeAtEnd(isPatient: boolean): Promise<MembersSeen | undefined> {
    const { out, inService } = this.#series.state
    if (inService === undefined) return undefined
    const standing = await this.#tryToObserve(this.#requestFor(isPatient))
    this.#atEnd = standing
    const remains = ({ member, host }: OutOfService) =>
      standing?.members.some((one) => one.name === member || one.host === host) ?? true
    this.#series.keep({ out: out.filter(remains) })
    return standing
  }

  #requestFor(isPatient: boolean): SeeRequest {
    const members = this.#series.state.out.filter(({ wasHealthy }) => wasHealthy).map(({ member }) => member)
    return isPatient ? { awaited: { members, patienceMs } } : {}
  }

  async #tryToObserve(request: SeeRequest): Promise<MembersSeen | undefined> {
    return this.#ports.observe(request).catch(unlessFailure)
  }

  /** Runs the hooks of an occasion. Throws `StepFailure` if one fails. */
  async #require(occasion: Occasion) {
    const end = await this.#series.run(occasion)
    if ('outputs' in end) return end.outputs
    const { failure } = end
    // Someone may have put the member back by hand.
    const skippable = failure.skippable || occasion.event === 'afterMember' || (await this.#isRepair())
    this.#failure = { ...failure, skippable }
    throw refusalOf(this.#failure)
  }

  async #isRepair(): Promise<boolean> {
    const standing = await this.#tryToObserve({ diagnose: true })
    return standing?.isRecommended !== false || standing.members.some(({ healthy }) => !healthy)
  }

  #keepOut(entry: OutOfService): void {
    this.#series.keep({
      out: [...this.#series.state.out.filter(({ member }) => member !== entry.member), entry],
    })
  }

  #has(event: HookEvent): boolean {
    return hooksOf(this.#run.program, event).length > 0
  }

  /** Parallel branches take turns, so that no hook runs twice. */
  #alone<Value>(work: () => Promise<Value>): Promise<Value> {
    const earlier = this.#queue
    const done = (this.#run.ports.inTurn?.(() => earlier) ?? earlier).then(work)
    this.#queue = done.catch(() => undefined)
    return done
  }
}

const refusalOf = ({ why }: HookFailure): StepFailure => refused(hookFailed, why)

function unlessFailure(error: unknown): undefined {
  if (!(error instanceof StepFailure)) throw error
  return undefined
}

const isServing = ({ healthy, serves }: SeenMember): boolean => healthy || serves === 'yes'

const addressOf = ({ name, host }: SeenMember): string => `${name}@${host}`
