import { identityText } from '../../dsl/policy/person.ts'
import { recoveryFacts, wordingText } from '../../views/recovery.ts'
import { tookMs } from '../report/answer.ts'
import { doubtText } from '../report/verdict.ts'
import { readVerifiedReport } from '../report/verified.ts'
import { verdictHtml } from './verdict.ts'
import { tableOf } from '../report/document.ts'
import { textHtml } from '../report/html.ts'
import { type Content, html } from '../report/markup.ts'
import type { Report, StepReport } from '../report/model.ts'
import { pairs } from '../report/sections.ts'
import { counted, lasted, moment } from '../report/times.ts'
import {
  badge,
  gapText,
  outcomeLabel,
  statuses,
  unknownIfIncomplete,
  verificationLabel,
} from '../report/words.ts'
import { page, runPath } from './frame.ts'
import type { Query } from './request.ts'
import type { SiteResponse } from './response.ts'
import { noSuchRun, type RunPages } from './run.ts'
import { stepMs } from '../report/attempts.ts'
import { acceptedAnswers, mayLackDecisions } from '../report/people.ts'

/**
 * Compares two runs, passed as `a` and `b`, or as two `run` parameters from the run list. `find` resolves a name to a
 * run key.
 */
export async function comparePage(
  { auditor }: RunPages,
  query: Query,
  find: (name: string) => Promise<string | undefined>,
): Promise<SiteResponse> {
  const named = [query.text('a'), query.text('b'), ...query.all('run')]
  const [a, b, more] = named.filter((one) => one !== undefined)
  if (a === undefined || b === undefined || more !== undefined) return choose(a, more !== undefined)
  const [runA, runB] = [await find(a), await find(b)]
  if (runA === undefined) return noSuchRun(a)
  if (runB === undefined) return noSuchRun(b)
  const tampered = [await auditor.tampered(runA), await auditor.tampered(runB)].filter(
    (one) => one !== undefined,
  )
  if (tampered.length > 0)
    return page(
      'These runs cannot be compared',
      verdictHtml({ tampered, hasUnknownKey: false, unchecked: 0 }),
    )
  const one = await readVerifiedReport(auditor, runA, limits)
  const other = await readVerifiedReport(auditor, runB, limits)
  if (one === undefined) return noSuchRun(a)
  if (other === undefined) return noSuchRun(b)
  const compared = [...facts, ...recoveryRows(one, other)]
  const steps = stepKeys(one, other)
    .slice(0, mostSteps)
    .map((key) => ({ key, a: stepOf(one, key), b: stepOf(other, key) }))
  return page('Comparison of two runs', [
    tableOf('Request and outcome', compared, [
      ['Field', (fact) => factName(fact, one, other), 'key'],
      ['A', ([, show]) => show(one)],
      ['B', ([, show]) => show(other)],
    ]),
    html`<h2>Steps</h2>`,
    tableOf('Outcome and duration of each step', steps, [
      ['Step', ({ key }) => key, 'key'],
      ['A', ({ a }) => stepText(a, one)],
      ['B', ({ b }) => stepText(b, other)],
      ['Difference', ({ a, b }) => (a && b ? difference(stepMs(b) - stepMs(a)) : '–'), 'short'],
    ]),
  ])
}

const limits = { steps: 2000, calls: 0 }
const mostSteps = 1000

function choose(a: string | undefined, tooMany: boolean): SiteResponse {
  const selected = tooMany ? 'You selected more than two runs.' : a && 'You selected one run.'
  return page('Compare two runs', [
    html`<p>${selected} Select two in <a href="/">the run list</a>, or enter their IDs here.</p>`,
    html`<form class="filter" action="/compare">
      <div>
        <label for="a">Run A</label><input id="a" name="a" value="${tooMany ? '' : (a ?? '')}" required />
      </div>
      <div><label for="b">Run B</label><input id="b" name="b" required /></div>
      <div><button>Compare</button></div>
    </form>`,
  ])
}

type Fact = readonly [name: string, show: (report: Report) => Content, compare?: (report: Report) => unknown]

/** Disables highlighting for fields that differ between any two runs. */
const notCompared = (): unknown => undefined

const fromAllSteps =
  (show: Fact[1]): Fact[1] =>
  (report) =>
    report.incomplete ? unknownIfIncomplete : show(report)

const facts: readonly Fact[] = [
  ['Run', linkTo, notCompared],
  ['Verification', verificationOf, notCompared],
  ['Started (UTC)', ({ answer }) => moment(answer.startedMs), notCompared],
  ['Runbook', ({ answer }) => answer.runbook ?? '–'],
  ['Definition', ({ answer }) => answer.hash?.slice(0, 16) ?? '–'],
  ['Cluster', ({ answer }) => answer.cluster ?? '–'],
  ['Started by', ({ answer }) => identityText({ by: '', ...answer })],
  ['Inputs', ({ answer }) => textHtml(pairs(answer.inputs)) ?? '–', ({ answer }) => answer.inputs],
  ['Outcome', ({ answer }) => badge(outcomeLabel(answer.outcome)), ({ answer }) => answer.outcome],
  ['Duration', durationOf, notCompared],
  ['Message', ({ answer }) => answer.message || '–'],
  ['Longest write gap', ({ answer }) => gapText(answer), notCompared],
  ['Lowest failure tolerance', fromAllSteps(lowestOf)],
  ['Decided by', decidersOf],
  ['Failed steps', fromAllSteps(({ troubles }) => troubles.map(({ step }) => step).join(', ') || 'none')],
  ['Outputs', ({ answer }) => textHtml(pairs(answer.outputs)) ?? '–', ({ answer }) => answer.outputs],
  ['Audit log', ({ counts }) => counted(counts.events, 'event'), notCompared],
]

/** Returns the recovery rows if at least one of the runs is a recovery. */
function recoveryRows(one: Report, other: Report): readonly Fact[] {
  const either = one.recovery ?? other.recovery
  if (either === undefined) return []
  return recoveryFacts(either).map(([name], at) => [
    name,
    fromAllSteps(({ recovery }) => (recovery ? wordingText(recoveryFacts(recovery)[at]?.[1] ?? []) : '–')),
    notCompared,
  ])
}

function factName([name, show, compare = show]: Fact, one: Report, other: Report): Content {
  const differs = JSON.stringify(compare(one)) !== JSON.stringify(compare(other))
  return [name, differs && html` <span class="warn state">differs</span>`]
}

function verificationOf({ verification, doubts = [] }: Report): Content {
  return [
    badge(verificationLabel(verification)),
    doubts.map((one) => html`<p class="bad">${doubtText(one)}</p>`),
  ]
}

function durationOf({ answer }: Report): string {
  const ms = tookMs(answer)
  return ms === undefined ? '–' : lasted(ms)
}

function lowestOf({ margin }: Report): string {
  const lowest = margin.reduce((low, point) => Math.min(low, point.margin), Infinity)
  return margin.length === 0 ? 'not measured' : String(lowest)
}

function linkTo({ answer: { run, workflow, title } }: Report): Content {
  return html`<a href="${runPath(run)}">${title ?? workflow}</a>
    <div class="under mono">${workflow}</div>`
}

function decidersOf(report: Report): string {
  if (mayLackDecisions(report)) return unknownIfIncomplete
  const people = acceptedAnswers(report.decisions).map(identityText)
  const names = [...new Set(people)].toSorted((a, b) => (a < b ? -1 : 1))
  return names.length === 0 ? 'nobody' : names.join(', ')
}

/**
 * Merges the steps of both runs in the first run's order. A step found only in the second run is placed after the step
 * that preceded it in that run.
 */
function stepKeys({ steps }: Report, other: Report): readonly string[] {
  const keys = steps.map(({ step }) => step)
  const known = new Set(keys)
  let at = 0
  for (const { step } of other.steps) {
    if (known.has(step)) at = keys.indexOf(step) + 1
    else {
      keys.splice(at, 0, step)
      at += 1
    }
  }
  return keys
}

const stepOf = ({ steps }: Report, key: string) => steps.find(({ step }) => step === key)

const stepText = (step: StepReport | undefined, { incomplete }: Report): Content =>
  step === undefined
    ? html`<span class="muted">${incomplete ? 'not recorded' : 'not in this run'}</span>`
    : html`${badge(statuses[step.status])}
      ${lasted(stepMs(step))}${step.tries.length > 1 ? `, ${step.tries.length} attempts` : ''}`

const difference = (ms: number): string =>
  Math.abs(ms) < 1 ? 'same' : ms > 0 ? `${lasted(ms)} longer` : `${lasted(-ms)} shorter`
