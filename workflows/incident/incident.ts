import { ActivityFailure } from '@temporalio/common'
import { CancellationScope, condition, scheduleActivity, workflowInfo } from '@temporalio/workflow'
import { type Alert, alertNames, requesterOf } from '../../dsl/alerts/alert.ts'
import { defined } from '../../dsl/util/json.ts'
import { type RemedyRun, type Diagnosis, diagnosisOf } from '../../views/diagnosis.ts'
import { withinRows } from '../../views/run/lines.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import { newRunId } from '../../dsl/program/run-id.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { afterColon, isoTime } from '../../dsl/util/text.ts'
import type { DecisionEntry } from '../contract/evidence-entry.ts'
import type { IncidentRequest } from '../contract/incident.ts'
import type { LockHolder } from '../contract/lock.ts'
import type { ActionRequest, Decision } from '../contract/ports.ts'
import type { LoadedRun, RunMemo } from '../contract/run-api.ts'
import { stepFailure } from '../run/activity-failure.ts'
import { cancelled, failure } from '../run/end-failure.ts'
import { untilFree } from '../run/lock.ts'
import { memoOf } from '../run/run-memo.ts'
import type { RunSession } from '../run/run-session.ts'
import { IncidentBoard } from './board.ts'
import { type RemedyOutcome, planRemedy, type PlannedRemedy, startRemedy } from './cure.ts'
import { type IncidentEnd, isSameRemedy, respondTo } from './response.ts'

import { type Findings, firstApproval, handOverOf, proposalOf } from './proposal.ts'
import { hasChange } from '../contract/old-histories.ts'

/** The proposal that the incident is waiting on. Offers with the same `key` count as the same question. */
interface Offer {
  readonly key: string
  readonly lines: readonly string[]
  readonly cause: string
  readonly planned?: PlannedRemedy
  /** The `Diagnosis.state` that the remedy was planned for. */
  readonly state?: string
  /** The run holding the lock that the remedy needs. */
  readonly holder?: LockHolder
}

const answerWithinMs = 24 * 60 * 60_000
/** How long to wait for a lock before asking an operator. Most runs that hold a lock, such as backups, are short. */
const patienceMs = 30_000
const firstWordMs = 10_000
const mostEvents = 4000
/** With no alert firing, nothing signals that the cluster has recovered, so the incident polls with backoff. */
const lookAgainMs = (looks: number): number => Math.min(15_000 * 2 ** looks, 30 * 60_000)

/** Diagnoses a cluster, proposes a remedy, and repeats until the cluster is healthy. Holds no lock. */
export class Incident {
  readonly #session: RunSession
  readonly #request: IncidentRequest
  readonly board: IncidentBoard
  /** The alerts that are still firing. */
  firing: readonly Alert[]
  /** The alerts that have already been diagnosed. */
  readonly answered = new Map<string, Alert>()
  readonly runs: string[] = []
  seen: Diagnosis | undefined
  /** Describes the run that was started unattended, and why. */
  alone: string | undefined
  readonly #done: RemedyRun[] = []
  readonly #failed: RemedyRun[] = []
  /** The failure of the last run. It ends the incident unless the next diagnosis finds a fault. */
  #failure: Error | undefined
  #asked: (Offer & { readonly sinceMs: number }) | undefined
  /** Why the last plan was not applied. */
  #note: readonly string[] = []
  #waitedForLock = false
  #hadFault = false
  /** Legacy behavior: an incident started before findings were introduced closes when its alerts resolve. */
  #followsAlerts = true
  #quietLooks = 0

  constructor(session: RunSession, request: IncidentRequest) {
    this.#session = session
    this.#request = request
    this.board = new IncidentBoard(session)
    this.firing = request.alerts
  }

  /** Updates the firing alerts, which triggers a new diagnosis. */
  hear(alerts: readonly Alert[]): void {
    this.firing = alerts
    this.#quietLooks = 0
    if (this.#followsAlerts && alerts.length === 0 && !this.#session.decided)
      this.#withdraw('the alert is resolved')
  }

  async answer(loaded: LoadedRun): Promise<IncidentEnd> {
    this.#followsAlerts = !hasChange('incidents-follow-findings')
    while (workflowInfo().historyLength < mostEvents) {
      const alerts = this.firing
      const next = await this.#look(loaded, alerts)
      this.#refuseIfCancelled()
      // A decision that arrives during the check applies to the question that the user saw.
      if (next !== undefined && !this.#session.decided) {
        for (const alert of alerts) this.answered.set(alert.id, alert)
        if ('outcome' in next) return next
        if ((this.#followsAlerts && this.firing.length === 0) || !(await this.#offer(next, alerts))) continue
      }
      const end = await this.#awaitAnswer(alerts)
      if (end) return end
    }
    throw failure(
      'RunFailed',
      'The alerts changed too many times. Inspect the cluster and check the alerting rules.',
    )
  }

  /** Diagnoses the cluster and plans a remedy. Returns undefined if a decision or cancellation arrives first. */
  async #look(loaded: LoadedRun, alerts: readonly Alert[]): Promise<IncidentEnd | Offer | undefined> {
    const { target } = this.#request
    const seen = await this.#unlessAnswered(this.#diagnose(loaded))
    if (seen === undefined) return undefined
    const isKnown = this.seen === undefined && seen.state === this.#request.knownState
    this.seen = seen
    if (this.#failure && seen.healthy) throw this.#failure
    this.#failure = undefined
    if (isKnown)
      return {
        outcome: 'nothingFound',
        isKnown,
        lines: ['Nothing has changed since this alert was last handled.', seen.summary],
      }
    this.#hadFault ||= !seen.healthy && seen.state !== ''
    const history = { done: this.#done, failed: this.#failed, hadFault: this.#hadFault }
    const finding = respondTo(seen, { target, alerts, ...history, followsAlerts: this.#followsAlerts })
    if (finding.kind === 'over') return finding
    const cause = seen.healthy
      ? finding.lines.join(' ')
      : (seen.overview?.opening ?? seen.advice[0] ?? seen.summary)
    const byHand = (...more: readonly string[]): Offer => ({
      key: canonicalText([seen.state, ...more]),
      lines: [...more, ...finding.lines],
      // Whatever blocks a remedy must appear in the first few lines.
      cause: more.length > 0 ? [withinRows(cause, 3), ...more].join(' ') : cause,
    })
    if (finding.kind === 'person') return byHand()
    const { state, planned: offered } = this.#asked ?? {}
    const { cures, lines } = finding
    if (offered && state === seen.state && cures.some((cure) => isSameRemedy(offered.cure, cure)))
      return this.#asked
    const refusals: string[] = []
    for (const cure of cures) {
      const planned = await this.#unlessAnswered(this.#plan(cure, lines))
      if (planned === undefined) return undefined
      if (typeof planned === 'string') {
        refusals.push(planned)
        continue
      }
      const { lockedBy: holder, hash, fingerprint = null } = planned.plan
      const key = canonicalText([cure, hash, fingerprint])
      if (holder === undefined)
        return {
          key,
          lines: [...lines.slice(0, 2), ...refusals, ...lines.slice(2)],
          cause,
          planned,
          state: seen.state,
        }
      const why = `Run ${holder.run}, started by ${holder.by}, holds the lock on ${lockLabel(holder)}, so ${cure.runbook} cannot start. ${holder.idle === 'waiting' ? 'That run is waiting. Inspect the cluster to learn whether to roll it back, or to start the remedy under its lock.' : 'Wait for that run to finish, or abort it.'}`
      return { ...byHand(why), holder }
    }
    return byHand(...refusals)
  }

  async #unlessAnswered<Value>(work: Promise<Value>): Promise<Value | undefined> {
    let isOver = false
    work.finally(() => (isOver = true)).catch(() => undefined)
    await condition(() => isOver || this.#session.decided || this.#session.cancelRequested)
    return isOver ? work : undefined
  }

  /**
   * Plans a remedy. Planning waits for every unreachable host, so if the first plan is slow, the diagnosis is sent
   * without waiting for the plan.
   */
  #plan(cure: RemedyRun, lines: readonly string[]): Promise<PlannedRemedy | string> {
    const { board } = this
    const { requester, journal, title, startedMs } = this.#session
    return board.step('plan', `plan ${cure.runbook}`, async (step) => {
      let isMade = false
      const planning = planRemedy(cure, this.#request.target.cluster, requester).finally(
        () => (isMade = true),
      )
      if (
        journal.entries.length === 0 &&
        this.runs.length === 0 &&
        !(await condition(() => isMade, Math.max(1000, startedMs + firstWordMs - Date.now())))
      ) {
        const text = [...lines.slice(0, 5), `Planning ${cure.runbook}.`].join('\n')
        board.note(step, text)
        await board.tell(step, `${title}:\n${text}`)
      }
      return planning
    })
  }

  async #diagnose({ program, heartbeatTimeoutMs }: LoadedRun): Promise<Diagnosis> {
    const { cluster } = this.#request.target
    const { identity: run } = this.#session
    const [action = ''] = Object.keys(program.actions)
    const summary = `${cluster}: check all members`
    // Comparing keys reads every database, which is too slow here. Older incidents can use cluster.inspect.
    const input = action === 'cluster.inspect' ? { cluster } : { cluster, hash: false }
    try {
      const output = await this.board.step('diagnosis', summary, (step) => {
        const request: ActionRequest = { run, step, summary, with: input, undo: false, strictScripts: true }
        return scheduleActivity(action, [request], {
          summary,
          startToCloseTimeout: '6m',
          heartbeatTimeout: heartbeatTimeoutMs,
          retry: { initialInterval: '200ms', maximumAttempts: 5 },
        })
      })
      return diagnosisOf(output)
    } catch (error) {
      if (!(error instanceof ActivityFailure)) throw error
      const advice = [stepFailure(error, true).message]
      return {
        healthy: false,
        state: '',
        summary: `Could not determine the state of ${cluster}.`,
        advice,
        databases: [],
        revision: 0,
        findings: [],
      }
    }
  }

  /**
   * Asks for a decision, unless the same question is pending. Returns false if the cluster should be rechecked instead.
   */
  async #offer(offer: Offer, alerts: readonly Alert[]): Promise<boolean> {
    if (offer.key === this.#asked?.key) return true
    const { planned, holder } = offer
    if (holder && !this.#waitedForLock && !this.#asked) {
      this.#waitedForLock = true
      if (await this.#waitFor(holder, () => this.firing !== alerts, patienceMs)) return false
    }
    const allowing = alerts.filter(({ unattended = [] }) => unattended.includes(planned?.cure.runbook ?? ''))
    const whyAsked = planned && allowing.length > 0 ? this.#whyNotAlone(planned) : ''
    if (planned && whyAsked === undefined) {
      this.#withdraw('the diagnosis has changed')
      this.alone = `${planned.cure.runbook} was started unattended, as allowed by the rule for ${alertNames(allowing)}. Diagnosis: ${offer.lines.slice(0, 2).join('. ')}`
      await this.board.tell('unattended', this.alone)
      await this.#carryOut(planned, { by: requesterOf(allowing) })
      return false
    }
    const notes = [...this.#note, ...(whyAsked ? [whyAsked] : [])]
    const findings: Findings = {
      cluster: this.#request.target.cluster,
      alerts: this.firing.length > 0 ? this.firing : this.#request.alerts,
      lines: [...notes, ...offer.lines],
      cause: [...notes, offer.cause].join(' '),
    }
    this.board.ask(planned ? proposalOf(findings, planned.plan) : handOverOf(findings))
    this.#asked = { ...offer, sinceMs: Date.now() }
    this.#note = []
    return true
  }

  #whyNotAlone({ cure, needsPerson }: PlannedRemedy): string | undefined {
    if (needsPerson !== undefined) return needsPerson
    if (this.alone !== undefined || !this.#request.mayActAlone)
      return 'An unattended run was already started in the last hour, so this one needs approval.'
    return this.seen?.healthy === true || this.seen?.cure?.runbook === cure.runbook
      ? undefined
      : `${cure.runbook} can run unattended only on a healthy cluster.`
  }

  /** Waits for a decision, or for a reason to recheck the cluster. */
  async #awaitAnswer(alerts: readonly Alert[]): Promise<IncidentEnd | undefined> {
    const session = this.#session
    const { sinceMs = Date.now(), holder, planned, lines = [] } = this.#asked ?? {}
    const leftMs = Math.max(1, sinceMs + answerWithinMs - Date.now())
    const isQuiet = !this.#followsAlerts && alerts.length === 0
    const waitMs = isQuiet ? Math.min(leftMs, lookAgainMs(this.#quietLooks++)) : leftMs
    const isNews = await this.#waitFor(holder, () => session.decided || this.firing !== alerts, waitMs)
    const decision = session.takeDecision()
    this.#refuseIfCancelled()
    if (decision === undefined)
      return isNews || waitMs < leftMs
        ? undefined
        : { outcome: 'unanswered', lines: ['No decision was made within 24 hours.', ...lines] }
    const said = `${words[decision.kind]} by ${decision.by}${afterColon(decision.reason)}`
    this.board.close(said, 'done')
    this.#asked = undefined
    if (decision.kind === 'reject')
      return { outcome: 'rejected', lines: [`The incident was ${said}.`, ...lines] }
    if (planned) await this.#carryOut(planned, { by: decision.by, ...this.#consentTo(planned) })
    return undefined
  }

  /** Forwards the approval to the run if the proposal included the run's own question. */
  #consentTo({ plan }: PlannedRemedy): Pick<RunMemo, 'consent'> {
    const first = firstApproval(plan)
    const given = this.#session.journal.entries.findLast(
      (entry): entry is typeof entry & DecisionEntry =>
        entry.kind === 'decision' && entry.decision === 'approve' && entry.outcome === 'accepted',
    )
    if (first === undefined || given === undefined) return {}
    const { by, comment, door, identity, signer, roles, emergency } = given
    const author = { by, comment, door, ...defined({ identity, signer, roles, emergency }) }
    const { step, message, harm, codes } = first
    return {
      consent: { incident: this.#session.identity.id, step, message, ...defined({ harm, codes }), author },
    }
  }

  async #carryOut(planned: PlannedRemedy, memo: RunMemo): Promise<void> {
    const session = this.#session
    session.stopped(session.paused)
    await condition(() => !session.paused || session.cancelRequested)
    session.stopped(false)
    this.#refuseIfCancelled()
    const { alerts, target } = this.#request
    const id = newRunId(planned.plan.runbook, target.cluster)
    const reason = `${alertNames([...this.answered.values()])}, firing since ${isoTime(alerts[0]?.firedMs ?? 0)} (${session.identity.id})`
    const { thread = session.identity.id } = memoOf()
    let end: RemedyOutcome | undefined
    this.runs.push(id)
    const run = async () => {
      void session.members
        .follow(id, startRemedy(planned, id, { ...memo, reason, thread }))
        .then((ended) => (end = ended))
      await condition(() => end !== undefined || session.cancelRequested)
      if (end === undefined)
        throw cancelled(`Cancelled. Run ${id} is still in progress. To stop it, cancel it separately.`)
      if (end.kind === 'failed') throw failure('RunFailed', `Run ${id} did not succeed: ${end.why}`)
    }
    await this.board
      .step('run', `run ${id}`, run, `to see its steps: quorate watch ${id}`)
      .catch((error: Error) => {
        if (end?.kind !== 'failed' || this.#followsAlerts) throw error
        this.#failure = error
        this.#failed.push(planned.cure)
        this.#note = [error.message]
      })
    if (end?.kind === 'refused') this.#note = [`Run ${id} did not start: ${end.why}`]
    else if (end?.kind === 'done') this.#done.push(planned.cure)
  }

  /** Waits for a change, a cancellation, or the release of the holder's lock. Returns false on timeout. */
  async #waitFor(holder: LockHolder | undefined, isNews: () => boolean, ms: number): Promise<boolean> {
    const scope = new CancellationScope()
    let isFree = false
    // There is no signal when a run on another Quorate installation finishes.
    if (holder && holder.elsewhere === undefined)
      scope
        .run(() => untilFree(holder))
        .then(
          () => (isFree = true),
          () => undefined,
        )
    const came = await condition(() => isFree || isNews() || this.#session.cancelRequested, ms)
    scope.cancel()
    return came
  }

  #withdraw(why: string): void {
    this.board.close(`withdrawn: ${why}`)
    this.#asked = undefined
  }

  #refuseIfCancelled(): void {
    if (this.#session.cancelRequested)
      throw cancelled('Cancelled. No further runs will be started for these alerts.')
  }
}

const words: Readonly<Partial<Record<Decision['kind'], string>>> = {
  approve: 'approved',
  confirm: 'confirmed',
  reject: 'rejected',
}
