import { section } from '../audit/report/document.ts'
import { type Content, html } from '../audit/report/markup.ts'
import { messageHtml } from '../audit/report/prose.ts'
import { counted } from '../audit/report/times.ts'
import { badge } from '../audit/report/words.ts'
import { errorPage, page, runPath } from '../audit/site/frame.ts'
import type { Page, SiteResponse } from '../audit/site/response.ts'
import type { RunSummary } from '../client/run.ts'
import { startRun } from '../client/start-run.ts'
import type { Cluster } from '../dsl/inventory/inventory.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { inspection } from '../dsl/policy/permit.ts'
import { isInspection, systemOf } from '../dsl/systems.ts'
import { own } from '../dsl/util/json.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { isBeforeStart } from '../views/run/headline.ts'
import { lastRunHtml, recentTable, scheduleTable } from './cluster-runs.ts'
import { clusterStatuses, currentCheck, statusOf } from './cluster-status.ts'
import { inspectionHtml } from './findings.ts'
import { formPath, withClusterField } from './form-page.ts'
import { historySection } from './key-history.ts'
import { redirect } from './login.ts'
import { ageHtml, flag, live, reloading, tabs } from './markup.ts'
import { memberTable, spareTable } from './member-table.ts'
import {
  readStoredState,
  type RestorableTimes,
  runsConsidered,
  type StoredState,
  greenMs,
  mayChange,
} from './observation.ts'
import { rangePicture } from './range-picture.ts'
import { readinessHtml } from './readiness.ts'
import type { Visit } from './visit.ts'
import { listOpenRuns, runLinks } from './waiting-page.ts'
import { accessOf } from '../dsl/inventory/sections.ts'

const recheckMs = 60_000

/** Shows one cluster. While the page is visible, its script has the cluster inspected once a minute. */
export async function clusterPage(visit: Visit, name: string): Promise<Page> {
  const { inventory, store, may } = visit
  visit.require('look', { runbook: inspection, clusters: [name] })
  const cluster = own(inventory.clusters, name)
  if (cluster === undefined)
    return errorPage(404, 'Cluster not found', `Cluster “${name}” is not in the inventory.`)
  const [all, programs, recent, schedules] = await Promise.all([
    listOpenRuns(visit),
    visit.files.programs(),
    store.recentRuns(runsConsidered, name),
    scheduleTable(visit, name),
  ])
  const state = await readStoredState(store, cluster, recent)
  const { check, restorable, changedMs } = state
  const { inspect, backup, drill } = systemOf(cluster).runbooks
  const open = all.filter((run) => run.cluster === name)
  // A run has no cluster until a worker has loaded it.
  const checking = all.findLast(
    (run) =>
      isInspection(run.runbook) &&
      !isBeforeStart(run) &&
      (run.cluster ? run.cluster === name : run.id.startsWith(`${inspect}-${name}-`)),
  )
  const isChecking = checking !== undefined
  const mayCheck = may('look', { runbook: inspect, clusters: [name] })
  const checkedMs = Math.min(check?.atMs ?? 0, backup ? (restorable?.atMs ?? 0) : Infinity)
  const isDue =
    checkedMs < Math.max(changedMs, state.backup?.atMs ?? 0, state.suspect?.atMs ?? 0, Date.now() - recheckMs)
  const path = consolePage('', 'clusters', name)
  const offer = (text: string, runbook?: string) =>
    runbook &&
    may('plan', { runbook, clusters: [name] }) &&
    html`<a href="${formPath(runbook, { cluster: name })}">${text}</a>`
  // A remedy that is already running is linked above, and is not offered a second time.
  const mayAlso: Visit['may'] = (ability, target) =>
    may(ability, target) && !open.some((run) => run.runbook === target.runbook && !isBeforeStart(run))
  const content = [
    live(
      'state',
      html`<p ${flag(mayCheck && isDue && !isChecking, html`data-stale="${path}"`)}>
          ${statusLine(cluster, state, open)} ${checking && progressOf(checking)}
        </p>
        ${lastRunHtml(visit, state)}`,
    ),
    live(
      'open',
      runLinks(
        open.filter(
          (run) => (!isInspection(run.runbook) || isBeforeStart(run)) && may('look', chatTargetOf(run)),
        ),
      ),
    ),
    live(
      'inspection',
      check &&
        inspectionHtml({ may: mayAlso, programs, cluster: name }, check, check === currentCheck(state)),
    ),
    live(
      'readiness',
      backup &&
        readinessHtml(state, { backup: offer('Take a backup', backup), drill: offer('Run a drill', drill) }),
    ),
    section(
      'members',
      'Members',
      live(
        'members',
        check
          ? memberTable(check, check.atMs > Math.max(changedMs, Date.now() - greenMs))
          : html`<p>State unknown. The inventory lists ${Object.keys(cluster.members).join(', ')}.</p>`,
      ),
    ),
    live(
      'restorable',
      restorable && section('restorable', 'Restorable times', restorableHtml(visit, cluster, restorable)),
    ),
    historySection(visit, cluster, state, open),
    !accessOf(cluster).lacks?.process &&
      section('spares', 'Spares', live('spares', spareTable(check, cluster.spares))),
    section('schedules', 'Schedules', live('schedules', schedules)),
    section('recent', 'Recent runs', live('recent', await recentTable(visit, name, recent, open))),
    isChecking && reloading,
  ]
  const actions = html`<form class="actions" method="post" action="${path}">
    <a class="button" href="/runs?cluster=${encodeURIComponent(name)}">All runs</a>
    <a class="button" href="${withClusterField('/runbooks', name)}">Runbooks</a>
    ${mayCheck && html`<button>Check now</button>`}
  </form>`
  return { ...page(name, content), actions }
}

const progressOf = ({ id, startedMs }: RunSummary): Content =>
  Date.now() - startedMs < greenMs
    ? 'A check is running.'
    : html`<strong class="warn"
        ><a href="${consolePage('', 'live', id)}">A check</a> started ${ageHtml(startedMs)} and has not
        finished. A host or the worker may not be responding.</strong
      >`

function statusLine(cluster: Cluster, state: StoredState, open: readonly RunSummary[]): Content {
  const status = statusOf(cluster, state, open, Date.now())
  const cause = own({ backupFailed: state.backup, drillFailed: state.drill }, status)
  const label = [badge(clusterStatuses[status]), cause && html` <a href="${runPath(cause.run)}">See why</a>.`]
  if (state.check === undefined) return label
  const { run, atMs, diagnosis, tolerance = -1 } = state.check
  const standing =
    atMs < state.changedMs
      ? 'A run has finished since then.'
      : accessOf(cluster).lacks?.members
        ? 'Only one member can be checked.'
        : tolerance < 0
          ? 'Too few members are known to be healthy.'
          : `${tolerance === 0 ? 'No member' : counted(tolerance, 'member')} can fail without ${cluster.kind === undefined ? 'losing quorum' : 'an outage'}.`
  const changing =
    !diagnosis.healthy &&
    !accessOf(cluster).lacks?.process &&
    open.find((one) => mayChange(cluster, one.runbook) && one.startedMs < atMs && !isBeforeStart(one))
  return html`${label} <a href="${runPath(run)}">Checked ${ageHtml(atMs)}</a>. ${standing}
    ${changing && `${changing.runbook} was running, and may have stopped members on purpose.`}`
}

const periods = { hour: 3_600_000, day: 86_400_000, week: 604_800_000, all: Infinity }

function restorableHtml({ fields, may }: Visit, cluster: Cluster, times: RestorableTimes): Content {
  const restores = Object.entries(systemOf(cluster).restores ?? {}).filter(([, runbook]) =>
    may('plan', { runbook, clusters: [cluster.name] }),
  )
  const [, chosen] = restores.find(([, runbook]) => runbook === fields.text('restore')) ?? restores[0] ?? []
  const spanMs = own(periods, fields.text('period') ?? '') ?? Infinity
  const url = (change: Readonly<Record<string, string>>) =>
    `${fields.with(consolePage('', 'clusters', cluster.name), change)}#restorable`
  const link = (time: string, timeline: string) =>
    chosen &&
    formPath(chosen, { cluster: cluster.name, time, ...(times.timelines.length > 1 && { timeline }) })
  return [
    html`<div class="title">
      ${
        chosen &&
        tabs(
          'Click a time to restore',
          restores.map(([text, restore]) => [text, url({ restore }), restore === chosen]),
        )
      }
      ${tabs(
        'Period',
        Object.entries(periods).map(([period, ms]) => [period, url({ period }), ms === spanMs]),
      )}
    </div>`,
    rangePicture(times, spanMs, link),
    times.unknown.map((why) => html`<p class="warn">${messageHtml(why)}</p>`),
  ]
}

/** Starts an inspection. Requests in the same ten-second window share one run. */
export async function checkCluster(
  { connection, by, require, inventory }: Visit,
  cluster: string,
): Promise<SiteResponse> {
  const { runbooks, consoleInputs } = systemOf(own(inventory.clusters, cluster))
  require('look', { runbook: runbooks.inspect, clusters: [cluster] })
  await startRun(connection, {
    runbook: runbooks.inspect,
    inputs: { cluster, ...consoleInputs },
    cluster,
    by,
    key: `console ${Math.floor(Date.now() / 10_000)}`,
  })
  return redirect(consolePage('', 'clusters', cluster))
}
