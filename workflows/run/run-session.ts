import {
  defineSearchAttributeKey,
  type SearchAttributeUpdatePair,
  SearchAttributeType,
} from '@temporalio/common'
import {
  defineQuery,
  setCurrentDetails,
  setHandler,
  upsertMemo,
  upsertSearchAttributes,
  type WorkflowInfo,
} from '@temporalio/workflow'
import { type Availability, availabilityLines } from '../../views/availability.ts'
import type { MemberStatus, ClusterStatus } from '../../dsl/inventory/member-status.ts'
import { type Recovery, recoveryLines } from '../../views/recovery.ts'
import { answerRule } from '../../dsl/program/answer.ts'
import type { Person } from '../../dsl/policy/person.ts'
import { coveredBy } from '../decisions/requirements.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import { incidentWorkflow } from '../../dsl/program/incident.ts'
import { identityOfLock } from '../../dsl/program/lock.ts'
import { afterColon } from '../../dsl/util/text.ts'
import { expired, together } from '../interpreter/approval.ts'
import { checklist } from './checklist.ts'
import type { LockHolder } from '../contract/lock.ts'
import type {
  LoadedRun,
  ProgramAnswer,
  QueryName,
  RunEvidence,
  RunStatus,
  StateAnswer,
} from '../contract/run-api.ts'
import type { NewEntry } from '../contract/evidence-entry.ts'
import type { StepFailure } from '../interpreter/failure.ts'
import { type CarriedJournal, Journal } from '../decisions/journal.ts'
import { consentFor } from './consent.ts'
import { signalFleet } from './fleet-phase.ts'
import { nothingYet } from '../interpreter/memory.ts'
import { offered } from '../decisions/offers.ts'
import type {
  Approval,
  Decision,
  RunIdentity,
  RunPhase,
  RunState,
  RunView,
  StepView,
  Waiting,
} from '../contract/ports.ts'
import { memoOf } from './run-memo.ts'
import { untilAllWait } from './turns.ts'
import type { Decidable } from '../decisions/updates.ts'
import { decidersOf, termsOf } from '../decisions/who-may.ts'
import { leadText } from '../../views/run/question.ts'

type Pause = NonNullable<RunStatus['paused']>

/** The state of one run, shared by the workflow and its update and query handlers. */
export class RunSession implements Decidable {
  readonly #info: WorkflowInfo
  readonly startedMs: number
  #loaded: LoadedRun | undefined
  #cluster: string | undefined
  #view: RunView = { phase: 'starting', steps: [] }
  #pause: Pause | undefined
  #cancelling: (Person & { readonly atMs: number }) | undefined
  /** The user who cancelled the run, if the client identified one. */
  canceller: Person | undefined
  #stopped = false
  #decision: Decision | undefined
  #queuedBehind: LockHolder | undefined
  #outcome: string | undefined
  #shownPhase: RunPhase | undefined
  #detailsAreDue = false
  #asked = 0
  #given: readonly Decision[] = []
  readonly journal: Journal
  #toldPhase: RunPhase | undefined
  #clusterStatus: ClusterStatus | undefined
  #availability: Availability | undefined
  #recovery: Recovery | undefined
  #outputs: readonly string[] | undefined
  /** The number of questions that still have notifications to send. */
  announcing = 0
  /** The failure reason for each channel that missed a notification. */
  readonly untold = new Map<string, string>()
  cancelRequested = false
  state = (): RunState => nothingYet
  /** Returns all steps of the view, without collapsing loops. */
  allSteps = (): readonly StepView[] => []

  constructor(info: WorkflowInfo, startedMs: number, journal?: CarriedJournal) {
    this.#info = info
    this.startedMs = startedMs
    this.journal = new Journal(journal)
    if (journal === undefined && info.memo?.['signer'] !== undefined) upsertMemo({ signer: null })
  }

  openQueries(): void {
    answer(
      'status',
      'The state of the run: its steps, what it is waiting for, and who started it.',
      (): RunStatus => this.status(),
    )
    answer('program', 'The compiled program of this run.', (): ProgramAnswer => this.#loaded?.program ?? null)
    answer('state', 'The most recent step results.', (): StateAnswer => newestOf(this.state()))
    answer('evidence', 'All questions and decisions so far, including refused decisions.', (): RunEvidence =>
      this.#evidence(),
    )
  }

  loaded(loaded: LoadedRun, cluster: string | undefined): void {
    // Confirming a request changes the requester, which must be reindexed.
    if (this.#loaded) this.#shownPhase = undefined
    this.#loaded = loaded
    if (loaded.signer !== undefined) upsertMemo({ by: loaded.by, signer: loaded.signer })
    this.#cluster = cluster
    this.#refresh()
  }

  get identity(): RunIdentity {
    const { workflowId: id, firstExecutionRunId: key, workflowType: runbook } = this.#info
    const cluster = this.#cluster === undefined ? {} : { cluster: this.#cluster }
    return { id, key, runbook, hash: this.hash, ...cluster, ...identityOfLock(this.#loaded?.lock) }
  }

  get phase(): RunPhase {
    if (this.#queuedBehind) return 'queued'
    if (this.#stopped && !this.#view.waiting) return 'paused'
    return this.#view.phase
  }

  get waiting(): Waiting | undefined {
    return this.#decision ? undefined : this.#waitingNow
  }

  /** The interpreter's question, with the approvals received so far and the policy's requirements. */
  get #waitingNow(): Waiting | undefined {
    const { waiting } = this.#view
    if (!waiting) return undefined
    const { approval } = waiting
    const given = approval && this.#given.length > 0 ? { approval: { ...approval, given: this.#given } } : {}
    const covers = this.policy && coveredBy(approval)
    const question = {
      ...waiting,
      ...given,
      ...(covers && { covers }),
      ...(this.policy?.requireAsk && { needsAsk: true as const }),
    }
    const consent = consentFor(waiting, this)
    const terms = [...(typeof consent === 'string' ? [consent] : []), ...termsOf(question, this)]
    const signed = this.policy?.unsigned === 'refuse' && ({ signedOnly: true } as const)
    return terms.length === 0
      ? question
      : { ...question, terms, deciders: decidersOf(question, this), ...signed }
  }

  /** True if the program and the policy are loaded. */
  get isLoaded(): boolean {
    return this.#loaded !== undefined
  }

  get policy(): Policy | undefined {
    return this.#loaded?.policy
  }

  /** The user who started the run. */
  get requester(): string {
    return this.#loaded?.by ?? ''
  }

  /** The requester, and the signer who vouches for that name. */
  get startedBy(): Pick<RunStatus, 'by' | 'signer'> {
    const { signer } = this.#loaded ?? {}
    return { by: this.requester, ...(signer !== undefined && { signer }) }
  }

  get hash(): string {
    return this.#loaded?.hash ?? ''
  }

  note(content: NewEntry): void {
    this.journal.note(content, Date.now())
  }

  /** True if all questions and decisions so far have been written to the audit log. */
  get written(): boolean {
    return this.#loaded?.evidence !== true || this.journal.unwritten.length === 0
  }

  /** True if all audit log entries are written and all notifications are sent, so this execution can finish. */
  get settled(): boolean {
    return this.written && this.announcing === 0
  }

  get announces(): LoadedRun['announces'] {
    return this.#loaded?.announces
  }

  get hasEnded(): boolean {
    return this.#outcome !== undefined
  }

  recovered(recovery: Recovery): void {
    this.#recovery = recovery
    this.#refresh()
  }

  get recovery(): Recovery | undefined {
    return this.#recovery
  }

  cancelling(person: Person): void {
    this.#cancelling = { ...person, atMs: Date.now() }
  }

  cancel(): void {
    if (this.cancelRequested) return
    this.cancelRequested = true
    const { by, signer, atMs = -Infinity } = this.#cancelling ?? {}
    const named =
      by !== undefined && Date.now() - atMs < 30_000
        ? { by, ...(signer !== undefined && { signer }) }
        : undefined
    this.canceller = named
    this.note({ kind: 'cancel', ...named })
  }

  get paused(): boolean {
    return this.#pause !== undefined
  }

  /** Records a decision. Returns the number of approvals still required, or 0 if the question is decided. */
  decide(decision: Decision): number {
    const { approval } = this.#view.waiting ?? {}
    if (decision.kind !== 'approve') {
      this.#decision = decision
      return 0
    }
    this.#given = [...this.#given, decision]
    const missing = decision.emergency ? 0 : (approval?.people ?? 1) - this.#given.length
    if (missing <= 0) this.#decision = together(this.#given)
    else this.#refresh()
    return Math.max(0, missing)
  }

  /** Records that an approval request expired, and returns the failure for its step. */
  expired(asked: Approval): StepFailure {
    const failure = expired({ ...asked, given: this.#given })
    this.note({ kind: 'expired', ask: this.#asked, message: failure.message })
    return failure
  }

  takeDecision(): Decision | undefined {
    const decision = this.#decision
    this.#decision = undefined
    return decision
  }

  get decided(): boolean {
    return this.#decision !== undefined
  }

  pause({ by, signer }: Person, reason: string): void {
    this.#pause = { by, ...(signer !== undefined && { signer }), reason, sinceMs: Date.now() }
    this.#refresh()
  }

  resume(): void {
    this.#pause = undefined
    this.#refresh()
  }

  /** Pass `true` while a paused run is stopped between steps. */
  stopped(stopped: boolean): void {
    this.#stopped = stopped
    this.#refresh()
  }

  queued(behind: LockHolder | undefined): void {
    this.#queuedBehind = behind
    this.#refresh()
  }

  show(view: RunView, allSteps = () => view.steps): void {
    const isProgress = view.phase === this.#view.phase && !view.waiting && !this.#view.waiting
    this.#view = view
    this.allSteps = allSteps
    if (view.waiting) this.#noteAsked(view.waiting)
    if (isProgress) this.#writeDetailsSoon()
    else this.#writeDetails()
    this.#index()
    this.#tell()
  }

  /**
   * Schedules one update of the details for the end of the workflow task. Thousands of steps can finish in one task,
   * and nobody can read the details until the task completes.
   */
  #writeDetailsSoon(): void {
    if (this.#detailsAreDue) return
    this.#detailsAreDue = true
    const write = (): void => {
      this.#detailsAreDue = false
      this.#writeDetails()
    }
    untilAllWait().then(write, write)
  }

  ended(phase: RunPhase, outcome: string): void {
    const { steps, overrides } = this.#view
    this.#view = { phase, steps, ...(overrides ? { overrides } : {}) }
    this.#outcome = outcome
    this.#refresh()
  }

  showOutputs(lines: readonly string[]): void {
    this.#outputs = lines
    this.#refresh()
  }

  /** Stores the members that a step has read. */
  saw(members: readonly MemberStatus[] | undefined): void {
    if (members !== undefined) this.#clusterStatus = { atMs: Date.now(), members }
  }

  measured(availability: Availability): void {
    this.#availability = availability
    this.#refresh()
  }

  get availability(): Availability | undefined {
    return this.#availability
  }

  status(): RunStatus {
    const { plan } = memoOf()
    return {
      run: this.identity,
      title: this.title,
      ...this.startedBy,
      ...(this.#loaded?.reach && { reach: this.#loaded.reach }),
      ...(this.#loaded?.target && { target: this.#loaded.target }),
      startedMs: this.startedMs,
      inputs: this.#loaded?.inputs ?? {},
      view: this.#viewNow,
      ...(plan !== undefined && { plan: plan.sha256 }),
      ...(this.#pause ? { paused: this.#pause } : {}),
      ...(this.#queuedBehind ? { queuedBehind: this.#queuedBehind } : {}),
      cancelRequested: this.cancelRequested,
      ...(this.untold.size > 0 && {
        untold: [...this.untold].map(([channel, reason]) => ({ channel, reason })),
      }),
      decisions: offered(this),
      ...(this.#clusterStatus ? { sight: this.#clusterStatus } : {}),
      ...(this.#availability ? { availability: this.#availability } : {}),
      ...(this.#recovery && { recovery: this.#recovery }),
    }
  }

  #evidence(): RunEvidence {
    return {
      run: this.identity,
      startedMs: this.startedMs,
      ...this.startedBy,
      reason: memoOf().reason ?? '',
      entries: this.journal.entries,
      leftOut: this.journal.leftOut,
    }
  }

  #noteAsked(waiting: Waiting): void {
    const { ask = 0, failure, approval, offers } = waiting
    if (ask <= this.#asked) return
    this.#asked = ask
    this.#given = []
    this.note({
      kind: 'asked',
      ask,
      step: failure.step,
      summary: failure.summary,
      what: approval ? askedFor(approval) : failure.kind,
      message: (approval?.message ?? failure.message).slice(0, longestMessage),
      ...(approval?.brief !== undefined && { brief: leadText(waiting) }),
      ...(approval?.by !== undefined && { by: approval.by }),
      ...(approval?.people !== undefined && { people: approval.people }),
      ...(approval?.notRequester !== undefined && { notRequester: true }),
      ...(approval?.expiresMs !== undefined && { expires: new Date(approval.expiresMs).toISOString() }),
      ...(approval?.answer && { allows: answerRule(approval.answer) }),
      ...(approval?.harm && { harm: approval.harm }),
      offers,
    })
    const consent = consentFor(waiting, this)
    if (typeof consent !== 'object') return
    const { author, incident } = consent
    const comment = `as part of the proposal from ${incident}${afterColon(author.comment)}`
    this.decide({
      kind: 'approve',
      by: author.by,
      reason: comment,
      ...(author.emergency && { emergency: true }),
    })
    this.note({
      ...author,
      kind: 'decision',
      decision: 'approve',
      outcome: 'accepted',
      comment,
      step: failure.step,
      ask,
      update: '',
    })
  }

  get #viewNow(): RunView {
    const waiting = this.#waitingNow
    return { ...this.#view, ...(waiting ? { waiting } : {}), phase: this.phase }
  }

  get consoleUrl(): string | undefined {
    return this.#loaded?.consoleUrl
  }

  get title(): string {
    const { workflowType } = this.#info
    return this.#loaded?.program.title ?? (workflowType === incidentWorkflow ? 'Alert' : workflowType)
  }

  #refresh(): void {
    this.#writeDetails()
    this.#index()
    this.#tell()
  }

  #writeDetails(): void {
    setCurrentDetails(
      checklist({
        title: this.title,
        view: this.#viewNow,
        ...this.startedBy,
        reason: memoOf().reason,
        outputs: this.#outputs,
        reportUrl: this.#loaded?.reportUrl,
        reach: this.#loaded?.reach,
        consoleUrl: this.consoleUrl,
        recovery: this.#recovery && recoveryLines(this.#recovery),
        ...(this.#pause ? { paused: this.#pause } : {}),
        ...(this.#queuedBehind ? { queuedBehind: this.#queuedBehind } : {}),
        ...(this.#outcome !== undefined && { outcome: this.#outcome }),
        ...(this.#availability ? { availability: availabilityLines(this.#availability) } : {}),
      }),
    )
  }

  #tell(): void {
    const { fleet } = memoOf()
    if (fleet === undefined || !this.#loaded || this.#toldPhase === this.phase) return
    this.#toldPhase = this.phase
    signalFleet(fleet, { run: this.identity.id, phase: this.phase })
  }

  /** Sets search attributes only if they are registered on the server. Otherwise every workflow task would fail. */
  #index(): void {
    if (!this.#loaded?.attributes || this.#shownPhase === this.phase) return
    const first = this.#shownPhase === undefined
    this.#shownPhase = this.phase
    const state = { key: attributes.state, value: this.phase }
    upsertSearchAttributes(first ? [state, ...this.#whose(this.#loaded)] : [state])
  }

  #whose({ by }: LoadedRun): readonly SearchAttributeUpdatePair[] {
    return [
      { key: attributes.runbook, value: this.#info.workflowType },
      { key: attributes.by, value: by.slice(0, longestKeyword) },
      ...(this.#cluster === undefined ? [] : [{ key: attributes.cluster, value: this.#cluster }]),
    ]
  }
}

function answer(name: QueryName, description: string, handler: () => unknown): void {
  setHandler(defineQuery<unknown>(name), handler, { description })
}

/** Keeps only the most recent results, because query responses are subject to the payload size limit. */
function newestOf(state: RunState): RunState {
  const newest = (results: RunState['results']) =>
    Object.fromEntries(Object.entries(results).slice(-mostResults))
  const { results, rollback } = state
  return {
    ...state,
    results: newest(results),
    ...(rollback && { rollback: { ...rollback, undone: newest(rollback.undone) } }),
  }
}

const mostResults = 2000
const longestMessage = 4000
const longestKeyword = 200

const attributes = {
  cluster: defineSearchAttributeKey('QuorateCluster', SearchAttributeType.KEYWORD),
  runbook: defineSearchAttributeKey('QuorateRunbook', SearchAttributeType.KEYWORD),
  state: defineSearchAttributeKey('QuorateState', SearchAttributeType.KEYWORD),
  by: defineSearchAttributeKey('QuorateBy', SearchAttributeType.KEYWORD),
}

function askedFor({
  manual,
  answer,
  overrides,
  request,
}: Approval): 'approval' | 'manual' | 'value' | 'override' | 'request' {
  if (request) return 'request'
  if (overrides !== undefined) return 'override'
  if (answer !== undefined) return 'value'
  return manual ? 'manual' : 'approval'
}
