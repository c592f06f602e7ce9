import { type Content, html } from '../audit/report/markup.ts'
import { counted } from '../audit/report/times.ts'
import { page } from '../audit/site/frame.ts'
import type { Page } from '../audit/site/response.ts'
import { listRuns, type RunSummary } from '../client/run.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { withCluster } from '../views/run/run.ts'
import { live } from './markup.ts'
import { isWaitingFor, questionHtml } from './question.ts'
import { readRun } from './run-page.ts'
import type { Visit } from './visit.ts'
import { listedState } from '../views/run/headline.ts'
import { titleOf } from '../views/run/layout.ts'
import { setTimeout as sleep } from 'node:timers/promises'
import { own } from '../dsl/util/json.ts'

const [mostOpen, mostQuestions] = [500, 50]

export const listOpenRuns = ({ connection }: Visit) => listRuns(connection, { open: true, limit: mostOpen })

export const runLinks = (runs: readonly RunSummary[]): Content =>
  runs.length > 0 &&
  html`<ul>
    ${runs.map((run) => html`<li><a href="${consolePage('', 'live', run.id)}">${withCluster(own({ quorateIncident: 'Alert', quorateFleet: 'Fleet' }, run.runbook) ?? run.runbook, run.cluster)}</a> <span class="${run.phase === 'waiting' ? 'bad state' : ''}">${listedState(run)}</span></li>`)}
  </ul>`

async function readOpenRuns(visit: Visit, maxAgeMs: number) {
  const open = (await listOpenRuns(visit)).toReversed()
  // Without search attributes, the list does not show whether a run is waiting.
  const asking = open.filter(({ phase = 'waiting' }) => phase === 'waiting')
  const read = await Promise.all(asking.slice(0, mostQuestions).map(({ id }) => readRun(visit, id, maxAgeMs)))
  return { open, read, unknown: asking.length - read.filter(({ status }) => status).length }
}

/** The readings in progress, by `maxAgeMs`. They are the same for all users, so concurrent requests share them. */
const readings = new Map<number, ReturnType<typeof readOpenRuns>>()

async function readQuestions(visit: Visit, maxAgeMs = 0) {
  const reading =
    readings.get(maxAgeMs) ?? readOpenRuns(visit, maxAgeMs).finally(() => readings.delete(maxAgeMs))
  readings.set(maxAgeMs, reading)
  const found = await reading
  const mine = found.read.filter((run) => visit.may('look', chatTargetOf(run)) && isWaitingFor(visit, run))
  return { ...found, mine }
}

/** Every refresh of every page has the count. Temporal's list shows new and answered questions sooner than this. */
const countedAgeMs = 10_000

/** Renders the number of questions for this user. No page waits longer than a second for it. */
export async function waitingCount(visit: Visit): Promise<Content> {
  const found = await Promise.race([
    readQuestions(visit, countedAgeMs).catch(() => undefined),
    sleep(1000, undefined, { ref: false }),
  ])
  const { mine = [], unknown = 1 } = found ?? {}
  if (mine.length > 0) return html`<span class="count">${mine.length}${unknown > 0 && '+'}</span>`
  return unknown > 0 && html`<span class="badge" title="The questions could not be counted">?</span>`
}

/** Renders the questions that wait for this user, oldest first, and the other active runs. */
export async function waitingPage(visit: Visit): Promise<Page> {
  const { open, read, mine, unknown } = await readQuestions(visit)
  const others = open
    .map((run) => read.find(({ id }) => id === run.id) ?? run)
    .filter((run) => visit.may('look', chatTargetOf(run)) && !mine.some(({ id }) => id === run.id))
  return page('Waiting for me', [
    live('mine', [
      mine.map((run) => questionHtml(visit, run, { heading: titleOf(run) })),
      unknown > 0
        ? html`<p class="warn">Questions from ${counted(unknown, 'more run')} were not loaded.</p>`
        : mine.length === 0 && html`<p>Nothing is waiting for you.</p>`,
    ]),
    live('others', others.length > 0 && [html`<h2>Other active runs</h2>`, runLinks(others)]),
  ])
}
