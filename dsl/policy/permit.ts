import type { Cluster } from '../inventory/inventory.ts'
import { clustersOfHost } from '../inventory/lock-rules.ts'
import { isSelected } from '../inventory/select-clusters.ts'
import type { RunLock } from '../program/lock.ts'
import type { Program } from '../program/program.ts'
import { hostsMatching, type SelectableHosts } from '../program/select-hosts.ts'
import { own, type Values } from '../util/json.ts'
import { listed } from '../util/near.ts'
import { fits } from '../util/wildcard.ts'
import { isAmong } from './person.ts'
import type { Policy } from './policy.ts'
import type { Ability, Grant, Requirement, RuleScope, StandingStart } from './rules.ts'
import { isInspection, showsHistory, systemOf } from '../systems.ts'

/** The part of an inventory that rules select from. */
export interface RuledInventory extends SelectableHosts {
  readonly clusters: Readonly<Record<string, Pick<Cluster, 'labels' | 'members' | 'spares' | 'leftOut'>>>
}

export const noInventory: RuledInventory = { hosts: {}, clusters: {} }

/** The runbook, clusters and hosts of a run. The hosts include the members of the clusters. */
export interface RunTarget {
  readonly runbook: string
  readonly clusters: readonly string[]
  readonly hosts: readonly string[]
}

export type Subject = { readonly person: string } | { readonly standing: StandingStart }

/**
 * A partial target. An omitted field means that the operation must be permitted for at least one value of that field.
 */
type SomeTarget = { readonly [Part in keyof RunTarget]?: RunTarget[Part] | undefined }

export type Wish = Subject & { readonly ability: Ability; readonly target: SomeTarget }

export type Permission =
  | { readonly ok: true; readonly rule: string }
  | { readonly ok: false; readonly why: string }

/** The runbook that represents the diagnosis of an incident in a policy's rules. */
export const inspection = systemOf().runbooks.inspect

/**
 * Makes the authorization decision for all channels. A single rule must match the whole target. There are no deny
 * rules, so rule order does not matter and narrowing a rule never permits more.
 */
export function permit(
  { roles, allow }: Pick<Policy, 'roles'> & { readonly allow: readonly Grant[] },
  wish: Wish,
  inventory: RuledInventory,
): Permission {
  const isFor = (rule: Grant): boolean =>
    'standing' in wish
      ? rule.standing?.includes(wish.standing) === true
      : rule.roles?.some((role) => isAmong(wish.person, own(roles, role) ?? [])) === true
  const theirs = allow.filter(isFor)
  const rule = theirs.find((one) => grants(one, wish) && coversTarget(one, wish.target, inventory))
  if (rule !== undefined) return { ok: true, rule: rule.name }
  const who = 'standing' in wish ? standingNames[wish.standing] : wish.person
  const rules =
    theirs.length === 0
      ? `No rule under "allow" in the policy applies to ${'standing' in wish ? 'it' : who}.`
      : `The policy only allows: ${listed(theirs.map(ruleText), 5)}.`
  return { ok: false, why: `${who} is not allowed to ${wishText(wish)}. ${rules}` }
}

/**
 * `run` implies `plan`, because starting a run shows its plan first. `look` allows the read-only inspection runbook,
 * and `plan` the history of the keys.
 */
const grants = ({ may }: Grant, { ability, target }: Wish): boolean =>
  may.includes(ability) ||
  (ability === 'plan' && may.includes('run')) ||
  (ability === 'run' && isInspection(target.runbook) && may.includes('look')) ||
  (ability === 'run' && showsHistory(target.runbook) && may.includes('plan'))

function coversTarget(rule: RuleScope, target: SomeTarget, inventory: RuledInventory): boolean {
  const within = (
    terms: readonly string[] | undefined,
    names: readonly string[] | undefined,
    is: Selector,
  ) => {
    if (terms === undefined || names === undefined) return true
    // A run that specifies no clusters or hosts could affect any of them.
    if (names.length === 0) return terms.includes('*') && !terms.some((term) => term.startsWith('!'))
    return names.every(is(terms, inventory))
  }
  return (
    fitsRunbook(rule, target) &&
    within(rule.clusters, target.clusters, clusterSelector) &&
    within(rule.hosts, target.hosts, hostSelector)
  )
}

const fitsRunbook = ({ runbooks }: RuleScope, { runbook }: SomeTarget): boolean =>
  runbooks === undefined || runbook === undefined || runbooks.some((one) => fits(one, runbook))

type Selector = (terms: readonly string[], inventory: RuledInventory) => (name: string) => boolean

/** A cluster missing from the inventory has unknown labels, so it never passes a rule that excludes by label. */
const clusterSelector: Selector =
  (terms, { clusters }) =>
  (name) => {
    const cluster = own(clusters, name)
    if (cluster === undefined && terms.some((term) => /^!.*=/.test(term))) return false
    return isSelected(terms, name, cluster?.labels ?? {})
  }

const hostSelector: Selector = (terms, inventory) => {
  const hostsOf = (some: readonly string[]) => new Set(some.flatMap((term) => hostsMatching(term, inventory)))
  const wanted = terms.filter((term) => !term.startsWith('!'))
  const included = hostsOf(wanted.length === 0 ? ['*'] : wanted)
  const excluded = hostsOf(terms.filter((term) => term.startsWith('!')))
  return (name) => included.has(name) && !excluded.has(name)
}

/** True if a rule that restricts runs applies to a target. One matching cluster or host is sufficient. */
export const restricts = (rule: RuleScope, target: RunTarget, inventory: RuledInventory): boolean =>
  fitsRunbook(rule, target) &&
  (!rule.clusters || target.clusters.some(clusterSelector(rule.clusters, inventory))) &&
  (!rule.hosts || target.hosts.some(hostSelector(rule.hosts, inventory)))

/** Returns the rules under `require` that apply to a run. */
export function requirementsFor(
  { require: rules = [] }: Policy,
  target: RunTarget,
  inventory: RuledInventory,
): readonly Requirement[] {
  return rules
    .filter((rule) => restricts(rule, target, inventory))
    .map(({ name, harm, roles, people }) => ({ name, harm, ...(roles && { roles }), people }))
}

/** Expands a target: adds the clusters that the given hosts belong to, and the member hosts of the given clusters. */
export function targetOf(
  { runbook, clusters: named = [], hosts = [] }: Pick<RunTarget, 'runbook'> & Partial<RunTarget>,
  inventory: RuledInventory,
): RunTarget {
  const owners = hosts.map((host) => clustersOfHost(inventory, host))
  // Several clusters may share a spare.
  const foreign = owners.filter((some) => !some.some((one) => named.includes(one)))
  const clusters = sorted([...named, ...foreign.flat()])
  const members = named.flatMap((name) => Object.values(own(inventory.clusters, name)?.members ?? {}))
  return { runbook, clusters, hosts: sorted([...hosts, ...members]) }
}

/** Returns the target of a run: whatever it locks, plus the clusters and hosts in its inputs. */
export function targetOfRun(
  run: { readonly program: Program; readonly inputs: Values; readonly lock?: RunLock | undefined },
  cluster: string | undefined,
  inventory: RuledInventory,
): RunTarget {
  const { program, inputs, lock } = run
  const given = (...types: readonly string[]): readonly string[] =>
    Object.entries(program.inputs)
      .flatMap(([name, { type }]) => (types.includes(type) ? [inputs[name]].flat() : []))
      .filter((value): value is string => typeof value === 'string' && value !== '')
  const clusters = [...(cluster === undefined ? [] : [cluster]), ...given('cluster')]
  const hosts = [...given('host', 'hosts'), ...(lock?.hosts ?? [])]
  return targetOf({ runbook: program.name, clusters, hosts }, inventory)
}

const sorted = (names: readonly string[]): readonly string[] => [...new Set(names)].toSorted()

const standingNames: Readonly<Record<StandingStart, string>> = {
  schedule: 'A schedule',
  alert: 'An alert',
  'continuous-backup': 'The continuous backup',
}

const verbs: Readonly<Record<Ability, string>> = {
  look: 'view runs of',
  plan: 'plan',
  run: 'run',
  decide: 'decide on runs of',
  override: 'override guards in',
}

/** Describes the requested operation: `run restart-member on prod`. */
export function wishText({ ability, target: { runbook, clusters = [], hosts = [] } }: Wish): string {
  const places = listed(clusters.length > 0 ? clusters : hosts, 5)
  return `${verbs[ability]} ${runbook ?? 'any runbook'}${places && ` on ${places}`}`
}

function ruleText({ name, may, runbooks, clusters, hosts }: Grant): string {
  const limits = Object.entries({ runbooks, clusters, hosts }).flatMap(([key, terms]) =>
    terms === undefined ? [] : [`; ${key} ${listed(terms, 5)}`],
  )
  return `"${name}" (${may.join(', ')}${limits.join('')})`
}
