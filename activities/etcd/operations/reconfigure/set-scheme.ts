import { z } from 'zod'
import {
  applyEdits,
  type Edited,
  insertBefore,
  nodeIn,
  type OtherTexts,
  refusedEdit,
  type Refused,
  rootOf,
  type TextEdit,
  unsafeLayout,
  wordsOf,
} from '../../../../dsl/inventory/inventory-edit.ts'
import { childOf, entriesOf, entryOf, wordOf, type YamlNode } from '../../../../dsl/yaml/yaml-node.ts'
import { defineAction } from '../../../engine/action/action.ts'
import {
  editedInventory,
  editInventory,
  editPreconditions,
  type InventoryEdit,
} from '../../../inventory/edit.ts'

export interface SchemeChange {
  readonly cluster: string
  readonly scheme: 'http' | 'https'
}

/**
 * Changes the scheme of a cluster in the text of an inventory. Updates existing settings on the cluster and its hosts.
 * If the cluster does not set a scheme and the default is different, adds the setting to the cluster.
 */
export function setScheme(text: string, { cluster, scheme }: SchemeChange, others: OtherTexts = []): Edited {
  const edits = editsFor(text, cluster, scheme, others)
  if ('ok' in edits) return edits
  const edited = applyEdits(text, edits)
  const missing = editsFor(edited, cluster, scheme, others)
  return 'ok' in missing || missing.length > 0 ? unsafeLayout : { ok: true, text: edited }
}

/** Returns the required edits, or none if the cluster already has the scheme. */
function editsFor(text: string, name: string, scheme: string, others: OtherTexts): TextEdit[] | Refused {
  const root = rootOf(text)
  if ('ok' in root) return root
  const here = childOf(childOf(root, 'clusters'), name)
  const cluster = nodeIn(root, others, ['clusters', name])
  if (cluster?.kind !== 'map') return refusedEdit(`the inventory has no cluster "${name}"`)
  const members = entriesOf(childOf(cluster, 'members')).map(({ value }) => wordOf(value))
  const hosts = [...members, ...wordsOf(entryOf(cluster, 'spares'))]
  const own = schemeOf(here)
  const settings = [own, ...hosts.map((host) => schemeOf(childOf(childOf(root, 'hosts'), host)))]
  const byDefault = schemeOf(nodeIn(root, others, ['defaults']))
  const isDefault = scheme === (byDefault === undefined ? 'http' : wordOf(byDefault))
  return [
    ...settings.flatMap((setting) =>
      setting === undefined || wordOf(setting) === scheme ? [] : [{ range: setting.range, text: scheme }],
    ),
    ...(here === undefined || own !== undefined || isDefault ? [] : addedScheme(text, here, scheme)),
  ]
}

const schemeOf = (node: YamlNode | undefined): YamlNode | undefined =>
  childOf(childOf(node, 'etcd'), 'scheme')

/** Inserts the setting before the first key of the cluster's `etcd`. If there is no `etcd`, adds one. */
function addedScheme(text: string, cluster: YamlNode, scheme: string): readonly TextEdit[] {
  const etcd = childOf(cluster, 'etcd')
  const hasSettings = entriesOf(etcd).length > 0
  const words = hasSettings ? `scheme: ${scheme}` : `etcd: { scheme: ${scheme} }`
  const node = hasSettings && etcd !== undefined ? etcd : cluster
  const [first] = entriesOf(node)
  return first === undefined ? [] : [insertBefore(text, node, first, words)]
}

const newScheme: InventoryEdit<Parameters<typeof setScheme>[1]> = {
  fact: ({ scheme }) => `its scheme is ${scheme}`,
  change: setScheme,
  parts: ({ clusters, hosts, defaults }, _, { name, members, spares }) => ({
    writes: [clusters[name], ...[...Object.values(members), ...spares].map((host) => hosts[host])],
    reads: [defaults],
  }),
}

export const inventoryScheme = defineAction({
  name: 'inventory.scheme',
  title: 'update the URL scheme in the inventory',
  doc: 'Sets the scheme of a cluster in the inventory file to https (TLS) or http. Preserves comments and formatting, and saves a copy of the previous file. Does nothing if the cluster already has that scheme.',
  effect: 'change',
  needs: [],
  subject: ['scheme', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    scheme: z.enum(['http', 'https']).describe('The scheme of client and peer URLs'),
  }),
  output: editedInventory,
  example: { cluster: 'demo', scheme: 'https' },
  preconditions: editPreconditions(newScheme, ['cluster', 'scheme']),
  run: (input, context) => editInventory(newScheme, input, context),
})
