import { z } from 'zod'
import { validName } from '../inventory/inventory-schema.ts'
import { mapValues, own } from '../util/json.ts'
import { fits } from '../util/wildcard.ts'
import { readShaped } from '../yaml/check-shape.ts'
import type { Checked } from '../yaml/problem.ts'
import { sortProblems } from '../yaml/source.ts'
import type { AlertTarget } from './alert.ts'
import { childOf, entriesOf, itemsOf, type YamlNode } from '../yaml/yaml-node.ts'
import { literalWarnings } from '../yaml/rewritten-values.ts'
import { alertsLike, builtInKinds } from '../systems.ts'

export type AlertLabels = Readonly<Record<string, string>>

const labelName = z.string().regex(/^[A-Za-z_][A-Za-z0-9_]*$/, {
  error: 'A label name can contain only letters, digits and "_".',
})
const plain = z.union([z.string(), z.number(), z.boolean()])
const runbookName = z.string().regex(/^[a-z][a-z0-9.-]*$/, { error: 'Invalid runbook name.' })
const secret = z.string().regex(/^(env|file):./, { error: 'Specify a secret as env:NAME or file:PATH.' })
const someLabels = z
  .record(labelName, z.string().min(1))
  .refine((labels) => Object.keys(labels).length > 0, { error: 'Specify at least one label.' })

const rule = z
  .strictObject({
    match: someLabels.describe('The labels that the alert must have. `*` matches any characters.'),
    runbook: runbookName
      .describe('The runbook to propose. Default: the remedy from the diagnosis.')
      .optional(),
    inputs: z
      .record(z.string(), z.union([plain, z.strictObject({ label: labelName })]))
      .describe('Inputs for that runbook: literal values or `{ label: NAME }`.')
      .optional(),
    unattended: z
      .array(runbookName)
      .describe('The runbooks that are allowed to start unattended.')
      .optional(),
  })
  .refine(({ runbook, inputs }) => runbook !== undefined || inputs === undefined, {
    error: '"inputs" requires "runbook".',
  })
  .refine(({ inputs = {} }) => Object.keys(inputs).every((name) => /^(?!cluster$)\w+$/.test(name)), {
    error: 'The keys of "inputs" must be input names other than "cluster", which comes from the alert.',
  })
  .refine(({ runbook, unattended = [] }) => unattended.every((name) => (runbook ?? name) === name), {
    error: 'This rule proposes only its "runbook", so "unattended" cannot list any other.',
  })

const silences = z
  .strictObject({
    alertmanagers: z
      .array(
        z.string().regex(/^https?:\/\/[^\s@/]+(\/\S*)?$/, {
          error: 'Expected a URL without credentials, such as http://alertmanager:9093.',
        }),
      )
      .min(1)
      .max(10)
      .describe('The Alertmanager URLs.'),
    token: secret.describe('A bearer token.').optional(),
    user: z.string().describe('The user for basic authentication.').optional(),
    password: secret.describe('The password for that user.').optional(),
    never: z.array(z.string().min(1)).describe('Additional alerts that are never silenced.').optional(),
  })
  .refine(({ token, user, password }) => !user === !password && !(token && user), {
    error: 'Specify either "token", or "user" and "password".',
  })

export const alertRulesSchema = z.strictObject({
  clusterLabel: labelName
    .default('cluster')
    .describe("The label whose value is the cluster's name in the inventory."),
  memberLabel: labelName
    .default('instance')
    .describe("The label that contains a member's address, host or name."),
  selectors: z
    .record(z.string().regex(validName, { error: 'Invalid cluster name.' }), someLabels)
    .default({})
    .describe('For each cluster, the labels that identify its alerts when no label contains its name.'),
  rules: z.array(rule).max(1000).default([]).describe('The first rule that matches an alert applies.'),
  silences: silences.describe("Where workers silence a member's alerts while a run disrupts it.").optional(),
})

/** Rules that determine which cluster an alert is about and how to respond to it. */
export type AlertRules = z.output<typeof alertRulesSchema>

export const defaultAlertRules: AlertRules = alertRulesSchema.parse({})

/** Parses the rules. Reports all problems at once. */
export function readAlertRules(file: string, text: string): Checked<AlertRules> {
  const shaped = readShaped(file, text, alertRulesSchema, 'the alert rules')
  if (!shaped.ok) return { ok: false, problems: sortProblems(shaped.problems) }
  const { source, root, value } = shaped
  const valuesIn = (map: YamlNode | undefined) => entriesOf(map).map(({ value }) => value)
  const matches = itemsOf(childOf(root, 'rules')).flatMap((one) => valuesIn(childOf(one, 'match')))
  const selectors = valuesIn(childOf(root, 'selectors')).flatMap(valuesIn)
  const warnings = [
    ...literalWarnings(
      source,
      matches,
      /\.[*+?]|[|^$\\]|^["']?[=!]?~|\[\w-\w/,
      'Only "*" is special here: use etcd* instead of etcd.*, and a separate rule for each alternative.',
    ),
    ...literalWarnings(
      source,
      selectors,
      /[*|^$\\]|\.[+?]|^["']?[=!]?~/,
      'Selectors match exact values only.',
    ),
  ]
  return { ok: true, value, ...(warnings.length > 0 && { warnings }) }
}

export type AlertRoute =
  | { readonly target: AlertTarget; readonly unattended: readonly string[] }
  | { readonly ignored: string }

const longestValue = 200

/** Returns the target of an alert, or the reason why it is ignored. */
export function routeAlert(labels: AlertLabels, all: AlertRules): AlertRoute {
  const valueOf = (name: string): string => own(labels, name) ?? ''
  const found = all.rules.find(({ match }) =>
    Object.entries(match).every(([name, pattern]) => valueOf(name) !== '' && fits(pattern, valueOf(name))),
  )
  if (found === undefined && !alertsLike(valueOf('alertname')))
    return { ignored: `It is not a standard ${builtInKinds.join(' or ')} alert, and no rule matches it.` }
  const selected = Object.entries(all.selectors).flatMap(([name, wanted]) =>
    Object.entries(wanted).every(([label, value]) => valueOf(label) === value) ? [name] : [],
  )
  if (selected.length > 1) return { ignored: `The selectors of ${selected.join(' and ')} all match it.` }
  const [cluster = valueOf(all.clusterLabel)] = selected
  if (cluster === '')
    return { ignored: `It has no "${all.clusterLabel}" label, and no selector identifies its cluster.` }
  if (cluster.length > longestValue || !validName.test(cluster))
    return { ignored: `Its "${all.clusterLabel}" label is not a valid cluster name.` }
  const { runbook, inputs: written = {}, unattended = [] } = found ?? {}
  if (runbook === undefined) return { target: { cluster }, unattended }
  const unfit = Object.values(written)
    .flatMap((value) => (typeof value === 'object' ? [value.label] : []))
    .find((label) => valueOf(label) === '' || valueOf(label).length > longestValue)
  if (unfit !== undefined)
    return { ignored: `${runbook} requires the label "${unfit}", with at most ${longestValue} characters.` }
  const inputs = mapValues(written, (value) =>
    typeof value === 'object' ? valueOf(value.label) : `${value}`,
  )
  return { target: { cluster, runbook, inputs }, unattended }
}

/** Returns the labels shared by all alerts of a cluster. */
export const labelsOfCluster = ({ selectors, clusterLabel }: AlertRules, cluster: string): AlertLabels =>
  own(selectors, cluster) ?? { [clusterLabel]: cluster }
