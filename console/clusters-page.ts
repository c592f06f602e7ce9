import { type Archive, inSnapshot } from '../audit/record/archive.ts'
import { type Column, tableOf } from '../audit/report/document.ts'
import { type Content, html } from '../audit/report/markup.ts'
import { messageHtml } from '../audit/report/prose.ts'
import { counted } from '../audit/report/times.ts'
import { badge } from '../audit/report/words.ts'
import { page } from '../audit/site/frame.ts'
import type { Page } from '../audit/site/response.ts'
import type { Cluster } from '../dsl/inventory/inventory.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { inspection } from '../dsl/policy/permit.ts'
import { isInspection, systemOf } from '../dsl/systems.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { lineText, withinRows } from '../views/run/lines.ts'
import { lastRunHtml } from './cluster-runs.ts'
import { clusterStatuses, currentCheck, currentSighting, statusOf } from './cluster-status.ts'
import { remedyButtons } from './findings.ts'
import { ageHtml, live } from './markup.ts'
import { readStoredState, runsConsidered } from './observation.ts'
import { currentVerdict } from './readiness.ts'
import type { Visit } from './visit.ts'
import { listOpenRuns, runLinks } from './waiting-page.ts'

const clustersInPage = 250

type OverviewRow = Awaited<ReturnType<typeof readRows>>[number]

/** Lists the clusters that the user can view, worst first. It shows stored results and starts nothing. */
export async function clustersPage(visit: Visit): Promise<Page> {
  const { fields } = visit
  const all = await readRows(visit)
  const [name = '', status] = [fields.text('name'), fields.text('status')]
  const matching = all.filter(
    (row) => row.cluster.name.includes(name) && row.status === (status ?? row.status),
  )
  const from = Math.max(0, Math.trunc(Number(fields.text('from'))) || 0)
  const counts = Object.entries(clusterStatuses).map(([code, label]) => {
    const { length } = all.filter((row) => row.status === code)
    return (
      length > 0 &&
      html`<a href="/?status=${code}">${badge({ ...label, word: `${label.word}: ${length}` })}</a> `
    )
  })
  return {
    ...page('Clusters', [
      live(
        'counts',
        all.length > 1 &&
          html`<div class="actions">
            ${counts} ${matching.length < all.length && html`<a href="/">Show all</a>`}
          </div>`,
      ),
      live(
        'clusters',
        matching.length === 0
          ? html`<p>No matching clusters that you are allowed to view.</p>`
          : tableOf(
              `${counted(matching.length, 'cluster')}, worst first`,
              matching.slice(from, from + clustersInPage),
              columns,
              'cards dense',
            ),
      ),
      matching.length > from + clustersInPage &&
        html`<p><a href="${fields.with('/', { from: String(from + clustersInPage) })}">More clusters</a></p>`,
      html`<p class="note">
        These are the results of earlier runs: a recorded backup may have been lost or damaged since. Open a
        cluster to check it now, or schedule its inspection.
      </p>`,
    ]),
    actions:
      all.length > 12 &&
      html`<form class="actions" role="search">
        <div><input name="name" value="${name}" aria-label="Name" placeholder="Name" /></div>
        <button>Filter</button>
      </form>`,
  }
}

async function readRows(visit: Visit) {
  const { inventory, store, may } = visit
  const clusters = Object.values(inventory.clusters).filter(({ name }) =>
    may('look', { runbook: inspection, clusters: [name] }),
  )
  const [open, programs, states] = await Promise.all([
    listOpenRuns(visit),
    visit.files.programs(),
    inSnapshot(store, (view) => readStates(view, clusters)),
  ])
  const openOn = byCluster(open.filter((run) => !isInspection(run.runbook)))
  const rows = states.map(({ cluster, state }) => {
    const runs = openOn.get(cluster.name) ?? []
    // Only the rows on the page need this.
    const attention = (): Content => {
      const { lines: [verdict] = [], diagnosis } = currentCheck(state) ?? {}
      const problem =
        diagnosis?.healthy === false && verdict ? lineText(verdict) : diagnosis?.findings[0]?.message
      return [
        lastRunHtml(visit, state),
        problem && messageHtml(withinRows(problem, 4)),
        runLinks(runs.filter((run) => may('look', chatTargetOf(run)))) ||
          (diagnosis?.cure && remedyButtons({ may, programs, cluster: cluster.name }, [diagnosis.cure])),
      ]
    }
    const sighting = currentSighting(cluster, state)
    return { cluster, state, sighting, attention, status: statusOf(cluster, state, runs, Date.now()) }
  })
  // A cluster keeps its place while its result ages.
  const rank = (status: string) =>
    Object.keys(clusterStatuses).indexOf(status === 'healthy' ? 'wasHealthy' : status)
  return rows.toSorted(
    (a, b) => rank(a.status) - rank(b.status) || nameOrder.compare(a.cluster.name, b.cluster.name),
  )
}

const nameOrder = new Intl.Collator('en', { numeric: true })

async function readStates(store: Archive, clusters: readonly Cluster[]) {
  const recentOn = byCluster(await store.recentRuns(runsConsidered))
  const states = []
  for (const cluster of clusters)
    states.push({ cluster, state: await readStoredState(store, cluster, recentOn.get(cluster.name) ?? []) })
  return states
}

function byCluster<Run extends { readonly cluster?: string }>(runs: readonly Run[]) {
  const groups = new Map<string | undefined, Run[]>()
  for (const run of runs) if (!groups.get(run.cluster)?.push(run)) groups.set(run.cluster, [run])
  return groups
}

const columns: readonly Column<OverviewRow>[] = [
  [
    'Cluster',
    ({ cluster: { name } }) => html`<a href="${consolePage('', 'clusters', name)}">${name}</a>`,
    'key',
  ],
  ['Status', ({ status }) => badge(clusterStatuses[status]), 'short'],
  ['Checked', ({ state, sighting }) => ageOf(sighting ?? state.check), 'number'],
  ['Healthy', ({ state, sighting }) => healthyCount((sighting ?? currentCheck(state))?.members), 'number'],
  ['Last recorded backup', backupCell, 'number'],
  ['Attention', ({ attention }) => attention()],
]

const ageOf = (seen?: { readonly atMs: number }): Content => (seen ? ageHtml(seen.atMs) : 'never')

const healthyCount = (members?: readonly { readonly healthy: boolean }[]): string =>
  members ? `${members.filter(({ healthy }) => healthy).length} of ${members.length}` : 'unknown'

function backupCell({ cluster, state }: OverviewRow): Content {
  if (systemOf(cluster).runbooks.backup === undefined) return '–'
  const { answer, restorable } = currentVerdict(state, Date.now()) ?? {}
  // A procedure such as a recovery takes a backup without judging the others again.
  if (state.backedUpMs > Math.max(state.suspect?.atMs ?? 0, state.verdict?.atMs ?? 0))
    return ageHtml(state.backedUpMs)
  if (restorable?.until) return ageHtml(Date.parse(restorable.until))
  return answer === 'no' ? 'none found' : 'unknown'
}
