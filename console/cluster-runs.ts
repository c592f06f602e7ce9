import { tableOf } from '../audit/report/document.ts'
import { type Content, html } from '../audit/report/markup.ts'
import { lasted, moment } from '../audit/report/times.ts'
import { badge, outcomeLabel } from '../audit/report/words.ts'
import { runDurationMs } from '../audit/record/duration.ts'
import type { RunKind, RunRow } from '../audit/record/store.ts'
import { listVerifiedRuns } from '../audit/report/listed.ts'
import { verdictHtml } from '../audit/site/verdict.ts'
import { withAuditor } from '../audit/verify/auditor.ts'
import { isTampered } from '../audit/verify/integrity.ts'
import { runPath } from '../audit/site/frame.ts'
import { listSchedules } from '../client/schedule.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { identityText } from '../dsl/policy/person.ts'
import { isInspection } from '../dsl/systems.ts'
import { timesText } from '../views/schedule.ts'
import { ageHtml } from './markup.ts'
import type { StoredState } from './observation.ts'
import type { Visit } from './visit.ts'
import type { RunSummary } from '../client/run.ts'
import { stateWords } from '../views/run/run.ts'
import { selectClusters } from '../dsl/inventory/select-clusters.ts'

/** Renders a cluster's past and scheduled runs. */

export async function scheduleTable(
  { connection, may, inventory }: Visit,
  cluster: string,
): Promise<Content> {
  const selects = (terms: readonly string[] = [cluster]) => {
    const selected = selectClusters(terms, inventory.clusters)
    return selected.ok && selected.names.includes(cluster)
  }
  const schedules = (await listSchedules(connection, cluster)).filter(
    (one) => selects(one.clusters) && may('look', { runbook: one.runbook, clusters: [cluster] }),
  )
  if (schedules.length === 0)
    return html`<p class="muted">No schedules found. Create one with <code>quorate schedule</code>.</p>`
  return tableOf(
    'Schedules by name',
    schedules,
    [
      ['Schedule', ({ name }) => name, 'key'],
      ['Runbook', ({ runbook }) => runbook],
      ['When', timesText],
      [
        'Next (UTC)',
        ({ paused, nextMs }) => (paused ? 'paused' : nextMs === undefined ? 'never' : moment(nextMs)),
        'short',
      ],
      [
        'Last run',
        ({ lastRun, lastOutcome = 'unknown' }) =>
          lastRun ? html`<a href="${runPath(lastRun)}">${lastOutcome}</a>` : 'none yet',
      ],
    ],
    'cards',
  )
}

/** Links to the last run that may have changed the cluster since its check. */
export const lastRunHtml = ({ may }: Visit, { lastRun }: StoredState): Content =>
  lastRun &&
  may('look', chatTargetOf(lastRun)) &&
  html`<p>
    <a href="${runPath(lastRun.run)}">${lastRun.runbook}</a>: ${outcomeLabel(lastRun.outcome).word}
    ${ageHtml(lastRun.atMs)}
  </p>`

function durationCell(run: RunRow): string {
  const ms = runDurationMs(run)
  return ms === undefined ? '–' : lasted(ms)
}

export async function recentTable(
  { store, may, verify }: Visit,
  cluster: string,
  kinds: readonly RunKind[],
  open: readonly RunSummary[],
): Promise<Content> {
  const among = kinds.filter((kind) => !isInspection(kind.runbook) && may('look', chatTargetOf(kind)))
  const maySee = (kind: RunKind) => may('look', chatTargetOf(kind))
  const listed = await withAuditor({ ...store, maySee }, verify, (auditor) =>
    listVerifiedRuns(auditor, { cluster, among, limit: 50 }, { readsRecoveries: false }),
  )
  const runs = listed.runs.filter(
    ({ ended, integrity }) => ended?.outcome !== 'planned' && !isTampered(integrity),
  )
  return [verdictHtml(listed), runsTable(runs, open)]
}

function runsTable(runs: readonly RunRow[], open: readonly RunSummary[]): Content {
  if (runs.length === 0) return html`<p class="muted">No runs found, apart from inspections and plans.</p>`
  return tableOf(
    'Newest first, without inspections and plans',
    runs.slice(0, 8),
    [
      ['Run', ({ run, began }) => html`<a href="${runPath(run)}">${began?.title}</a>`, 'key'],
      [
        'Outcome',
        ({ ended, workflow }) =>
          stateWords(open.find(({ id }) => id === workflow) ?? {}) ||
          badge(outcomeLabel(ended?.outcome ?? 'open')),
        'short',
      ],
      ['Started by', ({ requester, began }) => identityText(requester ?? began ?? { by: '' })],
      ['Started', ({ beganMs }) => ageHtml(beganMs), 'number'],
      ['Duration', durationCell, 'number'],
    ],
    'cards',
  )
}
