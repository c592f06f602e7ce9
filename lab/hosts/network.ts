import { spawn } from 'node:child_process'
import { z } from 'zod'
import { runCommand, collectOutput } from '../programs/run-command.ts'
import { labNames, labNetwork } from './names.ts'
import type { HostsLabRecord } from './record.ts'

/**
 * Creates the private network of a lab: a bridge on which this machine has the address `.1`. The hosts have no route to
 * other networks. An `unreachable` route outlives the bridge, so that late packets for the hosts never leave this
 * machine via the default route.
 */
export async function makeNetwork(lab: HostsLabRecord): Promise<void> {
  const { bridge } = labNames(lab.number)
  const { gateway, length, network } = labNetwork(lab)
  await ip('route', 'replace', 'unreachable', network, 'metric', WORST_METRIC)
  await ip('link', 'add', bridge, 'type', 'bridge')
  await ip('address', 'add', `${gateway}/${length}`, 'dev', bridge, ...(lab.ipv6 ? ['nodad'] : []))
  await ip('link', 'set', bridge, 'up')
}

/** Removes a lab's network. Idempotent, and safe to call from several processes at once. */
export async function removeNetwork(number: number): Promise<void> {
  const { bridge, linkPrefix, table } = labNames(number)
  // A busy kernel is slow to remove the interfaces of killed hosts. The next lab with this number must not find them.
  const left = (await links()).filter(({ ifname }) => ifname.startsWith(linkPrefix))
  for (const name of [...left.map(({ ifname }) => ifname), bridge]) await removeLink(name)
  await nft(`table bridge ${table}\ndelete table bridge ${table}\n`)
  for (const ipv6 of [false, true]) {
    const { network } = labNetwork({ number, ipv6 })
    const family = ipv6 ? '-6' : '-4'
    await removeIfThere(
      async () => (await ip(family, 'route', 'show', 'type', 'unreachable', network)).trim() !== '',
      () => ip(family, 'route', 'delete', 'unreachable', network, 'metric', WORST_METRIC),
    )
  }
}

/** Removes a network interface, if it exists. */
export function removeLink(name: string): Promise<void> {
  return removeIfThere(
    () => linkExists(name),
    () => ip('link', 'delete', name),
  )
}

/** Returns the lab numbers whose addresses or bridges are in use on this machine. */
export async function takenNumbers(): Promise<ReadonlySet<number>> {
  const routes = await ip('route', 'show', 'table', 'all')
  const used = [...routes.matchAll(/\b10\.87\.(\d+)\./g)].map(([, number]) => Number(number))
  const bridges = (await links()).flatMap(({ ifname }) => /^quorate-(\d+)$/.exec(ifname)?.[1] ?? [])
  return new Set([...used, ...bridges.map(Number)])
}

export async function linkExists(name: string): Promise<boolean> {
  return (await links()).some(({ ifname }) => ifname === name)
}

/** A rule that drops packets between two addresses. A missing address means any address. */
export const cutSchema = z.object({
  /** The host that was cut off. Healing this host removes the rule. */
  host: z.string(),
  from: z.string().optional(),
  to: z.string().optional(),
  /** Drops only TCP packets to or from these ports. */
  ports: z.array(z.int()).readonly().optional(),
})

export type Cut = z.output<typeof cutSchema>

/** Atomically replaces all of a lab's drop rules. The bridge drops the packets, so the hosts cannot see the rules. */
export async function setCuts(number: number, cuts: readonly Cut[]): Promise<void> {
  const { table } = labNames(number)
  const rules = cuts.flatMap(rulesOf).map((rule) => `    ${rule}\n`)
  const chains = ['forward', 'input', 'output'].map(
    (hook) =>
      `  chain ${hook} {\n    type filter hook ${hook} priority 0;\n    ${NEIGHBOURS}\n${rules.join('')}  }\n`,
  )
  // Deleting a missing table is an error, so the transaction creates the table before it deletes it.
  await nft(
    `table bridge ${table}\ndelete table bridge ${table}\ntable bridge ${table} {\n${chains.join('')}}\n`,
  )
}

const WORST_METRIC = '4000000'

/** Unlike ARP in IPv4, IPv6 neighbor discovery uses IP packets, which the drop rules must let through. */
const NEIGHBOURS = 'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept'

function rulesOf({ from, to, ports }: Cut): string[] {
  const family = (address: string): string => (address.includes(':') ? 'ip6' : 'ip')
  const addresses = [from && `${family(from)} saddr ${from}`, to && `${family(to)} daddr ${to}`]
    .filter(Boolean)
    .join(' ')
  if (ports === undefined) return [`${addresses} drop`]
  const list = `{ ${ports.join(', ')} }`
  return [`${addresses} tcp dport ${list} drop`, `${addresses} tcp sport ${list} drop`]
}

/** Removes a resource if it exists, tolerating another process removing it first. */
async function removeIfThere(isThere: () => Promise<boolean>, remove: () => Promise<unknown>): Promise<void> {
  if (!(await isThere())) return
  try {
    await remove()
  } catch (error) {
    if (await isThere()) throw error
  }
}

const linkList = z.array(z.object({ ifname: z.string() }))

/** Returns all network interfaces. If they change during the listing, `ip` adds a line of text to its JSON. */
async function links() {
  const output = await ip('-json', 'link', 'show')
  return linkList.parse(JSON.parse(output.replace(/^Dump was interrupted.*$/m, '')))
}

function ip(...args: readonly string[]): Promise<string> {
  return runCommand('ip', args, { timeoutMs: 10_000 })
}

async function nft(ruleset: string): Promise<void> {
  const { code, stderr } = await collectOutput(spawn('nft', ['-f', '-']), ruleset)
  if (code !== 0) throw new Error(`nft exited with code ${code}: ${stderr.trim()}`)
}
