import { readYaml } from '../../../../dsl/yaml/read-yaml.ts'
import type { MapNode, YamlNode } from '../../../../dsl/yaml/yaml-node.ts'
import { ActionError } from '../../../common/failure.ts'
import { isBoolean, isDuration, isNumber } from './flag-kinds.ts'
import { goDurationText, nanoseconds } from './go-duration.ts'
import type { Found, SettingChanges } from './settings-text.ts'
import { withYamlValue } from './yaml-edit.ts'
import { flagAt, whyNotInYaml, yamlKeyPath, type YamlKeyPath } from './yaml-places.ts'

/**
 * Parses etcd's YAML configuration file. A member started with this file ignores flags and environment variables.
 * Source: etcd 3.4 to 3.7, `embed.Config` and `configYAML`; `etcd.conf.yml.sample`.
 */
export function yamlSettings(text: string): ReadonlyMap<string, Found> {
  const root = rootOf(text)
  return new Map(root ? settingsAt(root, []) : [])
}

/** Applies setting changes, preserving comments, order and all other keys. */
export function withYamlSettings(text: string, changes: SettingChanges): string {
  const present = yamlSettings(text)
  const needed = Object.entries(changes).filter(
    ([flag, value]) => (present.get(flag)?.value ?? null) !== value,
  )
  return needed.reduce((result, [flag, value]) => {
    const place = yamlKeyPath(flag)
    if (!place)
      throw new ActionError(`${flag} cannot be set in the configuration file: ${whyNotInYaml(flag)}.`)
    return withYamlValue(result, rootOf(result), place, value === null ? null : yamlValue(flag, value))
  }, text)
}

function rootOf(text: string): MapNode | undefined {
  const yaml = readYaml('etcd', text)
  if (yaml.ok) {
    const { root } = yaml.value
    if (root.kind === 'map') return root
    throw new ActionError('The etcd configuration is valid YAML but is not a map of settings.')
  }
  const [problem] = yaml.problems
  if (problem?.code === 'EMPTY_FILE') return undefined
  throw new ActionError(
    `The etcd configuration is not valid YAML: line ${problem?.from.line ?? 1}: ${problem?.message ?? 'parsing failed.'}`,
  )
}

function settingsAt({ entries }: MapNode, path: YamlKeyPath): readonly (readonly [string, Found])[] {
  return entries.flatMap(({ key, value }) => {
    const place = [...path, key]
    if (value.kind === 'map') return settingsAt(value, place)
    const flag = flagAt(place)
    const text = flag === undefined ? undefined : flagValue(flag, value)
    return flag === undefined || text === undefined
      ? []
      : [[flag, { value: text, way: 'file', open: false }] as const]
  })
}

function flagValue(flag: string, node: Exclude<YamlNode, MapNode>): string | undefined {
  if (node.kind === 'list')
    return node.items.map((item) => (item.kind === 'scalar' ? String(item.value ?? '') : '')).join(',')
  if (node.value === null) return undefined
  if (typeof node.value === 'number' && isDuration(flag)) return goDurationText(node.value)
  return node.style === 'plain' ? asBoolean(String(node.value)) : String(node.value)
}

/** Converts `yes`, `on`, `no` and `off`, which are booleans in YAML 1.1, the version that etcd reads. */
function asBoolean(text: string): string {
  if (/^(yes|on|y)$/i.test(text)) return 'true'
  return /^(no|off|n)$/i.test(text) ? 'false' : text
}

const lists: ReadonlySet<string> = new Set([
  'cipher-suites',
  'log-outputs',
  'discovery-endpoints',
  'client-cert-allowed-hostname',
  'peer-cert-allowed-cn',
  'peer-cert-allowed-hostname',
])

function yamlValue(flag: string, value: string): string {
  const items = value.split(',').map((item) => JSON.stringify(item))
  if (lists.has(flag)) return `[${items.join(', ')}]`
  const duration = isDuration(flag) ? nanoseconds(value) : undefined
  if (duration !== undefined) return String(duration)
  // etcd rejects quoted booleans and numbers.
  if ((isBoolean(flag) && /^(true|false)$/.test(value)) || (isNumber(flag) && /^\d{1,19}$/.test(value)))
    return value
  const plain = /^[A-Za-z/][\w/.:=@+-]*$/.test(value) && !value.endsWith(':')
  return plain && !/^(true|false|null|yes|no|on|off|y|n)$/i.test(value) ? value : JSON.stringify(value)
}
