import { z } from 'zod'
import { validName } from '../inventory/inventory-schema.ts'
import { mapValues, own } from '../util/json.ts'
import { fits } from '../util/wildcard.ts'
import { checkShape } from '../yaml/check-shape.ts'
import type { Checked } from '../yaml/problem.ts'
import { readYaml } from '../yaml/read-yaml.ts'
import { sortProblems } from '../yaml/source.ts'
import { type AlertTarget, isOfEtcd } from './alert.ts'
import { childOf, entriesOf, itemsOf, type YamlNode } from '../yaml/yaml-node.ts'
import { literalWarnings } from '../yaml/rewritten-values.ts'

export type AlertLabels = Readonly<Record<string, string>>

const labelName = z.string().regex(/^[A-Za-z_][A-Za-z0-9_]*$/, {
  error: 'The name of a label has only letters, digits and "_".',
})
const plain = z.union([z.string(), z.number(), z.boolean()])
const runbookName = z.string().regex(/^[a-z][a-z0-9.-]*$/, { error: 'This is not the name of a runbook.' })
const secret = z.string().regex(/^(env|file):./, { error: 'Write a secret as env:NAME or file:PATH.' })
const someLabels = z
  .record(labelName, z.string().min(1))
  .refine((labels) => Object.keys(labels).length > 0, { error: 'Name at least one label.' })

const rule = z
  .strictObject({
    match: someLabels.describe('The labels that the alert must have. `*` stands for any characters.'),
    runbook: runbookName.describe('The runbook to propose. Default: the cure of the diagnosis.').optional(),
    inputs: z
      .record(z.string(), z.union([plain, z.strictObject({ label: labelName })]))
      .describe('Inputs of that runbook: values, or `{ label: NAME }`.')
      .optional(),
    unattended: z.array(runbookName).describe('The runbooks that may start without a person.').optional(),
  })
  .refine(({ runbook, inputs }) => runbook !== undefined || inputs === undefined, {
    error: '"inputs" needs a "runbook".',
  })
  .refine(({ inputs = {} }) => Object.keys(inputs).every((name) => /^(?!cluster$)\w+$/.test(name)), {
    error: '"inputs" takes the names of inputs, but not "cluster": that comes from the alert.',
  })
  .refine(({ runbook, unattended = [] }) => unattended.every((name) => (runbook ?? name) === name), {
    error: 'This rule proposes only its "runbook", so "unattended" can name no other.',
  })

const silences = z
  .strictObject({
    alertmanagers: z
      .array(
        z.string().regex(/^https?:\/\/[^\s@/]+(\/\S*)?$/, {
          error: 'Write an address like http://alertmanager:9093, without a user.',
        }),
      )
      .min(1)
      .max(10)
      .describe('The addresses of the Alertmanagers.'),
    token: secret.describe('A bearer token.').optional(),
    user: z.string().describe('The user for basic authentication.').optional(),
    password: secret.describe('The password of that user.').optional(),
    never: z.array(z.string().min(1)).describe('More alerts that are never silenced.').optional(),
  })
  .refine(({ token, user, password }) => !user === !password && !(token && user), {
    error: 'Give either "token", or "user" and "password".',
  })

export const alertRulesSchema = z.strictObject({
  clusterLabel: labelName
    .default('cluster')
    .describe("The label whose value is the cluster's name in the inventory."),
  memberLabel: labelName.default('instance').describe("The label with a member's address, host or name."),
  selectors: z
    .record(z.string().regex(validName, { error: 'This is not the name of a cluster.' }), someLabels)
    .default({})
    .describe('By cluster, the labels of its alerts, where no label has its name.'),
  rules: z.array(rule).max(1000).default([]).describe('The first rule that matches an alert applies.'),
  silences: silences.describe("Where workers silence a member's alerts while a run disrupts it.").optional(),
})

/** Says which cluster an alert is about, and what answers it. */
export type AlertRules = z.output<typeof alertRulesSchema>

export const defaultAlertRules: AlertRules = alertRulesSchema.parse({})

/** Parses the rules. Reports all problems at once. */
export function readAlertRules(file: string, text: string): Checked<AlertRules> {
  const yaml = readYaml(file, text)
  if (!yaml.ok) return yaml
  const shaped = checkShape(yaml.value.source, yaml.value.root, alertRulesSchema, 'the rules for alerts')
  if (!shaped.ok) return { ok: false, problems: sortProblems(shaped.problems) }
  const { source, root } = yaml.value
  const valuesIn = (map: YamlNode | undefined) => entriesOf(map).map(({ value }) => value)
  const matches = itemsOf(childOf(root, 'rules')).flatMap((one) => valuesIn(childOf(one, 'match')))
  const selectors = valuesIn(childOf(root, 'selectors')).flatMap(valuesIn)
  const warnings = [
    ...literalWarnings(
      source,
      matches,
      /\.[*+?]|[|^$\\]|^["']?[=!]?~|\[\w-\w/,
      'Only "*" is special here: write etcd* for etcd.*, and one rule for each alternative.',
    ),
    ...literalWarnings(source, selectors, /[*|^$\\]|\.[+?]|^["']?[=!]?~/, 'A selector takes exact values.'),
  ]
  return { ...shaped, ...(warnings.length > 0 && { warnings }) }
}

export type AlertRoute =
  { readonly target: AlertTarget; readonly unattended: readonly string[] } | { readonly ignored: string }

const longestValue = 200

/** Returns the target of an alert, or says why it has none. */
export function routeAlert(labels: AlertLabels, all: AlertRules): AlertRoute {
  const valueOf = (name: string): string => own(labels, name) ?? ''
  const found = all.rules.find(({ match }) =>
    Object.entries(match).every(([name, pattern]) => valueOf(name) !== '' && fits(pattern, valueOf(name))),
  )
  if (found === undefined && !isOfEtcd(valueOf('alertname')))
    return { ignored: "It is not one of etcd's alerts, and no rule matches it." }
  const selected = Object.entries(all.selectors).flatMap(([name, wanted]) =>
    Object.entries(wanted).every(([label, value]) => valueOf(label) === value) ? [name] : [],
  )
  if (selected.length > 1) return { ignored: `The selectors of ${selected.join(' and ')} all match it.` }
  const [cluster = valueOf(all.clusterLabel)] = selected
  if (cluster === '')
    return { ignored: `It has no label "${all.clusterLabel}", and no selector names its cluster.` }
  if (cluster.length > longestValue || !validName.test(cluster))
    return { ignored: `Its label "${all.clusterLabel}" is not the name of a cluster.` }
  const { runbook, inputs: written = {}, unattended = [] } = found ?? {}
  if (runbook === undefined) return { target: { cluster }, unattended }
  const unfit = Object.values(written)
    .flatMap((value) => (typeof value === 'object' ? [value.label] : []))
    .find((label) => valueOf(label) === '' || valueOf(label).length > longestValue)
  if (unfit !== undefined)
    return { ignored: `${runbook} needs its label "${unfit}", with at most ${longestValue} characters.` }
  const inputs = mapValues(written, (value) =>
    typeof value === 'object' ? valueOf(value.label) : `${value}`,
  )
  return { target: { cluster, runbook, inputs }, unattended }
}

/** The labels that all alerts of a cluster have. */
export const labelsOfCluster = ({ selectors, clusterLabel }: AlertRules, cluster: string): AlertLabels =>
  own(selectors, cluster) ?? { [clusterLabel]: cluster }
