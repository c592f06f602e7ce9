import { canonicalText } from '../util/canonical.ts'
import type { Values } from '../util/json.ts'
import { listed } from '../util/near.ts'

/** Decides each host's variables: its own come first, then those of its groups, then the defaults. */

interface WithVariables {
  readonly vars?: Values | undefined
}

type Group =
  | string[]
  | (WithVariables & {
      readonly hosts: readonly string[]
      readonly overrides?: readonly string[] | undefined
    })

interface VariableSources {
  readonly defaults?: WithVariables
  readonly hosts: Readonly<Record<string, WithVariables>>
  readonly groups: Readonly<Record<string, Group>>
}

/** A variable that the groups of a host set to different values, with nothing to decide between them. */
export interface VariableConflict {
  readonly host: string
  readonly variable: string
  readonly groups: readonly string[]
}

export interface HostVariables {
  /** Has no entry for a host that neither has nor inherits variables. */
  readonly byHost: ReadonlyMap<string, Values>
  readonly conflicts: readonly VariableConflict[]
}

/** One group's value for a variable. */
interface Setting {
  readonly group: string
  readonly overrides: readonly string[]
  readonly value: Values[string]
  readonly text: string
}

export const hostsOfGroup = (group: Group): readonly string[] => (Array.isArray(group) ? group : group.hosts)

export function hostVariables({ defaults, hosts, groups }: VariableSources): HostVariables {
  const settings = settingsByHost(groups)
  const byHost = new Map<string, Values>()
  const conflicts: VariableConflict[] = []
  for (const [host, { vars }] of Object.entries(hosts)) {
    const inherited = new Map(Object.entries(defaults?.vars ?? {}))
    for (const [variable, candidates] of settings.get(host) ?? []) {
      if (Object.hasOwn(vars ?? {}, variable)) continue
      const chosen = prevailing(candidates)
      if (chosen) inherited.set(variable, chosen.value)
      else conflicts.push({ host, variable, groups: candidates.map(({ group }) => group) })
    }
    if (vars || inherited.size > 0) byHost.set(host, { ...Object.fromEntries(inherited), ...vars })
  }
  return { byHost, conflicts }
}

/** Returns the settings that apply to each host, by variable. */
function settingsByHost(groups: VariableSources['groups']) {
  const byHost = new Map<string, Map<string, readonly Setting[]>>()
  for (const [group, source] of Object.entries(groups)) {
    if (Array.isArray(source)) continue
    const members = new Set(source.hosts)
    for (const [variable, value] of Object.entries(source.vars ?? {})) {
      const setting = { group, overrides: source.overrides ?? [], value, text: canonicalText(value) }
      for (const host of members) {
        const variables = byHost.get(host) ?? new Map<string, readonly Setting[]>()
        byHost.set(host, variables.set(variable, [...(variables.get(variable) ?? []), setting]))
      }
    }
  }
  return byHost
}

/** Returns the setting that overrides all that differ from it. The order of groups and files never decides. */
function prevailing(settings: readonly Setting[]): Setting | undefined {
  const [first, ...others] = settings.filter((one) =>
    settings.every(({ text, group }) => text === one.text || one.overrides.includes(group)),
  )
  return others.every(({ text }) => text === first?.text) ? first : undefined
}

export const describeConflict = ({ host, variable, groups }: VariableConflict) => ({
  message: `The groups ${listed(groups.map((name) => `"${name}"`))} set "${variable}" to different values for the host "${host}".`,
  hint: 'Set the variable on the host, or list the other groups under "overrides" in the one group whose value applies.',
})
