import { areAccepted, codesOf } from '../../dsl/program/consequence.ts'
import { covers } from '../../dsl/program/harm.ts'
import { afterColon } from '../../dsl/util/text.ts'
import type { Approval, Decision, Waiting } from '../contract/ports.ts'
import { type Run, withCaveat } from './run.ts'

/**
 * A question that stays open while the run continues. An approval only spares a later `approve` step from asking, so
 * an early question that is withdrawn, or lost when the run continues as new, permits nothing.
 */
export class EarlyQuestion {
  isOpen = true
  /** A rejection, rollback or abort, which applies to the next step. */
  refusal: Decision | undefined
  waiting: Waiting
  readonly approval: Approval
  readonly closed: Promise<void>
  #isWithdrawn = false

  constructor(run: Run, waiting: Waiting, approval: Approval) {
    this.waiting = waiting
    this.approval = approval
    this.closed = this.#waitForDecision(run)
    // Planning a suggested command can read all data, so the question does not wait for that.
    const addCaveat = (caveat: string) => {
      this.waiting = withCaveat(waiting, caveat)
      if (this.isOpen) run.report('running')
    }
    // A failed check is a caveat too. Only a cancellation rejects.
    run.ports.checkCommands?.(approval.message)?.then(addCaveat, () => undefined)
  }

  /** True if approving this question would also approve the other one. */
  includes({ harm, consequences }: Approval): boolean {
    const own = this.approval
    if (!own.harm || !harm || !consequences) return false
    return covers(own.harm, harm) && areAccepted(consequences, codesOf(own.consequences))
  }

  withdraw(): Promise<void> {
    this.#isWithdrawn = true
    return this.closed
  }

  async #waitForDecision({ ports, memory, outline, report }: Run): Promise<void> {
    const decision = await ports.decideEarly?.(() => this.#isWithdrawn)
    const [{ harm, consequences }, { failure, sinceMs }] = [this.approval, this.waiting]
    const isApproved = decision?.kind === 'approve'
    this.isOpen = false
    if (isApproved && harm) {
      memory.keepApproved(harm)
      memory.keepAccepted(codesOf(consequences))
    } else this.refusal = decision
    const note = isApproved ? `approved by ${decision.by}${afterColon(decision.reason)}` : 'not approved'
    const status = isApproved ? 'done' : 'skipped'
    const result = { status, note, startedMs: sinceMs, endedMs: ports.now() } as const
    memory.keep(failure.step, result, false)
    outline.mark(failure.step, result)
    report('running')
  }
}
