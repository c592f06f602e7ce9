import { type Content, html } from '../audit/report/markup.ts'
import type { AnswerOfPerson, DecisionReport } from '../audit/report/model.ts'
import { peopleCollector } from '../audit/report/people.ts'
import { quotedHtml } from '../audit/report/prose.ts'
import { counted, moment } from '../audit/report/times.ts'
import type { DecisionChecked } from '../audit/record/event.ts'
import type { RunRow } from '../audit/record/store.ts'
import { runPath } from '../audit/site/frame.ts'
import { readIntactEvents } from '../audit/verify/verify-one.ts'
import type { RunSnapshot } from '../client/run.ts'
import { decisionText } from '../dsl/policy/decision-names.ts'
import { identityText } from '../dsl/policy/person.ts'
import { own } from '../dsl/util/json.ts'
import { failureVerdicts } from '../views/run/question.ts'
import { afterColon, shortened } from '../dsl/util/text.ts'
import { readWithin } from './run-in-log.ts'
import type { Visit } from './visit.ts'

const mostShown = 20

/** Shows a run's failures and questions so far, each with who decided what, and why. The open question is left out. */
export async function decisionsHtml(visit: Visit, run: RunSnapshot): Promise<Content> {
  const read = await readWithin(visit, run, (row) => readDecisions(visit, row, run.open))
  if (read === 'unknown')
    return html`<p class="note">
      Earlier failures and decisions are unknown: the audit log is not responding.
    </p>`
  const report = html`<a href="${runPath(run.status?.run.key ?? run.id)}">report</a>`
  if (read === 'tampered')
    return html`<p class="box bad">
      This run’s audit log was tampered with, so its decisions are not shown. See its ${report}.
    </p>`
  const asking = run.open ? run.status?.view.waiting?.ask : undefined
  const all = (read ?? [])
    .map((one) => ({ ...one, answers: one.answers.filter(({ accepted }) => accepted) }))
    .filter(({ ask, answers }) => answers.length > 0 || (ask !== undefined && ask !== asking))
  if (all.length === 0) return false
  const earlier = all.length - mostShown
  return html`<div class="card">
    <h2>${all.some(isFailure) ? 'Failures and decisions' : 'Decisions'}</h2>
    ${earlier > 0 && html`<p>The ${report} has ${counted(earlier, 'earlier one')}.</p>`}
    ${all.slice(-mostShown).map(questionEntry)}
  </div>`
}

const eventNames = [
  'run.admitted',
  'decision.checked',
  'person.asked',
  'person.decided',
  'person.unanswered',
] as const

/** A finished run is verified first. The page of an active run is read too often for that. */
async function readDecisions({ store }: Visit, { run }: RunRow, isOpen: boolean) {
  const stored = await store.eventsNamed(run, eventNames)
  const events = isOpen ? stored : await readIntactEvents(store, run, eventNames)
  if (events.length < stored.length) return 'tampered'
  const people = peopleCollector()
  const checked: DecisionChecked[] = []
  let hasRule = false
  for (const event of events) {
    const { name } = event
    if (name === 'run.admitted') hasRule = event.data.rule !== undefined
    if (name === 'decision.checked') checked.push(event.data)
    if (name === 'person.asked' || name === 'person.decided' || name === 'person.unanswered')
      people.add(event)
  }
  return people.all(hasRule ? checked : undefined)
}

const isFailure = ({ what }: DecisionReport): boolean =>
  what !== undefined && Object.hasOwn(failureVerdicts, what)

function questionEntry(one: DecisionReport): Content {
  const { summary, what = '', message = '', answers, unanswered } = one
  return html`<div class="box ${isFailure(one) ? 'bad' : ''}">
    ${summary && html`<p><strong>${summary} ${own(failureVerdicts, what)}</strong></p>`}
    ${isFailure(one) && html`<p class="exact">${quotedHtml(shortened(message, 600))}</p>`}
    ${answers.map(answerEntry)}
    ${(unanswered !== undefined || answers.length === 0) && html`<p>Not decided${afterColon(unanswered ?? '')}</p>`}
  </div>`
}

const answerEntry = (answer: AnswerOfPerson): Content =>
  html`<p>
    ${identityText(answer)}:
    <strong>${decisionText(answer.decision, answer.value)}</strong
    >${answer.emergency && ', alone with emergency access'}${answer.inAdvance && ', in advance'}${answer.comment && `, “${answer.comment}”`}
    <time class="aside">${moment(answer.atMs)} UTC</time>
  </p>`
