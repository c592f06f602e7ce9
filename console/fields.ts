import { type Content, html, type Markup } from '../audit/report/markup.ts'
import type { Query } from '../audit/site/request.ts'
import type { Inventory } from '../dsl/inventory/inventory.ts'
import type { InputSpec } from '../dsl/program/input-spec.ts'
import type { Json } from '../dsl/program/program.ts'
import { valueText } from '../dsl/program/value-text.ts'
import { own } from '../dsl/util/json.ts'
import { labelOf } from '../views/run/outputs.ts'
import { flag, problemHtml } from './markup.ts'
import { inlineHtml } from '../audit/report/commonmark.ts'
import { accessOf } from '../dsl/inventory/sections.ts'
import { isRequired } from '../dsl/program/input-spec.ts'

/** Renders form fields for runbook inputs, and reads the inputs from a submitted form. */

export const fieldName = (input: string): string => `input.${input}`

const presetOf = ({ default: preset, type }: InputSpec): string =>
  preset === undefined || preset === null
    ? ''
    : Array.isArray(preset)
      ? preset.join(',')
      : valueText(preset, type)

/** Returns the options as value and label pairs. The cluster's own hosts come first. */
function optionsOf(
  { type, pick = type === 'hosts' ? 'host' : undefined, values }: InputSpec,
  { clusters, hosts }: Inventory,
  cluster: string,
) {
  const { members = {}, spares = [] } = own(clusters, cluster) ?? {}
  const placed = Object.entries(members)
  const plain = (names: readonly string[]) => names.map((name) => [name, name] as const)
  if (type === 'member' || pick === 'member')
    return placed.map(([name, host]) => [name, `${name} (on ${host})`] as const)
  if (type === 'cluster') return plain(Object.keys(clusters))
  if (type === 'boolean')
    return [
      ['true', 'yes'],
      ['false', 'no'],
    ] as const
  if (type !== 'host' && pick !== 'host') return values && plain(values)
  const workHosts = [own(clusters, cluster)].flatMap((one) => (one && accessOf(one).workHost) ?? [])
  if (workHosts.length > 0)
    return plain(
      [...new Set([...workHosts, ...Object.keys(hosts)])].filter(
        (host) => hosts[host]?.ssh.without !== 'none',
      ),
    ).slice(0, mostOptions)
  const near = new Map([
    ...spares.map((host) => [host, `${host} (spare)`] as const),
    ...placed.map(([name, host]) => [host, `${host} (runs ${name})`] as const),
  ])
  const far = type === 'host' || near.size === 0 ? Object.keys(hosts).filter((host) => !near.has(host)) : []
  return [...near, ...plain(far)].slice(0, mostOptions)
}

const mostOptions = 1000

/** Renders the field for an input. `given` holds the values that the user entered earlier, and `problem` is wrong with them. */
export function fieldOf(
  input: string,
  spec: InputSpec,
  inventory: Inventory,
  cluster: string,
  given: Query,
  problem?: string,
): Markup {
  const [name, { type, pick, description }] = [fieldName(input), spec]
  const value = given.all(name).length > 0 ? given.all(name).filter(Boolean).join(',') : presetOf(spec)
  const options = optionsOf(spec, inventory, cluster)
  const label = `${labelOf(input)}${pick === 'time' ? ' (UTC)' : ''}`
  const mark = isRequired(spec) && html` <span class="badge active">required</span>`
  const about = html`<div id="${name}.about">
    ${problemHtml(problem)}
    <p class="note">${inlineHtml(description)}</p>
  </div>`
  const common = html`id="${name}" name="${name}" aria-describedby="${name}.about"
  ${flag(isRequired(spec), html`required`)} ${flag(problem !== undefined, html`aria-invalid="true"`)}`
  // A required list does not get checkboxes, because the order of its items may matter.
  if (
    options &&
    (type === 'hosts' || (type === 'list' && !isRequired(spec))) &&
    (type === 'list' ||
      value.split(',').every((one) => one === '' || options.some(([known]) => known === one)))
  )
    return html`<fieldset class="field" aria-describedby="${name}.about">
      <legend>${label}${mark}</legend>
      <input type="hidden" name="${name}" value="" />
      ${options.map(([one, text]) => html`<label class="option"><input type="checkbox" name="${name}" value="${one}" ${flag(value.split(',').includes(one), html`checked`)} />${text}</label>`)}
      ${about}
    </fieldset>`
  const select = (all: NonNullable<typeof options>, chosen: string, attributes: Content) =>
    html`<select ${attributes}>
      ${(presetOf(spec) === '' || type === 'list') && html`<option value="">${isRequired(spec) ? 'choose' : 'none'}</option>`}
      ${all.map(([one, text]) => html`<option value="${one}" ${flag(one === chosen, html`selected`)}>${text}</option>`)}
    </select>`
  const rows =
    type === 'list' && options
      ? options
          .slice(0, 9)
          .map((_, at) =>
            select(
              options,
              value.split(',')[at] ?? '',
              at === 0 ? common : html`name="${name}" aria-label="${label}, item ${at + 1}"`,
            ),
          )
      : undefined
  const control =
    rows ??
    (options && type !== 'hosts'
      ? select(options, value, common)
      : pick === 'time'
        ? timeControl(name, value)
        : html`<input
            ${common}
            value="${value}"
            autocomplete="off"
            autocapitalize="off"
            spellcheck="false"
            ${flag(type === 'integer', html`inputmode="numeric"`)}
          />`)
  return html`<div class="field"><label for="${name}">${label}${mark}</label>${control}${about}</div>`
}

/** Offers a date picker, and a text field for the values that a picker cannot hold. */
function timeControl(name: string, value: string): Markup {
  const [, picked = ''] = /^(\d{4}-\d\d-\d\dT[\d:.]+)Z?$/.exec(value) ?? []
  return html`<div class="pair">
    <input
      id="${name}"
      name="${name}"
      aria-describedby="${name}.about"
      type="datetime-local"
      step="${picked.includes('.') ? 0.001 : 1}"
      value="${picked}"
    />
    <input
      name="${name}"
      aria-label="Or type a value"
      placeholder="or type one instead"
      autocomplete="off"
      value="${picked === '' && value}"
    />
  </div>`
}

/**
 * Returns an input's value as a user would type it. Returns undefined if the default applies. The worker validates the
 * value.
 */
export function valueIn(fields: Query, input: string, spec: InputSpec): Json | undefined {
  const all = fields.all(fieldName(input))
  // A typed time replaces a picked one.
  const text = all
    .filter(Boolean)
    .slice(spec.pick === 'time' ? -1 : 0)
    .join(',')
  if (all.length === 0 || text === presetOf(spec)) return undefined
  if (text === '') return spec.type === 'list' ? [] : spec.type === 'string' ? '' : undefined
  return spec.pick === 'time' && /T[\d:.]+$/.test(text) ? `${text}Z` : text
}
