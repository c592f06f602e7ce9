import {
  clusterHosts,
  editHosts,
  nodeIn,
  type OtherTexts,
  quoted,
  refused,
  wordOf,
  type Edited,
} from './inventory-edit.ts'
import { childOf, itemsOf } from '../yaml/yaml-node.ts'

export interface Move {
  readonly cluster: string
  readonly member: string
  /** The new host: a spare of the cluster. */
  readonly to: string
}

/** Moves a member to a spare host in the text of an inventory. Its old host becomes a spare. */
export function moveMember(text: string, { cluster, member, to }: Move, others: OtherTexts = []): Edited {
  const found = clusterHosts(text, cluster)
  if ('ok' in found) return found
  const { root, entries, members, spares } = found
  const from = members[member]
  const host = childOf(entries.members.value, member)
  if (from === undefined || host === undefined)
    return refused(`the inventory has no member "${member}" in cluster "${cluster}"`)
  if (from === to) return { ok: true, text }
  if (nodeIn(root, others, ['hosts', to]) === undefined) return refused(`the inventory has no host "${to}"`)
  const spare = itemsOf(entries.spares?.value).find((item) => wordOf(item) === to)
  if (spare === undefined) return refused(`"${to}" is not a spare of cluster "${cluster}"`)
  const edits = [
    { range: host.range, text: quoted(to) },
    { range: spare.range, text: quoted(from) },
  ]
  return editHosts(text, edits, cluster, {
    ...found,
    members: { ...members, [member]: to },
    spares: spares.map((name) => (name === to ? from : name)),
  })
}
