import { type Column, tableOf } from '../audit/report/document.ts'
import { type Content, html } from '../audit/report/markup.ts'
import { moment } from '../audit/report/times.ts'
import { badge, type Label } from '../audit/report/words.ts'
import { type MemberStatus, unknownLag } from '../dsl/inventory/member-status.ts'
import { bytesText } from '../dsl/util/duration.ts'
import { whyHtml } from './markup.ts'
import type { ClusterCheck } from './observation.ts'

const unknown = html`<span class="muted">unknown</span>`

/** Renders the members. They are green only if `isFresh`. Kinds that do not inspect their hosts get fewer columns. */
export function memberTable(check: ClusterCheck, isFresh: boolean): Content {
  const columns: readonly Column<MemberStatus>[] = [
    ['Member', ({ name }) => name, 'key'],
    ['Host', ({ host }) => host],
    ['State', (member) => [badge(stateOf(member, isFresh)), whyHtml(member.name, member.why)]],
    [
      'Role',
      ({ reachable, isLeader, isLearner }) =>
        !reachable ? unknown : isLeader ? html`<strong>leader</strong>` : isLearner ? 'learner' : 'follower',
    ],
    ['Lag', ({ reachable, lag }) => (reachable && lag !== unknownLag ? lag : unknown), 'number'],
    ['Version', ({ version }) => version || unknown],
  ]
  const more: typeof columns = [
    ['Database size', ({ name }) => databaseOf(check, name), 'short'],
    ...hostColumns(check),
  ]
  return tableOf(
    `Members at ${moment(check.atMs)} UTC`,
    check.members,
    check.hosts.length > 0 ? [...columns, ...more] : columns,
    'cards dense',
  )
}

export function spareTable(check: ClusterCheck | undefined, spares: readonly string[]): Content {
  if (spares.length === 0) return html`<p class="muted">The inventory lists no spare hosts.</p>`
  if (!check?.hosts.length) return html`<p>${spares.join(', ')} (not checked)</p>`
  const rows = spares.map((host) => ({ host, seen: check.hosts.find((one) => one.host === host) }))
  const unreachable = badge({ sign: '?', word: 'unreachable', tone: 'warn' })
  return tableOf(
    'Hosts that can take a member',
    rows,
    [
      ['Host', ({ host }) => host, 'key'],
      [
        'SSH',
        ({ host, seen }) =>
          !seen ? unknown : seen.reachable ? 'reachable' : [unreachable, whyHtml(`spare-${host}`, seen.why)],
      ],
      ['Installed version', ({ seen }) => seen?.version || unknown],
      ...hostColumns(check),
    ],
    'cards',
  )
}

function stateOf({ healthy, reachable, serves }: MemberStatus, isFresh: boolean): Label {
  if (healthy) return { sign: '✓', word: 'healthy', tone: isFresh ? 'good' : '' }
  if (serves === 'unknown') return { sign: '?', word: 'unknown', tone: 'warn' }
  return { sign: '✗', word: reachable ? 'unhealthy' : 'down', tone: 'bad' }
}

function databaseOf({ diagnosis }: ClusterCheck, name: string): Content {
  const { sizeBytes, quotaBytes = 0 } = diagnosis.databases.find(({ member }) => member === name) ?? {}
  if (sizeBytes === undefined) return unknown
  if (quotaBytes <= 0) return [`${bytesText(sizeBytes)} of `, unknown]
  return html`${bytesText(sizeBytes)} of ${bytesText(quotaBytes)}
    <meter
      aria-hidden="true"
      value="${(sizeBytes / quotaBytes).toFixed(2)}"
      low="0.8"
      high="0.95"
      optimum="0"
    ></meter>`
}

function hostColumns({ hosts }: ClusterCheck): readonly Column<{ readonly host: string }>[] {
  const cell =
    (render: (seen: (typeof hosts)[number]) => Content) =>
    ({ host }: { readonly host: string }) => {
      const seen = hosts.find((one) => one.host === host)
      if (seen?.noLogin || host === '') return html`<span class="muted">not available</span>`
      return seen?.reachable ? render(seen) : unknown
    }
  return [
    ['Free disk', cell(({ freeBytes }) => (freeBytes < 0 ? unknown : bytesText(freeBytes))), 'number'],
    [
      'Certificate expiry',
      cell(({ certificates }) => expiryOf(Math.min(...certificates.map(({ endsAt }) => Date.parse(endsAt))))),
      'short',
    ],
  ]
}

function expiryOf(endsMs: number): Content {
  if (endsMs === Infinity) return html`<span class="muted">none found</span>`
  const [day, days] = [moment(endsMs).slice(0, 10), (endsMs - Date.now()) / 86_400_000]
  return days < 30
    ? badge({ sign: '!', word: days < 0 ? `expired ${day}` : day, tone: days < 0 ? 'bad' : 'warn' })
    : day
}
