import { z } from 'zod'
import { isLoopback, normalAddress } from '../../../../dsl/util/address.ts'
import { consequence, consequenceList } from '../../../common/consequence-schema.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { typed } from '../../../host/ssh/quote.ts'
import { readOutput } from '../../access/host/ask.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import {
  type PatroniCluster,
  patroniName,
  type PatroniServer,
  primaryText,
  scopeOf,
} from '../patroni/state.ts'
import { type DeclaredServer, findRunningPatroni, readDeclared } from './patroni-servers.ts'

export const patroniInspect = defineAction({
  name: 'patroni.inspect',
  title: "find Patroni's primaries",
  doc: 'Finds the running Patroni clusters by their keys, whether or not the inventory declares them. Examines at most 5,000 leases.',
  effect: 'read',
  needs: ['api'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The etcd cluster'),
    rebooting: z.array(z.string()).default([]).describe('Hosts that are about to be rebooted'),
  }),
  output: z.strictObject({
    states: z
      .array(z.string())
      .describe('The primary and timeline of each Patroni cluster, or why they are unknown'),
    consequences: consequenceList.describe(
      'A warning for each primary that is, or may be, on one of those hosts',
    ),
  }),
  example: { cluster: 'demo' },
  complete: (given) => ({ states: [], consequences: [], ...given }),
  run: async ({ cluster: name, rebooting }, context) => {
    const scope = { context, cluster: clusterNamed(context.inventory, name) }
    const found = await findRunningPatroni(scope)
    const warnings = await Promise.all(rebooting.map((host) => primariesOn(scope, host, found.running)))
    const unchecked = consequence('warning', 'patroni-unchecked', rebooting.length > 0 && found.unknown)
    return { states: statesOf(found), consequences: [...unchecked, ...warnings.flat().slice(0, 50)] }
  },
})

export const statesOf = ({ running, unknown }: Awaited<ReturnType<typeof findRunningPatroni>>): string[] =>
  unknown ? [unknown] : running.map((one) => `${patroniName(one)}: ${primaryText(one)}`)

async function primariesOn(scope: ClusterScope, host: string, running: readonly PatroniCluster[]) {
  const files = (scope.cluster.after.patroni ?? []).filter((file) => file.host === host)
  const declared = await readDeclared(scope, files)
  const warnings = running.flatMap((cluster) =>
    cluster.servers
      .filter(({ name, isPrimary }) => isPrimary || name === cluster.leader?.value.toString())
      .map(async (server) => {
        const file = declared.find(
          ({ config }) => config?.name === server.name && config.prefix === cluster.prefix,
        )
        if (!file && !(await hasAddressOf(scope, host, server))) return []
        const command = switchoverCommand(cluster.prefix, server.name, file)
        const text = `${host} runs ${server.name}, the PostgreSQL primary of ${patroniName(cluster)}. A reboot causes a failover. Switch over first: \`${command}\``
        return consequence(
          'warning',
          'patroni-primary',
          text,
          `PostgreSQL's primary is on ${host}. First run: ${command}`,
        )
      }),
  )
  const isUnseen = declared.some(
    ({ config }) => !running.some(({ prefix }) => prefix === (config?.prefix ?? prefix)),
  )
  return [
    ...(await Promise.all(warnings)).flat(),
    ...consequence(
      'warning',
      'patroni-unknown',
      isUnseen &&
        `${host} has a Patroni server whose role is unknown. If it is the primary, run \`patronictl switchover\` first.`,
    ),
  ]
}

/** With Citus, patronictl needs the group. Source: Patroni 4.1.4, `_do_failover_or_switchover` in patroni/ctl.py. */
export function switchoverCommand(
  prefix: string,
  leader: string,
  file?: Pick<DeclaredServer, 'path' | 'config'>,
) {
  const guessed = scopeOf(prefix)
  const words = file ? ['-c', file.path, 'switchover'] : ['switchover', guessed.scope]
  const group = file ? file.config?.group : guessed.group
  return typed(['patronictl', ...words, ...(group ? ['--group', group] : []), '--leader', leader])
}

/** Prints the host's own addresses and name, then the addresses of the names in its arguments. */
const addressScript = String.raw`
echo $(uname -n; hostname -I 2>/dev/null || ip -o address | awk '{ sub("/.*", "", $4); print $4 }')
echo $(for name; do getent ahosts -- "$name" | cut -d ' ' -f 1; done)
`

async function hasAddressOf(
  { context }: ClusterScope,
  name: string,
  { addresses }: PatroniServer,
): Promise<boolean> {
  const host = context.host(name)
  const remote = addresses.filter((address) => !isLoopback(address))
  // A server that advertises only loopback could be on any host.
  if (remote.length === 0) return true
  const printed = await readOutput(host, 'The addresses', addressScript, remote)
  const [own = [], resolved = []] = printed.split('\n').map((line) => line.split(' ').filter(Boolean))
  const ofHost = new Set([host.address, ...own].map(normalAddress))
  return [...remote, ...resolved].some((address) => isLoopback(address) || ofHost.has(normalAddress(address)))
}
