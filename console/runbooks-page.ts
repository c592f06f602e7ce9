import { type Content, html } from '../audit/report/markup.ts'
import { counted } from '../audit/report/times.ts'
import { page } from '../audit/site/frame.ts'
import type { Page } from '../audit/site/response.ts'
import type { ListedProgram } from '../dsl/program/listing.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { withCluster } from '../views/run/run.ts'
import { listingOf, type RunbookGroup, runbookGroups } from '../views/runbook-groups.ts'
import { clusterField, withClusterField } from './form-page.ts'
import { hidden } from './markup.ts'
import type { Visit } from './visit.ts'

type Group = RunbookGroup<ListedProgram>

/** Lists the runbooks that the user can plan: the main ones, with the others folded, or those that match a search. */
export async function runbooksPage({ files, fields, may }: Visit): Promise<Page> {
  const [cluster, search] = [fields.text(clusterField), fields.text('search')]
  const permitted = [...(await files.programs()).values()].filter(({ name }) =>
    may('plan', { runbook: name, clusters: cluster === undefined ? undefined : [cluster] }),
  )
  const groups = runbookGroups(permitted)
  const entry = ({ name, title }: ListedProgram) =>
    html`<li>
      <a href="${withClusterField(consolePage('', 'runbooks', name), cluster)}">${title}</a>
      <div class="under mono">${name}</div>
    </li>`
  const card = ({ title, runbooks }: Pick<Group, 'title' | 'runbooks'>) =>
    html`<div class="card">
      <h2>${title}</h2>
      <ul class="links">
        ${runbooks.map(entry)}
      </ul>
    </div>`
  const content =
    permitted.length === 0
      ? html`<p>The policy does not allow you to plan any runbooks here.</p>`
      : search === undefined
        ? foldedGroups(groups, card)
        : [
            matchesOf(groups, search).map(card),
            html`<p><a href="${fields.with('/runbooks', { search: undefined })}">All runbooks</a></p>`,
          ]
  return {
    ...page(withCluster('Runbooks', cluster), content),
    actions: html`<form class="actions" role="search">
      ${hidden({ [clusterField]: cluster })}
      <div>
        <input name="search" type="search" value="${search}" aria-label="Search" placeholder="Name or task" />
      </div>
      <button>Search</button>
    </form>`,
  }
}

function foldedGroups(groups: readonly Group[], card: (group: Group) => Content): Content {
  const first = groups.filter(({ listed }) => listed === 'first')
  const others = groups.filter(({ listed }) => listed !== 'first')
  const grid = (some: readonly Group[]) => html`<div class="grid">${some.map(card)}</div>`
  const count = others.flatMap(({ runbooks }) => runbooks).length
  if (count === 0 || first.length === 0) return grid(groups)
  return [
    grid(first),
    html`<details>
      <summary>${counted(count, 'more runbook')}</summary>
      ${grid(others)}
    </details>`,
  ]
}

/** Every word must occur, unless no runbook has them all. Minor runbooks that have one only in their description come last. */
function matchesOf(groups: readonly Group[], search: string) {
  const words = search.toLowerCase().split(/\s+/)
  const hasWords = (...texts: readonly (string | undefined)[]) =>
    words.every((word) => texts.some((text) => text?.toLowerCase().includes(word)))
  const all = groups.flatMap(({ runbooks }) => runbooks)
  const best = all.filter((one) =>
    hasWords(one.name, one.title, one.situation, listingOf(one) === 'first' ? one.description : ''),
  )
  const more = all.filter(
    (one) => !best.includes(one) && hasWords(one.name, one.title, one.situation, one.description),
  )
  const partial = all.filter(
    ({ name, title, situation = '' }) =>
      best.length + more.length === 0 &&
      words.some((word) => word.length > 3 && `${name} ${title} ${situation}`.toLowerCase().includes(word)),
  )
  const found = [
    { title: `Runbooks with a part of “${search}”`, runbooks: partial },
    { title: `Runbooks for “${search}”`, runbooks: best },
    { title: `Descriptions that mention “${search}”`, runbooks: more },
  ].filter(({ runbooks }) => runbooks.length > 0)
  return found.length > 0 ? found : [{ title: `No runbook matches “${search}”`, runbooks: [] }]
}
