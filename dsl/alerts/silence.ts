import type { Cluster, Inventory } from '../inventory/inventory.ts'
import { bracketed } from '../util/address.ts'
import { own } from '../util/json.ts'
import { type AlertRules, labelsOfCluster } from './rules.ts'
import { systemOf } from '../systems.ts'
import { endpointsOf } from '../inventory/sections.ts'

/**
 * An Alertmanager silence matcher. Regular expressions must match the entire value. Source:
 * https://github.com/prometheus/alertmanager/blob/main/api/v2/openapi.yaml.
 */
export interface SilenceMatcher {
  readonly name: string
  readonly value: string
  readonly isRegex: boolean
  readonly isEqual: boolean
}

const quoted = (text: string): string => text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&')

/**
 * Returns the matchers for one member's silences. The first silence covers alerts that identify the member. The second
 * covers the standard alert that identifies no member. Neither matches alerts about quorum.
 */
export function silencesFor(
  rules: AlertRules,
  { hosts }: Inventory,
  cluster: Cluster,
  host: string,
): readonly (readonly SilenceMatcher[])[] {
  const addressesOf = (name: string): readonly string[] => {
    const { address, clientAddress } = own(endpointsOf(cluster), name) ?? {}
    return [own(hosts, name)?.address, address, clientAddress].filter((one) => one !== undefined)
  }
  const members = Object.entries(cluster.members)
  const shared = new Set(members.flatMap(([, on]) => (on === host ? [] : addressesOf(on))))
  const clientPort = own(endpointsOf(cluster), host)?.clientPort
  const names = [host, ...members.flatMap(([member, on]) => (on === host ? [member] : []))]
  const ways = [
    ...names.map((name) => `${quoted(name)}(:[0-9]+)?`),
    ...addressesOf(host).flatMap((address) => {
      if (!shared.has(address)) return `${quoted(bracketed(address))}(:[0-9]+)?`
      return clientPort === undefined ? [] : `${quoted(bracketed(address))}:${clientPort}`
    }),
  ]
  const never = (rules.silences?.never ?? []).map((name) => name.split('*').map(quoted).join('.*'))
  const common = [
    ...Object.entries(labelsOfCluster(rules, cluster.name)).map(([name, value]) => matcher(name, value)),
    { ...matcher('alertname', [aboutQuorum, ...never].join('|')), isRegex: true, isEqual: false },
  ]
  const { memberDown } = systemOf(cluster).alerts ?? {}
  return [
    [...common, { ...matcher(rules.memberLabel, [...new Set(ways)].join('|')), isRegex: true }],
    ...(memberDown ? [[...common, matcher('alertname', memberDown), matcher(rules.memberLabel, '')]] : []),
  ]
}

const aboutQuorum = '(?i:.*(quorum|leader|insufficient|majority).*)'

const matcher = (name: string, value: string): SilenceMatcher => ({
  name,
  value,
  isRegex: false,
  isEqual: true,
})
