import { once } from 'node:events'
import { connect } from 'node:net'
import { z } from 'zod'
import { isLoopback } from '../../../../dsl/util/address.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { ActionError, UnknownOutcomeError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { editHostFile, readHostFile } from './host-file.ts'
import { readMembers } from './members.ts'
import { noRules, portRules } from './nftables.ts'
import {
  afterChange,
  type ChangeOnHost,
  ErrorForAllHosts,
  forEachOf,
  type FileOutcome,
  notConfigured,
  outcome,
} from './outcome.ts'
import { oneCluster } from './preconditions.ts'
import { readSources } from './sources.ts'
import { resolveOnHost } from '../../../host/inspect/resolve.ts'
import type { AfterSteps } from '../../../../dsl/etcd/layout.ts'

export const firewallPorts = defineAction({
  name: 'firewall.ports',
  title: "open etcd's ports to peers and clients",
  doc: "Restricts access to etcd's ports on every member's host with a dedicated nftables table, as configured under after.firewall in the inventory. All hosts of the cluster, including spares, can reach the peer and client ports, even if they connect from a different source address. The clients listed in the inventory can reach the client port. All other traffic to these ports is blocked, including on ports published by a container. A host that has these rules but no longer runs a member blocks all clients. The table never allows traffic that other tables drop. If the new rules block this worker from a client port that was reachable before, they are reverted. Does nothing if the rules are up to date or the inventory has no after.firewall.",
  needs: ['api', 'host'],
  ...afterChange,
  input: afterChange.input.extend({
    planned: z
      .boolean()
      .default(false)
      .describe('Use the members listed in the inventory, for a cluster that is not running yet'),
    also: z
      .array(z.string())
      .default([])
      .describe('Additional peer addresses to allow during an address change'),
  }),
  timeoutMs: 300_000,
  appliesTo: ({ after }) => after.firewall !== undefined,
  preconditions: [oneCluster(({ after }) => after.firewall !== undefined)],
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const { firewall } = cluster.after
    if (firewall === undefined) return notConfigured
    const members = asked.planned ? undefined : await readMembers(cluster, context)
    const hosts = members?.flatMap(({ host }) => host ?? []) ?? Object.values(cluster.members)
    const strangers =
      members?.flatMap(({ host, peerAddresses }) => (host === undefined ? peerAddresses : [])) ?? []
    // Spares are included because their connectivity is checked before they host a member.
    const known = Object.values(cluster.etcd).map(({ address }) => address)
    const peers = [...known, ...strangers, ...asked.also].filter((peer) => !isLoopback(peer))
    const sources = await readSources(cluster, peers, context)
    const job: Job = { cluster, firewall, context, peers: [...peers, ...sources] }
    const done = await forEachOf(hosts, (host) => ruleHost(job, host, true))
    const others = Object.keys(cluster.etcd).filter((host) => !hosts.includes(host))
    for (const host of others) done.push(...(await closeFormer(job, host)))
    return outcome(done)
  },
})

interface Job {
  /** Names or addresses of all possible peers. */
  readonly peers: readonly string[]
  readonly cluster: Cluster
  readonly firewall: NonNullable<AfterSteps['firewall']>
  readonly context: ActionContext
}

async function ruleHost(job: Job, host: string, serves: boolean): Promise<ChangeOnHost> {
  const { cluster, firewall, context } = job
  const { path, reload, clients } = firewall
  const { address, clientPort, peerPort } = layoutOn(cluster, host)
  const peers = await resolveOnHost(context.host(host), job.peers)
  const text = portRules({ cluster: cluster.name, serves, peers, clients, clientPort, peerPort })
  const former = await readHostFile(context.host(host), { path })
  const place = { host, path, create: true, check: ['nft', '-c', '-f'], reload }
  const open = serves && former.text !== text && (await reaches(address, clientPort))
  const change = await editHostFile(context, { ...place, edit: () => ({ ok: true, text }) })
  if (!open || (await reaches(address, clientPort))) return change
  const before = former.text ?? noRules(cluster.name)
  await editHostFile(context, { ...place, edit: () => ({ ok: true, text: before }) })
  throw new ErrorForAllHosts(
    `The new rules blocked this worker from client port ${clientPort} on ${host}, so they were reverted. Add the worker's address to after.firewall.clients of ${cluster.name} in the inventory, then retry.`,
  )
}

/** Blocks clients on a host that has rules but no member. An unreachable host is reported but is not an error. */
async function closeFormer(job: Job, host: string): Promise<readonly FileOutcome[]> {
  const { path } = job.firewall
  try {
    const { text } = await readHostFile(job.context.host(host), { path })
    return text === undefined ? [] : [await ruleHost(job, host, false)]
  } catch (error) {
    if (!(error instanceof ActionError || error instanceof UnknownOutcomeError)) throw error
    const note = `The host has no member, but its firewall may still allow clients: ${error.message}`
    return [{ host, path, changed: false, note, isSkipped: true }]
  }
}

/** Returns true if this worker can connect to a port. */
async function reaches(address: string, port: number): Promise<boolean> {
  const socket = connect({ host: address, port })
  const connected = once(socket, 'connect', { signal: AbortSignal.timeout(3000) })
  return connected.then(Boolean, () => false).finally(() => socket.destroy())
}
