import { isJsonMap, type Values } from '../util/json.ts'
import { toJson } from '../yaml/yaml-node.ts'
import { mapAt, withValue } from './cluster-facts.ts'
import { withContent } from './inventory-content.ts'
import { rootOf } from './inventory-edit.ts'
import type { Cluster, Host, Inventory } from './inventory.ts'
import { accessOf } from './sections.ts'

export interface AddedBackups {
  readonly text: string
  /** For each cluster that needed a destination: what was set up, and what to do next. */
  readonly notes: readonly string[]
}

/**
 * Gives these clusters backup destinations and a continuous backup, unless they name a destination. Other backup
 * settings stay. `inventory` is the parsed `text`.
 */
export function addBackups(text: string, inventory: Inventory, names: readonly string[]): AddedBackups {
  const root = rootOf(text)
  const written = 'ok' in root ? undefined : toJson(root)
  if (!isJsonMap(written)) return { text, notes: [] }
  let content: Values = written
  const notes: string[] = []
  for (const cluster of Object.values(inventory.clusters)) {
    const path = ['clusters', cluster.name, 'backup']
    const former = mapAt(content, path)
    const hasDestination = ['host', 'directory', 'places'].some((key) => key in former)
    if (!names.includes(cluster.name) || cluster.kind !== undefined || hasDestination) continue
    const hosts = storingHosts(cluster, inventory)
    if (hosts.length === 0) continue
    const places = hosts.map((host, at) => [
      at === 0 ? 'first' : 'second',
      { host: host.name, directory: directoryOn(host) },
    ])
    const continuous = former['continuous'] ?? true
    content = withValue(content, path, { ...former, places: Object.fromEntries(places), continuous })
    notes.push(noteOn(cluster.name, hosts, continuous === true))
  }
  if (notes.length === 0) return { text, notes }
  const edited = withContent(text, content)
  if ('text' in edited) return { text: edited.text, notes }
  const why = `No backup destination was added: ${edited.message}. Add one as \`quorate docs backups\` shows.`
  return { text, notes: [why] }
}

/** Returns up to two hosts with a login. Spares come first, because their disks hold no member. */
function storingHosts(cluster: Cluster, { hosts }: Inventory): readonly Host[] {
  const names = new Set([...cluster.spares, ...Object.values(cluster.members), accessOf(cluster).workHost])
  return [...names]
    .flatMap((name) => hosts[name ?? ''] ?? [])
    .filter(({ ssh }) => ssh.without !== 'none')
    .slice(0, 2)
}

const directoryOn = ({ workDir }: Host): string => `${workDir}/backups`

function noteOn(cluster: string, hosts: readonly Host[], isContinuous: boolean): string {
  const where = hosts.map((host) => `${directoryOn(host)} on ${host.name}`).join(' and ')
  const risk = hosts.length > 1 ? 'To survive the loss of the site' : 'They would be lost with that host'
  return [
    `Backups of ${cluster} go to ${where}.`,
    ...(isContinuous ? ['A running worker takes the first at once, and then stores every change.'] : []),
    `${risk}${hosts.length > 1 ? ',' : ', so'} add a bucket or a host elsewhere under clusters.${cluster}.backup.places. See \`quorate docs backups\`.`,
  ].join(' ')
}
