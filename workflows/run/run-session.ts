import { setCurrentDetails, upsertMemo, type WorkflowInfo } from '@temporalio/workflow'
import type { DownMember } from '../../dsl/inventory/down-members.ts'
import type { Person } from '../../dsl/policy/person.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import { incidentWorkflow } from '../../dsl/program/incident.ts'
import { identityOfLock } from '../../dsl/program/lock.ts'
import { defined, type Values } from '../../dsl/util/json.ts'
import { availabilityLines } from '../../views/availability.ts'
import { requestOf } from '../../views/run/request.ts'
import { isFinalPhase } from '../../views/run/run.ts'
import { recoveryLines } from '../../views/recovery.ts'
import type { EvidenceEntry, NewEntry } from '../contract/evidence-entry.ts'
import type { LockHolder } from '../contract/lock.ts'
import type {
  Approval,
  Borrower,
  Decision,
  Reload,
  FinishedRemedy,
  RunIdentity,
  RunPhase,
  RunState,
  RunView,
  StepView,
  Waiting,
} from '../contract/ports.ts'
import type { Edits, LoadedRun, NamedUser, RunResult, RunStatus } from '../contract/run-api.ts'
import type { EarlierApprovals } from '../contract/scheduled-run.ts'
import { type CarriedJournal, Journal } from '../decisions/journal.ts'
import { offered } from '../decisions/offers.ts'
import { unconfirmedOf } from '../decisions/unconfirmed.ts'
import type { Decidable } from '../decisions/updates.ts'
import { expired, together } from '../interpreter/approval.ts'
import type { StepFailure } from '../interpreter/failure.ts'
import { nothingYet } from '../interpreter/memory.ts'
import { checklist } from './checklist.ts'
import { approveAsBefore, approveByConsent } from './consent.ts'
import { earlierAnswerTo } from './earlier-approvals.ts'
import { editNotes } from './edit-notes.ts'
import { PhasePublisher } from './phase-publisher.ts'
import { askedEntry, withTerms } from './questions.ts'
import { compareWithRunbook } from './reload-activities.ts'
import { memoOf } from './run-memo.ts'
import { RunScopes } from './run-scopes.ts'
import { untilAllWait } from './turns.ts'
import { RunMembers } from './run-members.ts'

/** The state of one run, shared by the workflow and its update and query handlers. */
export class RunSession implements Decidable {
  readonly #info: WorkflowInfo
  readonly startedMs: number
  /** Undefined until the program and the policy are loaded. */
  loaded: LoadedRun | undefined
  #cluster: string | undefined
  #view: RunView = { phase: 'starting', steps: [] }
  #pause: RunStatus['paused']
  #cancelling: (Person & { readonly atMs: number }) | undefined
  /** The user who cancelled the run, if the client identified one. */
  canceller: NamedUser | undefined
  #stopped = false
  #decision: Decision | undefined
  #queuedBehind: LockHolder | undefined
  #outcome: string | undefined
  readonly #publisher = new PhasePublisher()
  #detailsAreDue = false
  #asked = 0
  #given: readonly Decision[] = []
  readonly journal: Journal
  readonly scopes = new RunScopes()
  readonly members = new RunMembers(this, () => this.#writeDetails())
  /** The measurements that are available at the end of the run. */
  figures: Pick<RunStatus, 'availability' | 'recovery'> = {}
  #outputs: readonly string[] | undefined
  /** The number of questions that still have notifications to send. */
  announcing = 0
  /** The failure reason for each channel that missed a notification. */
  readonly untold = new Map<string, string>()
  cancelRequested = false
  /** The names of the inputs that the requester gave. */
  givenInputs: readonly string[] = []
  /** For a scheduled run: what was approved before its start, and what could not be. */
  earlier: EarlierApprovals | undefined
  laterQuestions: readonly string[] = []
  /** Why an earlier approval does not apply to the current question. */
  #note: string | undefined
  /** The run that each reload would lead to. */
  readonly corrected = new WeakMap<Reload, LoadedRun>()
  /** The remedy that holds this run's lock. */
  lentTo: Borrower | undefined
  remedies: readonly FinishedRemedy[] = []
  /** The numbers of the steps and checks in progress, and of the long `wait` steps among them. */
  readonly inProgress = { all: 0, sleeping: 0 }
  state = (): RunState => nothingYet
  /** Returns all steps of the view, without collapsing loops. */
  allSteps = (): readonly StepView[] => []

  constructor(info: WorkflowInfo, startedMs: number, journal?: CarriedJournal) {
    this.#info = info
    this.startedMs = startedMs
    this.journal = new Journal(journal)
    if (journal === undefined && info.memo?.['signer'] !== undefined) upsertMemo({ signer: null })
  }

  load(loaded: LoadedRun, cluster: string | undefined): void {
    // Confirming a request changes the requester, which must be reindexed.
    if (this.loaded) this.#publisher.reindex()
    this.loaded = loaded
    if (loaded.signer !== undefined) upsertMemo({ by: loaded.by, signer: loaded.signer })
    this.#cluster = cluster
    this.#refresh()
  }

  amend(fields: Pick<LoadedRun, 'beside' | 'under'>): void {
    this.loaded &&= { ...this.loaded, ...fields }
  }

  get identity(): RunIdentity {
    const { workflowId: id, firstExecutionRunId: key, workflowType: runbook } = this.#info
    const cluster = defined({ cluster: this.#cluster, beside: this.loaded?.beside })
    return { id, key, runbook, hash: this.hash, ...cluster, ...identityOfLock(this.loaded?.lock) }
  }

  get phase(): RunPhase {
    if (this.#queuedBehind) return 'queued'
    if (this.#view.waiting ? this.#view.waiting.approval?.window?.isPause : this.#stopped) return 'paused'
    return this.#view.phase
  }

  get idle(): RunStatus['idle'] {
    const { all, sleeping } = this.inProgress
    if (all > 0) return all === sleeping ? 'sleeping' : undefined
    return this.waiting || this.phase === 'paused' ? 'waiting' : undefined
  }

  /** Notes that a remedy holds the lock, or what it has left behind. */
  lend(borrower: Borrower | undefined, ended?: FinishedRemedy): void {
    this.lentTo = borrower
    if (ended) this.remedies = [...this.remedies, ended]
    this.#refresh()
  }

  get waiting(): Waiting | undefined {
    return this.#decision ? undefined : this.#waitingNow
  }

  get #waitingNow(): Waiting | undefined {
    const { waiting } = this.#view
    return (
      waiting &&
      withTerms(
        {
          ...waiting,
          ...defined({ lentTo: this.lentTo, note: waiting.note ?? this.#note }),
          ...this.#requestFor(waiting),
          ...this.#asksAgain(waiting),
        },
        this.#given,
        this,
      )
    )
  }

  /** A late or repeated approval of one data loss must not count for another. */
  #asksAgain({ approval, ask }: Waiting): Pick<Waiting, 'needsAsk'> {
    const isEarlierLoss = (entry: EvidenceEntry) =>
      entry.kind === 'asked' && entry.ask !== ask && entry.harm?.kind === 'data-loss'
    return approval?.harm?.kind === 'data-loss' && this.journal.entries.some(isEarlierLoss)
      ? { needsAsk: true }
      : {}
  }

  /** An unsigned start is itself the question, and an incident has no request. */
  #requestFor({ approval }: Waiting): Pick<Waiting, 'requested'> {
    const isRequested = approval && !approval.request && this.#info.workflowType !== incidentWorkflow
    if (!this.loaded || !isRequested) return {}
    return { requested: requestOf({ ...this.loaded, cluster: this.#cluster, reason: memoOf().reason }) }
  }

  get policy(): Policy | undefined {
    return this.loaded?.policy
  }

  /** The user who started the run or, while it asks about a corrected runbook, who has reloaded that. */
  get requester(): string {
    return this.#view.waiting?.approval?.edit?.by ?? this.startedBy.by
  }

  /** The requester, and the signer who vouches for that name. */
  get startedBy(): NamedUser {
    return { by: this.loaded?.by ?? '', ...defined({ signer: this.loaded?.signer }) }
  }

  get hash(): string {
    return this.loaded?.hash ?? ''
  }

  async compareWithRunbook(
    loaded: LoadedRun,
    { rollingBack, rollbackFailed }: Waiting,
  ): Promise<Reload | string> {
    const compared = await compareWithRunbook({
      run: this.identity,
      loaded,
      state: this.state(),
      startedAt: new Date(this.startedMs).toISOString(),
      given: this.givenInputs,
      mayEditUndo: rollingBack || rollbackFailed === true,
    })
    if (typeof compared !== 'string') this.corrected.set(compared, compared.loaded)
    return compared
  }

  describeEdits(edits: Edits): readonly string[] {
    return this.loaded ? editNotes({ ...this.loaded, requestedHash: memoOf().hash }, edits) : []
  }

  note(content: NewEntry): void {
    this.journal.note(content, Date.now())
    if (content.kind === 'decision') this.#writeDetails()
  }

  get #unconfirmed(): Pick<RunStatus, 'unconfirmed'> {
    const unconfirmed = unconfirmedOf(this.journal.entries, this)
    return unconfirmed.length > 0 ? { unconfirmed } : {}
  }

  /** True if all questions and decisions so far have been written to the audit log. */
  get written(): boolean {
    return this.loaded?.evidence !== true || this.journal.unwritten.length === 0
  }

  /** True if all audit log entries are written, all notifications are sent and no lock is lent, so this execution can finish. */
  get settled(): boolean {
    return this.written && this.announcing === 0 && this.lentTo === undefined
  }

  get hasEnded(): boolean {
    return this.#outcome !== undefined
  }

  cancelling(person: Person): void {
    this.#cancelling = { ...person, atMs: Date.now() }
  }

  cancel(): void {
    if (this.cancelRequested) return
    this.cancelRequested = true
    const { by, signer, atMs = -Infinity } = this.#cancelling ?? {}
    if (by !== undefined && Date.now() - atMs < 30_000) this.canceller = { by, ...defined({ signer }) }
    this.note({ kind: 'cancel', ...this.canceller })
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

  withdrawn(): void {
    const message = 'the run withdrew the question because it no longer applied, and may ask again'
    this.note({ kind: 'expired', ask: this.#asked, message })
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
    this.#publisher.publish(this)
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

  /** The reason why the run has not completed, without the members that are down. */
  get outcome(): string | undefined {
    return this.#outcome
  }

  showOutputs(lines: readonly string[]): void {
    this.#outputs = lines
    this.#refresh()
  }

  get down(): readonly DownMember[] {
    return this.members.down
  }

  measured(figures: RunSession['figures']): void {
    this.figures = { ...this.figures, ...figures }
    this.#refresh()
  }

  status(): RunStatus {
    const { plan } = memoOf()
    return {
      run: this.identity,
      title: this.title,
      ...this.startedBy,
      ...defined({
        reach: this.loaded?.reach,
        target: this.loaded?.target,
        reloadedAt: this.loaded?.reloadedAt,
      }),
      ...this.#schedule,
      ...this.#reset,
      startedMs: this.startedMs,
      inputs: this.loaded?.inputs ?? {},
      view: this.#viewNow,
      ...defined({ plan: plan?.sha256, paused: this.#pause, queuedBehind: this.#queuedBehind }),
      ...defined({ idle: this.idle, lentTo: this.lentTo, under: this.loaded?.under?.run }),
      cancelRequested: this.cancelRequested,
      ...(this.untold.size > 0 && {
        untold: [...this.untold].map(([channel, reason]) => ({ channel, reason })),
      }),
      decisions: offered(this),
      ...this.#unconfirmed,
      ...(this.down.length > 0 && { down: this.down }),
      ...defined({ sight: this.members.sight }),
      ...this.figures,
    }
  }

  /** Returns the result of a run that has just completed. */
  result(runbook: string, outputs: Values, steps: RunResult['steps']): RunResult {
    const { hash, startedMs } = this
    const cluster = defined({ cluster: this.#cluster })
    return { outputs, runbook, hash, ...cluster, startedMs, endedMs: Date.now(), steps }
  }

  #noteAsked(waiting: Waiting): void {
    const { ask = 0 } = waiting
    if (ask <= this.#asked) return
    this.#asked = ask
    this.#given = []
    this.note(askedEntry(waiting))
    approveByConsent(waiting, this)
    this.#useEarlierApproval(waiting)
  }

  #useEarlierApproval(waiting: Waiting): void {
    const { earlier, loaded } = this
    const answer = earlier && loaded && earlierAnswerTo(waiting, earlier, loaded.program, this)
    this.#note = answer?.kind === 'changed' ? answer.note : undefined
    if (!earlier || answer?.kind !== 'approved') return
    this.earlier = { ...earlier, used: [...earlier.used, answer.use] }
    approveAsBefore(answer.approval, waiting, this)
  }

  get #schedule(): Pick<RunStatus, 'scheduled' | 'laterQuestions'> {
    const { laterQuestions } = this
    return {
      ...defined({ scheduled: this.loaded?.scheduled }),
      ...(laterQuestions.length > 0 && { laterQuestions }),
    }
  }

  get #reset(): Pick<RunStatus, 'isReset'> {
    return this.#info.originalExecutionRunId === this.#info.runId ? {} : { isReset: true }
  }

  get #viewNow(): RunView {
    const waiting = this.#waitingNow
    return { ...this.#view, ...(waiting ? { waiting } : {}), phase: this.phase }
  }

  get title(): string {
    const { workflowType } = this.#info
    return this.loaded?.program.title ?? (workflowType === incidentWorkflow ? 'Alert' : workflowType)
  }

  #refresh(): void {
    this.#writeDetails()
    this.#publisher.publish(this)
  }

  #writeDetails(): void {
    const { availability, recovery } = this.figures
    setCurrentDetails(
      checklist({
        title: this.title,
        run: this.identity,
        view: this.#viewNow,
        down: isFinalPhase(this.#view.phase) ? this.members.leftDown : this.down,
        ...this.#reset,
        needsOwner: this.loaded?.needsOwner,
        ...this.#schedule,
        ...this.#unconfirmed,
        ...this.startedBy,
        reason: memoOf().reason,
        outputs: this.#outputs,
        reportUrl: this.loaded?.reportUrl,
        reach: this.loaded?.reach,
        consoleUrl: this.loaded?.consoleUrl,
        recovery: recovery && !this.#outputs ? recoveryLines(recovery) : undefined,
        ...defined({ paused: this.#pause, queuedBehind: this.#queuedBehind, outcome: this.#outcome }),
        ...(availability && { availability: availabilityLines(availability) }),
      }),
    )
  }
}
