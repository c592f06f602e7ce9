import { isMap, isScalar, isSeq, parseDocument, type YAMLMap, type YAMLSeq } from 'yaml'
import { comparable } from '../../../../dsl/util/address.ts'
import { type Edited, refusedEdit } from '../../../../dsl/inventory/inventory-edit.ts'

interface TargetsRequest {
  readonly cluster: string
  /** Each is `ADDRESS:PORT`. */
  readonly targets: readonly string[]
  /** Possible targets of former members. An unlabelled group that lists any of these belongs to this cluster. */
  readonly formerTargets: readonly string[]
}

/**
 * Edits a Prometheus target file (file_sd, JSON or YAML) so that the cluster's group has exactly the given targets.
 * Uses the group with the `etcd_cluster` label or, failing that, a group that lists a member; otherwise adds a new
 * group. Preserves the group's labels and all other groups. Idempotent.
 * Source: Prometheus' configuration reference, `file_sd_config`.
 */
export function withTargets(text: string, format: 'json' | 'yaml', asked: TargetsRequest): Edited {
  if (text.trim() === '') return { ok: true, text: wholeFile(format, asked) }
  const document = parseDocument(text, format === 'json' ? { schema: 'json' } : {})
  const [broken] = document.errors
  const groups = document.contents
  if (broken !== undefined)
    return refusedEdit(`it is not valid ${format.toUpperCase()} (${broken.message.split('\n')[0]})`)
  if (groups === null) return { ok: true, text: text + wholeFile(format, asked) }
  if (!isSeq(groups)) return refusedEdit('it is not a list of target groups')
  const list = groupOf(groups, asked)
  return { ok: true, text: list === undefined ? withGroup(text, groups, asked) : inPlace(text, list, asked) }
}

function wholeFile(format: 'json' | 'yaml', { cluster, targets }: TargetsRequest): string {
  const group = { targets, labels: { [label]: cluster } }
  if (format === 'json') return `${JSON.stringify([group], null, 2)}\n`
  return `- targets: ${flowList(targets)}\n  labels: { ${label}: ${JSON.stringify(cluster)} }\n`
}

const label = 'etcd_cluster'

/** Finds the list of targets in the cluster's group. */
function groupOf(groups: YAMLSeq, { cluster, targets, formerTargets }: TargetsRequest): YAMLSeq | undefined {
  const maps = groups.items.filter(isMap)
  const known = new Set([...targets, ...formerTargets])
  const labelled = maps.find((group) => group.getIn(['labels', label]) === cluster)
  const listed = maps.find(
    (group) =>
      group.getIn(['labels', label]) === undefined && targetsOf(group).some((target) => known.has(target)),
  )
  const list = (labelled ?? listed)?.get('targets')
  return isSeq(list) ? list : undefined
}

function targetsOf(group: YAMLMap): readonly string[] {
  const list = group.get('targets')
  if (!isSeq(list)) return []
  return list.items.flatMap((item) =>
    isScalar(item) && typeof item.value === 'string' ? [comparable(item.value)] : [],
  )
}

/** Replaces the targets in a list. Remaining targets keep their order. */
function inPlace(text: string, list: YAMLSeq, { targets }: TargetsRequest): string {
  const present = list.items.flatMap((item) => (isScalar(item) ? [String(item.value)] : []))
  const kept = present.filter((target) => targets.includes(target))
  const wanted = [...kept, ...targets.filter((target) => !kept.includes(target))]
  if (!list.range || wanted.join() === present.join()) return text
  const [start, end] = list.range
  if (list.flow) return text.slice(0, start) + flowList(wanted) + text.slice(end)
  const indent = ' '.repeat(start - (text.lastIndexOf('\n', start - 1) + 1))
  return text.slice(0, start) + wanted.map((target) => `- '${target}'\n`).join(indent) + text.slice(end)
}

function withGroup(text: string, groups: YAMLSeq, { cluster, targets }: TargetsRequest): string {
  const group = `{ "targets": ${flowList(targets)}, "labels": { "${label}": ${JSON.stringify(cluster)} } }`
  if (!groups.range) return text
  const [start, end] = groups.range
  if (!groups.flow) {
    const indent = ' '.repeat(start - (text.lastIndexOf('\n', start - 1) + 1))
    const gap = text.slice(0, end).endsWith('\n') ? '' : '\n'
    return `${text.slice(0, end)}${gap}${indent}- ${group}\n${text.slice(end)}`
  }
  const close = text.lastIndexOf(']', end)
  const inner = text.slice(0, close).trimEnd()
  return `${inner}${groups.items.length === 0 ? '' : ','}\n  ${group}\n${text.slice(close)}`
}

function flowList(targets: readonly string[]): string {
  return `[${targets.map((target) => JSON.stringify(target)).join(', ')}]`
}
