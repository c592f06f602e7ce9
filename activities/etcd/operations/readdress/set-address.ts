import {
  applyEdits,
  type Edited,
  quoted,
  refusedEdit,
  rootOf,
  unsafeLayout,
} from '../../../../dsl/inventory/inventory-edit.ts'
import { childOf, wordOf, type YamlNode } from '../../../../dsl/yaml/yaml-node.ts'

export interface AddressChange {
  readonly host: string
  /** The new address for peers and clients. */
  readonly address: string
}

/** Changes the address of a host in the text of an inventory. If the host sets `etcd.address`, only that changes. */
export function setAddress(text: string, { host, address }: AddressChange): Edited {
  const root = rootOf(text)
  if ('ok' in root) return root
  const node = addressOf(root, host)
  if (node === undefined) return refusedEdit(`the inventory has no host "${host}" with an address`)
  if (wordOf(node) === address) return { ok: true, text }
  const edited = applyEdits(text, [{ range: node.range, text: quoted(address) }])
  const again = rootOf(edited)
  const found = 'ok' in again ? undefined : addressOf(again, host)
  return found !== undefined && wordOf(found) === address ? { ok: true, text: edited } : unsafeLayout
}

function addressOf(root: YamlNode, name: string): YamlNode | undefined {
  const host = childOf(childOf(root, 'hosts'), name)
  return childOf(childOf(host, 'etcd'), 'address') ?? childOf(host, 'address')
}
