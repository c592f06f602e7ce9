import { knownKeys } from '../../activities/host/ssh/known-hosts.ts'
import type { Host, Inventory } from '../../dsl/inventory/inventory.ts'
import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { bareAddress } from '../../dsl/util/address.ts'
import { cached } from '../../dsl/util/cached.ts'
import { own } from '../../dsl/util/json.ts'
import { readChanged, type ReadFile } from './files.ts'

/**
 * A run that changes a host's address can add the host key to only one known_hosts file. If a worker's file has no
 * entry for the new address, the host must present the key listed for a former address. Keys never come from the audit
 * log.
 */

/** Returns a function that sets `keyOf` on hosts known only by a former address. Cached until the files change. */
export function formerKeys(): (inventory: Inventory, changes: readonly KeptChange[]) => Inventory {
  let files: ReadonlyMap<string, ReadFile> = new Map()
  let last: { readonly given: readonly unknown[]; readonly result: Inventory } | undefined
  return (inventory, changes) => {
    const moved = [...formerAddresses(changes)].flatMap(([name, addresses]) => {
      const host = own(inventory.hosts, name)
      return host !== undefined && addresses.includes(host.address) ? [{ host, addresses }] : []
    })
    if (moved.length === 0) return inventory
    files = readable(new Set(moved.map(({ host }) => host.ssh.knownHosts)), files)
    const given = [inventory, changes, ...[...files.values()].map(({ content }) => content)]
    if (last?.given.length === given.length && last.given.every((one, at) => one === given[at]))
      return last.result
    const changed = moved.flatMap(({ host, addresses }): (readonly [string, Host])[] => {
      const text = files.get(host.ssh.knownHosts)?.content.text ?? ''
      const isKnown = (address: string): boolean => knownKeys(text, address, host.ssh.port).length > 0
      const keyOf = isKnown(host.address) ? undefined : addresses.findLast(isKnown)
      return keyOf === undefined ? [] : [[host.name, { ...host, ssh: { ...host.ssh, keyOf } }]]
    })
    const hosts = { ...inventory.hosts, ...Object.fromEntries(changed) }
    last = { given, result: changed.length === 0 ? inventory : { ...inventory, hosts } }
    return last.result
  }
}

/** The addresses that each host has had, oldest first. */
const formerAddresses = cached((changes: readonly KeptChange[]): ReadonlyMap<string, readonly string[]> => {
  const found = new Map<string, readonly string[]>()
  for (const { of, name, from, to } of changes.flatMap(({ facts }) => facts))
    if (of === 'address' && from !== null && to !== null)
      found.set(name, [...(found.get(name) ?? []), bareAddress(from), bareAddress(to)])
  return found
})

/** Skips unreadable files. The error is reported when connecting to the host. */
const readable = (paths: ReadonlySet<string>, before: ReadonlyMap<string, ReadFile>) =>
  new Map(
    [...paths].flatMap((path) => {
      try {
        return [...readChanged([path], before)]
      } catch {
        return []
      }
    }),
  )
