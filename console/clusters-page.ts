import { type Content, html } from '../audit/report/markup.ts'
import { counted, moment } from '../audit/report/times.ts'
import { field, page } from '../audit/site/frame.ts'
import type { Page, SiteResponse } from '../audit/site/response.ts'
import type { RunSummary } from '../client/run.ts'
import { startRun } from '../client/start-run.ts'
import type { Cluster } from '../dsl/inventory/inventory.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { inspection } from '../dsl/policy/permit.ts'
import type { Program } from '../dsl/program/program.ts'
import type { RemedyRun, DiagnosedFinding } from '../views/diagnosis.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { fieldName } from './fields.ts'
import { withClusterField } from './form-page.ts'
import { redirect } from './login.ts'
import { flag, hidden, live, membersHtml, reloading } from './markup.ts'
import { type ClusterCheck, readObservation } from './observation.ts'
import { rangePicture } from './range-picture.ts'
import type { Visit } from './visit.ts'
import { listOpenRuns, runLinks } from './waiting-page.ts'
import { isInspection, systemOf } from '../dsl/systems.ts'
import { own } from '../dsl/util/json.ts'

const [clustersInPage, mostFindings] = [12, 5]
const staleMs = 60_000

const inspecting = (cluster: string, runbook = inspection) => ({ runbook, clusters: [cluster] })

/** Renders the clusters that the user can view, with the results of their latest inspections. */
export async function clustersPage(visit: Visit): Promise<Page> {
  const { inventory, fields, may } = visit
  const all = Object.values(inventory.clusters).filter(({ name }) => may('look', inspecting(name)))
  const matching = all.filter(({ name }) => name.includes(fields.text('name') ?? ''))
  const from = Math.max(0, Math.trunc(Number(fields.text('from'))) || 0)
  const [open, programs] = await Promise.all([listOpenRuns(visit), visit.files.programs()])
  const cards = await Promise.all(
    matching.slice(from, from + clustersInPage).map(async (cluster) => {
      const runs = open.filter((run) => run.cluster === cluster.name && may('look', chatTargetOf(run)))
      const { runs: recent } = await visit.store.runs({ cluster: cluster.name, limit: 5 })
      const changedMs = Math.max(
        ...recent.map(
          ({ began, ended }) =>
            (!isInspection(began?.runbook) && ended?.outcome !== 'planned' && ended?.endedMs) || 0,
        ),
      )
      return cardOf(
        { visit, programs, cluster, runs, changedMs },
        await readObservation(visit.store, cluster),
      )
    }),
  )
  return page('Clusters', [
    all.length > clustersInPage &&
      html`<form class="filter" role="search">
        ${field(fields, 'name', 'Name')}
        <div><button>Filter</button></div>
      </form>`,
    cards.length > 0 ? cards : html`<p>No matching clusters that you are allowed to view.</p>`,
    matching.length > from + clustersInPage &&
      html`<p><a href="${fields.with('/', { from: String(from + clustersInPage) })}">More clusters</a></p>`,
    open.some(({ runbook }) => isInspection(runbook)) && reloading,
  ])
}

interface Card {
  readonly visit: Visit
  readonly programs: ReadonlyMap<string, Program>
  readonly cluster: Cluster
  readonly runs: readonly RunSummary[]
  /** The finish time of the last run that may have changed the cluster. */
  readonly changedMs: number
}

function cardOf(card: Card, seen: ClusterCheck | undefined): Content {
  const {
    cluster: { name, members },
    runs,
  } = card
  const isChecked = runs.some(({ runbook }) => isInspection(runbook))
  const isOutdated = seen !== undefined && seen.atMs < card.changedMs
  const mayCheck = card.visit.may('look', inspecting(name, systemOf(card.cluster).runbooks.inspect))
  const isStale = mayCheck && !isChecked && (isOutdated || Date.now() - (seen?.atMs ?? 0) > staleMs)
  const check = `/clusters/${encodeURIComponent(name)}`
  const when =
    seen &&
    html`Last
      <a href="${consolePage('', 'live', seen.run)}">checked at ${moment(seen.atMs)} UTC</a
      >${Date.now() - seen.atMs > 5 * staleMs && html`, <strong class="warn">more than five minutes ago</strong>`}.`
  return html`<section class="card" aria-label="${name}">
    <h2>${name}</h2>
    ${live(`${name}/runs`, runLinks(runs.filter(({ runbook }) => !isInspection(runbook))))}
    ${live(`${name}/state`, seen ? stateOf(card, seen) : html`<p>State unknown. The inventory lists ${Object.keys(members).join(', ')}.</p>`)}
    ${live(`${name}/time`, html`<p class="note" ${flag(isStale, html`data-stale="${check}"`)}>${when} ${isOutdated && html`<strong class="warn">A run has finished since then.</strong>`} ${isChecked && 'A check is running.'}</p>`)}
    <form class="actions" method="post" action="${check}">
      ${mayCheck && html`<button>Check now</button>`}
      <a href="${withClusterField('/runbooks', name)}">Runbooks</a>
      <a href="/runs?cluster=${encodeURIComponent(name)}">Past runs</a>
    </form>
  </section>`
}

function stateOf(card: Card, { diagnosis, members, tolerance, backups, atMs }: ClusterCheck): Content {
  const leader = members.find(({ isLeader, reachable }) => isLeader && reachable)
  const hasQuorum = card.cluster.kind === undefined
  const [tone, standing] =
    tolerance === undefined || tolerance < 0
      ? ['bad', `Too few healthy members${hasQuorum ? ' for quorum' : ''}.`]
      : [
          diagnosis.healthy ? 'good' : 'warn',
          `${tolerance === 0 ? 'No' : tolerance} ${tolerance > 1 ? 'members' : 'member'} can fail without ${hasQuorum ? 'losing quorum' : 'an outage'}.`,
        ]
  const { findings } = diagnosis
  const more = findings.length - mostFindings
  const offered = new Set<string>()
  const isNew = (cure: RemedyRun) => offered.size < offered.add(JSON.stringify(cure)).size
  return [
    html`<p class="lead state ${tone}">
      ${diagnosis.healthy && 'Healthy. '}${leader ? `${leader.name} is the leader.` : hasQuorum && 'No known leader.'}
      ${standing}
    </p>`,
    membersHtml(members, atMs),
    findings.slice(0, mostFindings).map((finding) => findingOf(card, finding, finding.cures.filter(isNew))),
    more > 0 && html`<p>The check reported ${counted(more, 'more finding')}.</p>`,
    backups && rangePicture(backups, atMs),
  ]
}

/** Renders a finding. A remedy's button only opens a plan and changes nothing. */
function findingOf(
  { visit, programs, cluster: { name } }: Card,
  { message, severity }: DiagnosedFinding,
  cures: readonly RemedyRun[],
): Content {
  const button = ({ runbook, inputs }: RemedyRun, at: number) =>
    html`<form method="post" action="${consolePage('', 'runbooks', runbook)}">
      ${hidden(Object.fromEntries(Object.entries({ ...inputs, cluster: name }).map(([input, value]) => [fieldName(input), value])))}
      <button class="${at === 0 && severity === 'urgent' ? 'main' : ''}">
        Plan: ${programs.get(runbook)?.title ?? runbook}
      </button>
    </form>`
  const permitted = cures.filter(({ runbook }) => visit.may('plan', { runbook, clusters: [name] }))
  return html`<div class="box ${severity === 'urgent' ? 'bad' : 'warn'}">
    <p>${message}</p>
    ${permitted.length > 0 && html`<div class="actions">${permitted.map(button)}</div>`}
  </div>`
}

/** Starts an inspection. Requests in the same ten-second window share one run. */
export async function checkCluster(
  { connection, by, require, inventory }: Visit,
  cluster: string,
): Promise<SiteResponse> {
  const { runbooks, consoleInputs } = systemOf(own(inventory.clusters, cluster))
  require('look', inspecting(cluster, runbooks.inspect))
  await startRun(connection, {
    runbook: runbooks.inspect,
    inputs: { cluster, ...consoleInputs },
    cluster,
    by,
    key: `console ${Math.floor(Date.now() / 10_000)}`,
  })
  return redirect('/')
}
