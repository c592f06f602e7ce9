import { isIP } from 'node:net'
import { plainName } from '../../../host/files/shell-functions.ts'

/** A redirect from a peer's old address to its new one. */
export interface Redirected {
  readonly former: string
  readonly address: string
  readonly port: number
}

/** Returns the name of the nftables table, which is used in both the ip and ip6 families. */
export const nftablesTable = (cluster: string): string =>
  `quorate_readdress_${plainName(cluster).replace(/[.-]/g, '_')}`

/**
 * Returns an nftables script that replaces Quorate's tables in one transaction. The `prerouting` chain is for etcd in a
 * container with its own network.
 * Source: nft(8), "nat" chains and `dnat`.
 */
export function redirectRules(cluster: string, redirected: readonly Redirected[]): string {
  return [4, 6].map((version) => familyRules(cluster, version, redirected)).join('')
}

function familyRules(cluster: string, version: number, redirected: readonly Redirected[]): string {
  const family = version === 4 ? 'ip' : 'ip6'
  const table = `${family} ${nftablesTable(cluster)}`
  const rules = redirected
    .filter(({ former }) => isIP(former) === version)
    .map(
      ({ former, address, port }) => `    ${family} daddr ${former} tcp dport ${port} dnat to ${address}\n`,
    )
  const chains = ['output', 'prerouting'].map(
    (hook) =>
      `  chain ${hook} {\n    type nat hook ${hook} priority -100; policy accept;\n${rules.join('')}  }\n`,
  )
  const none = `table ${table}\ndelete table ${table}\n`
  return rules.length === 0 ? none : `${none}table ${table} {\n${chains.join('')}}\n`
}
