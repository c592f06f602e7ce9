import type { Program } from '../../dsl/program/program.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import { selectable } from '../../dsl/program/select-hosts.ts'
import { own } from '../../dsl/util/json.ts'
import type { Inputs } from '../message/grammar.ts'
import type { Message } from '../message/message.ts'
import type { GatewayFiles } from './gateway-parts.ts'
import type { Field } from './platform.ts'
import { type Line, linesOf, text, title } from '../../views/run/lines.ts'
import { isRequired } from '../../dsl/program/input-spec.ts'

type Inventory = Awaited<ReturnType<GatewayFiles['inventory']>>

/** Returns the missing required inputs, in the order that the runbook declares them. */
export const missingInputs = ({ inputs }: Program, given: Inputs): readonly string[] =>
  Object.entries(inputs).flatMap(([name, spec]) =>
    isRequired(spec) && (given[name] ?? '') === '' ? [name] : [],
  )

/** Converts a runbook's inputs to form fields, prefilled with the given values and the defaults. */
export const formFields = (program: Program, given: Inputs, inventory: Inventory): readonly Field[] =>
  Object.entries(program.inputs).map(([name, spec]) => ({
    name,
    hint: [spec.description, ...selectionHint(spec, inventory)].filter(Boolean).join(' · '),
    required: isRequired(spec),
    value: given[name] ?? defaultText(spec),
    options: optionsOf(spec, given, inventory),
  }))

/** A `hosts` input is a free-text field, because an option list would allow only one host. */
const selectionHint = ({ type }: InputSpec, inventory: Inventory): readonly string[] =>
  type === 'hosts' && inventory !== undefined ? [`Separate hosts with commas; ${selectable(inventory)}.`] : []

function defaultText({ type, default: preset }: InputSpec): string | undefined {
  if (preset === undefined || preset === null) return undefined
  if (type === 'hosts' && Array.isArray(preset)) return preset.join(',')
  return typeof preset === 'string' ? preset : JSON.stringify(preset)
}

/** Prompts for one input and lists its possible values. */
export function inputMessage(program: Program, name: string, given: Inputs, inventory: Inventory): Message {
  const spec = program.inputs[name]
  const options = spec === undefined ? [] : optionsOf(spec, given, inventory)
  const free =
    spec?.type === 'host' ? (own(inventory?.clusters ?? {}, given['cluster'] ?? '')?.spares ?? []) : []
  const others = options.filter((option) => !free.includes(option))
  // For a host input named "to", "which host?" is clearer than "which to?".
  const wanted =
    spec !== undefined && ['cluster', 'host', 'hosts', 'member'].includes(spec.type) ? spec.type : name
  return {
    lines: linesOf(
      title(`${program.title}: which ${wanted}?`),
      text({ kind: 'strong', text: name }, spec?.description ? `: ${spec.description}` : ''),
      free.length > 0 && optionsLine('Available: ', free),
      others.length > 0 && optionsLine(free.length > 0 ? 'In use: ' : 'One of ', others),
      ...(spec === undefined ? [] : selectionHint(spec, inventory)).map((hint) => text(hint)),
      text(answerInThread),
    ),
  }
}

export const answerInThread = 'Reply in this thread, or say "cancel".'

const MOST_OPTIONS = 30

function optionsLine(label: string, options: readonly string[]): Line {
  const names = options
    .slice(0, MOST_OPTIONS)
    .flatMap((name, at) => [at === 0 ? label : ', ', { kind: 'code' as const, text: name }])
  return text(
    ...names,
    options.length > MOST_OPTIONS
      ? `, and ${options.length - MOST_OPTIONS} more in the inventory or the runbook`
      : '',
  )
}

/** Returns the possible values of an input, or an empty list if they cannot be enumerated. */
function optionsOf(
  { type, values = [] }: InputSpec,
  { cluster = '' }: Inputs,
  inventory: Inventory,
): readonly string[] {
  const { clusters = {}, hosts = {} } = inventory ?? {}
  if (type === 'enum') return values
  if (type === 'boolean') return ['true', 'false']
  if (type === 'cluster') return Object.keys(clusters)
  const { spares, members: placed = {} } = own(clusters, cluster) ?? {}
  if (type === 'host')
    return spares === undefined ? Object.keys(hosts) : [...spares, ...Object.values(placed)]
  if (type !== 'member') return []
  // Until a cluster is specified, offer the members of all clusters.
  const within = Object.entries(clusters).filter(
    ([name]) => name === cluster || !Object.hasOwn(clusters, cluster),
  )
  return [...new Set(within.flatMap(([, { members }]) => Object.keys(members)))]
}
