import { ApplicationFailure, HandlerUnfinishedPolicy } from '@temporalio/common'
import { condition, defineSignal, defineUpdate, setHandler } from '@temporalio/workflow'
import { decisionNames } from '../../dsl/policy/decision-names.ts'
import { answerText, checkAnswer } from '../../dsl/program/answer.ts'
import { asText } from '../../dsl/expression/expression.ts'
import { defined, type Json } from '../../dsl/util/json.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { DecisionVerdict, Edits, LoadedRun, UpdateAnswer, UpdateArgument } from '../contract/run-api.ts'
import type { DecisionEntry, NewEntry } from '../contract/evidence-entry.ts'
import type { Journal } from './journal.ts'
import { notOffered, type RunSituation, whyNoReload } from './offers.ts'
import type { Decision, DecisionKind, Reload, RunIdentity, UpdateName, Waiting } from '../contract/ports.ts'
import { heldText } from './unconfirmed.ts'
import { Sender } from './sender.ts'
import { checkSignature, type SentDecision } from './signature.ts'
import { firstLines, oneLine, present } from '../../dsl/util/text.ts'
import { argumentOf, type Author, authorOf, rejection } from './update-argument.ts'
import { whyNotAllowed, othersOf } from './who-may.ts'
import { checkDecisionWithWorker } from './worker-check.ts'
import { canonicalName, type Person } from '../../dsl/policy/person.ts'
import { leadText } from '../../views/run/question.ts'
import { repeatedAnswer, repetitionOf } from '../../views/run/first-decision.ts'
import { isAnAlert } from '../../dsl/alerts/alert.ts'
import { backupRequester } from '../../dsl/policy/signed.ts'
import { hasChange } from '../contract/old-histories.ts'

/** The part of a run that its update handlers read and change. */
export interface Decidable extends RunSituation {
  readonly identity: RunIdentity
  /** Undefined until the program and the policy are loaded. */
  readonly loaded: LoadedRun | undefined
  readonly policy: Policy | undefined
  /** The user who started the run. */
  readonly requester: string
  /** Returns the number of approvals still required. */
  decide(decision: Decision): number
  /** Returns the corrected runbook, or why the run cannot go on with it. */
  compareWithRunbook(loaded: LoadedRun, waiting: Waiting): Promise<Reload | string>
  describeEdits(edits: Edits): readonly string[]
  pause(person: Person, reason: string): void
  /** Records who is about to cancel the run. */
  cancelling(person: Person): void
  resume(): void
  note(content: NewEntry): void
  readonly journal: Pick<Journal, 'decided' | 'refused' | 'next' | 'entries'>
}

interface UpdateHandler {
  readonly description: string
  /** The fields that this update takes besides "ask", "by" and "comment". */
  readonly extraFields?: readonly string[]
  readonly accept: (run: Decidable, author: Decider, value: Json | undefined) => UpdateAnswer
}

type Decider = Author & Pick<Decision, 'signer' | 'emergency' | 'reload'> & Pick<DecisionEntry, 'roles'>

const handlers: Readonly<Record<UpdateName, UpdateHandler>> = {
  approve: answerWith('approve', 'Approve the pending request. The run continues.'),
  reject: answerWith('reject', 'Reject the pending request. The step fails with your comment.'),
  confirm: answerWith('confirm', 'Confirm that the manual work is done.', '"typed"'),
  answer: answerWith('answer', 'Provide the requested value. The run continues.', '"value"'),
  retry: answerWith('retry', 'Retry the failed step, or reload the runbook first.', '"reload"'),
  skip: answerWith('skip', 'Skip the failed step, if the runbook allows it.'),
  rollback: answerWith('rollback', 'Undo the completed steps, newest first, and end the run.'),
  abort: answerWith('abort', 'End the run and leave everything as it is.'),
  pause: {
    description: 'Pause the run before its next step. A step in progress finishes first.',
    accept: (run, { by, signer, comment }) => {
      run.pause({ by, signer }, comment)
      return { message: 'The run will pause before its next step. Send "resume" to continue.' }
    },
  },
  resume: {
    description: 'Resume a paused run.',
    accept: (run) => {
      run.resume()
      return { message: 'The run has resumed.' }
    },
  },
}

/**
 * Registers all update handlers. Validators refuse invalid arguments without leaving a trace. Handlers refuse
 * unavailable decisions, so that they appear in the run's history and the audit log.
 */
export function openUpdates(run: Decidable): void {
  for (const name of decisionNames) {
    const { description, extraFields = [] } = handlers[name]
    const fields = [isAnswer(name) ? '"ask"' : '"step"', '"by"', '"comment"', ...extraFields].join(', ')
    setHandler(
      defineUpdate<UpdateAnswer, [unknown]>(name),
      (raw: unknown, sender?: unknown) =>
        onceLoaded(run, () =>
          handle(name, run, argumentOf(raw), sender instanceof Sender ? sender : unknownSender),
        ),
      {
        description: `${description} Input, all optional: {${fields}}.`,
        validator: (raw) => validate(run, raw),
        // A handler only waits while the run is loading. If loading fails, the run ends without a decision.
        unfinishedPolicy: HandlerUnfinishedPolicy.ABANDON,
      },
    )
  }
  setHandler(defineSignal<[unknown]>('cancelling'), (raw) => noteCanceller(run, raw), {
    description: 'Used by clients to identify the user who is about to cancel the run. Does not cancel it.',
  })
}

/**
 * Records who is cancelling, since a Temporal cancel request cannot carry a signature. Signals cannot be refused, so an
 * invalid one is ignored.
 */
function noteCanceller(run: Decidable, raw: unknown): void {
  try {
    const argument = argumentOf(raw)
    const checked = signatureOf(run, { decision: 'cancel', update: '', argument })
    const by = canonicalName(authorOf(argument).by, run.policy?.aliases)
    run.cancelling({ by, signer: checked.ok ? checked.signer : undefined })
  } catch (error) {
    if (!(error instanceof ApplicationFailure)) throw error
  }
}

const signatureOf = (run: Decidable, sent: Pick<SentDecision, 'decision' | 'update' | 'argument'>) =>
  checkSignature({ ...sent, run: run.identity, policy: run.policy, nowMs: Date.now() })

const unknownSender = new Sender('', undefined)

/** Defers a decision until the policy is loaded, except in runs that predate this rule. */
function onceLoaded<Answer>(
  run: Decidable,
  decide: () => Answer | Promise<Answer>,
): Answer | Promise<Answer> {
  if (run.loaded || !hasChange('decisions-wait-for-the-policy')) return decide()
  return condition(() => run.loaded !== undefined).then(decide)
}

/** The maximum number of refused decisions per run, to limit the size of the history. */
const mostRefused = 200

function validate(run: Decidable, raw: unknown): void {
  const { by } = argumentOf(raw)
  // Users paste the example from the UI without filling it in.
  if (by !== undefined && !/[\p{L}\p{N}]/u.test(by)) throw rejection('Put your name in "by".')
  if (run.journal.refused < mostRefused) return
  throw rejection(
    `This run accepts no more decisions, because ${mostRefused} have already been refused. To end it, cancel it (\`quorate cancel\`).`,
  )
}

function handle(
  name: UpdateName,
  run: Decidable,
  sent: UpdateArgument,
  sender: Sender,
): UpdateAnswer | Promise<UpdateAnswer> {
  const { policy, identity, waiting } = run
  const { update } = sender
  // Temporal deduplicates update IDs only within one execution.
  const before = (policy?.signers ?? sent.owner) && update !== '' ? run.journal.decided(update) : undefined
  if (before !== undefined) return answerAgain(before)
  const signature = signatureOf(run, { decision: name, update, argument: sent })
  const argument = sent.by === undefined ? sent : { ...sent, by: canonicalName(sent.by, policy?.aliases) }
  const signer = signature.ok ? signature.signer : undefined
  const roles = signer === undefined ? undefined : sent.signature?.roles
  const vouched = defined({ signer, roles, emergency: sent.emergency })
  const author = { ...authorOf(argument), ...vouched }
  const question = isAnswer(name) ? waiting : undefined
  const entry = { ...entryOf(name, argument, author, question, sender), ...vouched }
  const spec = name === 'answer' ? waiting?.approval?.answer : undefined
  const checked = spec && checkAnswer(spec, argument.value)
  const wrongValue = checked?.ok === false ? checked.message : undefined
  const conclude = (verdict: DecisionVerdict, reload?: Reload): UpdateAnswer => {
    const { why, needsOwner, signer: vouching, edits } = verdict
    if (why !== undefined && needsOwner) {
      const held = defined({ typed: argument.typed, value: argument.value, reload: argument.reload })
      const waits = `${heldText(identity.id, run.journal.next)} ${why}`
      run.note({ ...entry, outcome: 'refused', why: waits, held })
      throw rejection(waits)
    }
    if (why !== undefined) {
      run.note({ ...entry, ...defined({ signer: vouching }), outcome: 'refused', why })
      throw rejection(why)
    }
    const value = checked?.ok ? checked.value : undefined
    const recorded = valueFor(waiting, value)
    const verified = defined({ signer: vouching })
    const answer = handlers[name].accept(run, { ...author, ...verified, ...defined({ reload }) }, value)
    run.note({
      ...entry,
      ...verified,
      ...(recorded !== undefined && { value: recorded }),
      outcome: 'accepted',
    })
    const edited = edits ? run.describeEdits(edits) : []
    const isHeld = run.paused && ['approve', 'retry', 'skip', 'rollback'].includes(name) && !reload
    const notes = present([...edited, isHeld && 'The run is paused, and goes on after "resume".'])
    return {
      ...answer,
      message: [answer.message, ...notes].join(' '),
      ...(edited.length > 0 && { isEdited: true }),
    }
  }
  /** Reports the first decision, if this one comes second. */
  const reportFirst = ({ ask, step }: UpdateArgument): UpdateAnswer | undefined => {
    const value =
      checked?.ok && (ask ?? waiting?.ask) === waiting?.ask ? valueFor(waiting, checked.value) : entry.value
    const later = { decision: name, ...author, ...defined({ value, ask, step }) }
    // Emergency access ends a question that its user has already approved in the ordinary way.
    const isEscalation = sent.emergency && run.waiting && (ask ?? run.waiting.ask) === run.waiting.ask
    const repetition = isEscalation ? undefined : repetitionOf(run.journal.entries, later, run.waiting)
    if (!repetition || !hasChange('repeated-decisions-report-the-first')) return undefined
    if (repetition.isSame) return repeatedAnswer(repetition)
    run.note({ ...entry, outcome: 'refused', why: repetition.message })
    throw rejection(repetition.message, repetition.first)
  }
  const repeated = signature.ok ? reportFirst(argument) : undefined
  if (repeated) return repeated
  const why = signature.ok ? (whyRefused(run, { name, argument, author }) ?? wrongValue) : signature.why
  if (why !== undefined || !hasChange(policy ? 'workers-check-decisions' : 'workers-check-every-decision'))
    return conclude(defined({ why }))
  const step = question?.failure.step
  const requester =
    isAnAlert(run.requester) || run.requester === backupRequester
      ? undefined
      : (question?.approval?.edit ?? { by: run.loaded?.creator ?? run.requester, signer: run.loaded?.signer })
  const others =
    name === 'approve' && question?.approval ? othersOf(question.approval, policy, requester) : undefined
  const check = {
    run: identity,
    decision: name,
    update,
    argument: sent,
    ...defined({ policy, step, others }),
    ...(name === 'retry' &&
      !sent.reload &&
      question?.canReload &&
      run.loaded && {
        actions: run.loaded.program.actions,
        ...defined({ runbookHash: run.loaded.runbookHash }),
      }),
  }
  // The run may continue while the worker checks the decision.
  const bound = { ...argument, ...defined({ ask: question?.ask }) }
  const concludeIfOpen = (verdict: DecisionVerdict, reload?: Reload): UpdateAnswer => {
    const isPossible = verdict.why === undefined || verdict.needsOwner
    const stale = isPossible ? whyRefused(run, { name, argument: bound, author }) : undefined
    if (stale === undefined) return conclude(verdict, reload)
    return reportFirst(bound) ?? conclude({ why: stale }, reload)
  }
  return checkDecisionWithWorker(check, question?.approval).then((verdict) => {
    if (!argument.reload || verdict.why !== undefined || !run.loaded || !question)
      return concludeIfOpen(verdict)
    return run
      .compareWithRunbook(run.loaded, question)
      .then((reload) =>
        typeof reload === 'string'
          ? conclude({ ...verdict, why: notReloaded(reload) })
          : concludeIfOpen(verdict, reload),
      )
  })
}

const notReloaded = (why: string): string =>
  `The runbook was not reloaded, and the run is still waiting. ${why}`

/** Formats a validated value for display. */
function valueFor(waiting: Waiting | undefined, value: Json | undefined): string | undefined {
  const spec = waiting?.approval?.answer
  return spec && value !== undefined ? answerText(spec, value) : undefined
}

function answerAgain({ decision, by, why, step, ask }: DecisionEntry): UpdateAnswer {
  if (why !== undefined) throw rejection(why)
  return { message: `This decision was already made: ${decision}, by ${by}.`, ...defined({ step, ask }) }
}

/** Returns true if a decision answers a question. `pause` and `resume` can be sent at any time. */
const isAnswer = (name: UpdateName): name is DecisionKind => name !== 'pause' && name !== 'resume'

function entryOf(
  decision: UpdateName,
  { step, ask, hash, value, reload }: UpdateArgument,
  { by, comment, door }: Author,
  question: Waiting | undefined,
  { update, identity }: Sender,
): Omit<DecisionEntry, 'outcome'> {
  const named = defined({ step, ask, hash })
  return {
    kind: 'decision',
    decision,
    by,
    ...(identity !== undefined && { identity }),
    door,
    comment,
    ...(decision === 'answer' && value !== undefined && { value: asText(value) }),
    ...(reload && { value: 'reload' }),
    ...defined({ step: question?.failure.step, ask: question?.ask }),
    ...(Object.keys(named).length === 0 ? {} : { named }),
    update,
  }
}

/** An update with a valid signature, or one that needs none. */
type Attempt = { readonly name: UpdateName; readonly argument: UpdateArgument; readonly author: Decider }

function whyRefused(run: Decidable, attempt: Attempt): string | undefined {
  const { name, argument } = attempt
  const { hash } = argument
  if (hash !== undefined && !run.identity.hash.startsWith(hash))
    return `This decision is for program ${hash.slice(0, 12)}, but the run is executing ${run.identity.hash.slice(0, 12)}. Review the run (\`quorate show\`) and decide again.`
  const otherQuestion = run.waiting && isAnswer(name) ? whyOther(run.waiting, argument) : undefined
  if (argument.reload && name !== 'retry') return 'Only "retry" can reload the runbook.'
  const unavailable = argument.reload ? whyNoReload(run) : notOffered(name, run)
  return otherQuestion ?? unavailable ?? whyUnbound(run, attempt) ?? whyNotBy(run, attempt)
}

/** Returns an error if an answer lacks a required field: `ask` if the question needs it, `ask` and `hash` if signed. */
function whyUnbound({ policy, waiting }: Decidable, { name, argument }: Attempt): string | undefined {
  const { signature, ask, hash, door } = argument
  if (waiting?.needsAsk && isAnswer(name) && ask === undefined) {
    const how = fieldHint(door, { cli: '--ask N', chat: 'ask=N', other: '"ask": N' })
    const next = `Read the question (\`quorate show\`), then ${how} with its number.`
    if (policy?.requireAsk) return `The policy requires answers to specify their question. ${next}`
    if (name === 'approve' && hasChange('a-second-loss-needs-its-number'))
      return `The run asked about a data loss before, and this is another question. ${next} See "A second data loss needs its question's number" in CHANGELOG.md.`
  }
  if (policy?.signers === undefined || signature === undefined || !isAnswer(name)) return undefined
  if (ask !== undefined && hash !== undefined) return undefined
  return `A signed "${name}" requires the "ask" and "hash" fields. Their values are in the run's status.`
}

function whyNotBy({ policy, requester, waiting }: Decidable, attempt: Attempt): string | undefined {
  const { name, argument, author } = attempt
  const { by, typed, door } = argument
  const approval = waiting?.approval
  const emergency = author.emergency && { signer: author.signer }
  const { signer, roles } = author
  const refused = whyNotAllowed({ decision: name, by, signer, roles, policy, requester, approval, emergency })
  if (refused === undefined && emergency && author.comment.trim() === '')
    return 'Emergency access requires a reason. Provide it in the comment.'
  if (refused !== undefined || name !== 'confirm' || approval?.typed === undefined) return refused
  if (typed?.trim() === approval.typed) return undefined
  const instead = typed === undefined ? '' : ` You typed ${JSON.stringify(typed)}.`
  const text = JSON.stringify(approval.typed)
  const how = fieldHint(door, { cli: `--type ${text}`, chat: `type=${text}`, other: `"typed": ${text}` })
  return `To confirm this, ${how}.${instead}`
}

/** Explains how to send a field from the user's client. */
const fieldHint = (door: string | undefined, field: Record<'cli' | 'chat' | 'other', string>): string =>
  door === 'cli'
    ? `add ${field.cli}`
    : door?.startsWith('chat:')
      ? `add ${field.chat}`
      : `send {${field.other}}`

function whyOther({ failure, ask }: Waiting, argument: UpdateArgument): string | undefined {
  if (argument.step !== undefined && argument.step !== failure.step)
    return `The waiting step is "${failure.step}", not "${argument.step}".`
  if (argument.ask === undefined || argument.ask === ask) return undefined
  return `This decision is for question ${argument.ask}, but the run is now asking question ${ask} ("${failure.summary}"). Review it and decide again.`
}

function answerWith(kind: DecisionKind, description: string, ...extraFields: string[]): UpdateHandler {
  return {
    description,
    extraFields,
    accept: (run, { comment, door: _door, roles: _roles, ...person }, value) => {
      const { waiting } = run
      if (!waiting) return { message: `Accepted: ${kind}.` }
      const missing = run.decide({ kind, ...person, reason: comment, ...(value !== undefined && { value }) })
      const { failure, ask } = waiting
      if (person.reload)
        return {
          message: 'The run now asks whether to go on with the edit.',
          step: failure.step,
          ...defined({ ask }),
        }
      const given = valueFor(waiting, value)
      const what = given === undefined ? kind : `answer “${given}” to`
      return { ...accepted(what, waiting, missing), step: failure.step, ...defined({ ask }) }
    },
  }
}

/** Builds the response, repeating the question so that users see what they answered. */
function accepted(what: string, waiting: Waiting, missing: number): UpdateAnswer {
  const { failure, approval } = waiting
  const more = missing === 1 ? '; 1 more approval is required' : `; ${missing} more approvals are required`
  const lines = approval && !approval.edit ? firstLines(leadText(waiting).split('\n'), 3, () => '…') : []
  const question = lines.length > 0 ? ` The question was: ${oneLine(lines.join(' '), 300)}` : ''
  const brief = `Accepted: ${what} "${failure.summary}"${missing === 0 ? '' : more}.`
  return { message: `${brief}${question}`, ...(approval && { brief }), ...(missing > 0 && { missing }) }
}
