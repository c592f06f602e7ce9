import { listHtml } from '../audit/report/document.ts'
import { html } from '../audit/report/markup.ts'
import { errorPage, page } from '../audit/site/frame.ts'
import type { Page } from '../audit/site/response.ts'
import type { InputProblem } from '../dsl/program/input-names.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { withCluster } from '../views/run/run.ts'
import { fieldName, fieldOf, valueIn } from './fields.ts'
import { hidden, problemHtml } from './markup.ts'
import { startTimeFields } from './start-time.ts'
import type { Visit } from './visit.ts'
import { proseHtml } from '../audit/report/commonmark.ts'
import { isRequired } from '../dsl/program/input-spec.ts'

export const clusterField = fieldName('cluster')

export const withClusterField = (path: string, cluster: string | undefined): string =>
  cluster === undefined ? path : `${path}?${clusterField}=${encodeURIComponent(cluster)}`

/** Returns the address of a runbook's form, with these inputs filled in. */
export function formPath(runbook: string, inputs: Readonly<Record<string, string>>): string {
  const fields = Object.entries(inputs).map(([name, value]): [string, string] => [fieldName(name), value])
  return `${consolePage('', 'runbooks', runbook)}?${new URLSearchParams(fields).toString()}`
}

export const noSuchRunbook = (name: string): Page =>
  errorPage(
    404,
    'Runbook not found',
    `Runbook “${name}” does not exist or has errors. Use \`quorate runbooks\` to list all runbooks.`,
  )

/** The reasons why a form was not accepted. */
export interface FormProblems {
  /** A message about the whole form. */
  readonly message?: string
  readonly inputs?: readonly InputProblem[]
  /** A choice that was left empty. */
  readonly unanswered?: string | undefined
}

/** Renders a runbook's form. The cluster is chosen first, because members and hosts depend on it. */
export async function formPage(
  { files, fields, inventory, may, require }: Visit,
  name: string,
  problems?: FormProblems,
): Promise<Page> {
  const program = (await files.programs()).get(name)
  if (program === undefined) return noSuchRunbook(name)
  const named = fields.text(clusterField)
  require('plan', { runbook: name, ...(named && { clusters: [named] }) })
  const path = consolePage('', 'runbooks', name)
  const hasCluster = program.inputs['cluster']?.type === 'cluster'
  const clusters = Object.keys(inventory.clusters).filter((one) =>
    may('plan', { runbook: name, clusters: [one] }),
  )
  const cluster = hasCluster
    ? (clusters.length === 1 ? clusters : clusters.filter((one) => one === named))[0]
    : undefined
  const about = proseHtml(program.description)
  const problemOf = (wanted: string) => problems?.inputs?.find(({ input }) => input === wanted)?.message
  if (hasCluster && cluster === undefined)
    return page(program.title, [
      problemHtml(problems?.message),
      about,
      html`<h2>Choose a cluster</h2>`,
      listHtml(
        clusters.map((one) => html`<a href="${fields.with(path, { [clusterField]: one })}">${one}</a>`),
      ),
    ])
  const inputs = Object.entries(program.inputs).filter(([input]) => !hasCluster || input !== 'cluster')
  const isFirst = ([input, spec]: (typeof inputs)[number]) =>
    isRequired(spec) || spec.pick === 'time' || valueIn(fields, input, spec) !== undefined
  const fieldsOf = (some: typeof inputs) =>
    some.map(([input, spec]) => fieldOf(input, spec, inventory, cluster ?? '', fields, problemOf(input)))
  const single = inputs.filter(([, { choice }]) => choice === undefined)
  const others = single.filter((one) => !isFirst(one))
  const choices = [...new Set(inputs.flatMap(([, { choice }]) => choice ?? []))].map(
    (heading) =>
      html`<fieldset class="choice">
        <legend>${heading} <span class="badge active">one is required</span></legend>
        ${heading === problems?.unanswered && problemHtml('Fill in one of these fields.')}
        ${fieldsOf(inputs.filter(([, { choice }]) => choice === heading))}
      </fieldset>`,
  )
  return page(
    withCluster(program.title, cluster),
    [
      html`<div class="beside">
        <form class="card" method="post" action="${path}">
          ${problemHtml(problems?.message)} ${hidden({ [clusterField]: cluster })} ${choices}
          ${fieldsOf(single.filter(isFirst))}
          ${
            others.length > 0 &&
            html`<details>
              <summary>More inputs</summary>
              ${fieldsOf(others)}
            </details>`
          }
          ${startTimeFields(fields)}
          <div class="actions">
            <button class="main">Plan</button> <span class="note">Planning does not change anything.</span>
          </div>
        </form>
        <div class="muted">
          <h2>About this runbook</h2>
          ${about}
        </div>
      </div>`,
    ],
    problems === undefined ? 200 : 409,
  )
}
