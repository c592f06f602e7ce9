import { z } from 'zod'
import { clientUrl } from '../../../../dsl/etcd/layout.ts'
import { listed } from '../../../../dsl/util/near.ts'
import { isoTime } from '../../../../dsl/util/text.ts'
import { withBlanks } from '../../../common/blank.ts'
import { consequence, consequenceList } from '../../../common/consequence-schema.ts'
import { attempt } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { readOutput } from '../../access/host/ask.ts'
import { type ClusterScope, etcdHost } from '../../access/host/etcd-host.ts'
import { readMetricsPage } from '../../quorum/status/metrics.ts'
import { type PatroniCluster, patroniName } from '../patroni/state.ts'
import { readConnected } from './connections.ts'
import { endpointConsequences, endpointsOn } from './endpoints.ts'
import { statesOf } from './patroni-inspect.ts'
import { findRunningPatroni, readDeclared } from './patroni-servers.ts'

const names = z.array(z.string())

const output = z.strictObject({
  before: names.describe("The members' client URLs now"),
  after: names.describe('Their client URLs after the change'),
  connected: names.describe('For each URL that is retired, the addresses that are connected to it'),
  consequences: consequenceList,
  todo: names.describe('The tasks that remain for the operator after the change'),
  notice: z.string().describe('The consequences as one text; "" if no URL is retired'),
  patroni: names.describe('The primary and timeline of each Patroni cluster'),
  keepUntil: z
    .string()
    .describe('The time by which Patroni has learned a URL that stays; "" if there is no need to wait'),
})

export const clientsCheck = defineAction({
  name: 'etcd.clients',
  title: 'check which clients are affected',
  doc: 'Compares the client endpoints before and after a change, and lists the addresses that are connected to those that will be retired. These include the worker and the member itself. If Patroni is running, computes how long the old endpoints must stay. Changes nothing.',
  effect: 'read',
  needs: ['api', 'host'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    leaving: names.default([]).describe('The hosts that lose their member'),
    joining: names.default([]).describe('The hosts that get a member'),
    down: names.default([]).describe('Hosts that are known not to serve clients, and are not contacted'),
    readdressed: z
      .array(z.object({ host: z.string(), former: z.string(), address: z.string() }))
      .default([])
      .describe('The hosts that get a new address'),
  }),
  output,
  example: { cluster: 'demo', leaving: ['host-1'], joining: ['host-4'] },
  complete: (given) => withBlanks(output, given) ?? {},
  timeoutMs: 180_000,
  run: async ({ cluster: name, leaving, joining, down, readdressed }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const [scope, hosts] = [{ context, cluster }, Object.values(cluster.members)]
    const urlOf = (host: string, side: 'former' | 'address') => {
      const layout = layoutOn(cluster, host)
      return clientUrl({
        ...layout,
        address: readdressed.find((one) => one.host === host)?.[side] ?? layout.address,
      })
    }
    const staying = hosts.filter((host) => !leaving.includes(host))
    const before = hosts.map((host) => urlOf(host, 'former')).toSorted()
    const after = [
      ...staying.map((host) => urlOf(host, 'address')),
      ...endpointsOn(cluster, joining),
    ].toSorted()
    const isUp = (host: string) => !down.includes(host)
    const retiring = hosts.filter((host) => !after.includes(urlOf(host, 'former')))
    const [found, connected] = await Promise.all([
      hosts.some(isUp) ? findRunningPatroni(scope) : { endpoint: undefined, running: [], unknown: '' },
      Promise.all(
        retiring
          .filter(isUp)
          .map(async (host) => `${urlOf(host, 'former')}: ${await connectedText(scope, host)}`),
      ),
    ])
    const mayHavePatroni =
      found.unknown !== '' || found.running.length > 0 || (cluster.after.patroni ?? []).length > 0
    const consequences = [
      ...endpointConsequences(before, after),
      ...consequence(
        'note',
        'connected',
        connected.map((one) => `Connected to ${one}.`).join(' '),
        'connected clients',
      ),
      ...consequence('warning', 'patroni-unchecked', retiring.length > 0 && found.unknown),
      ...(mayHavePatroni && retiring.length > 0 ? await ofPatroni(scope, found.running, down) : []),
    ]
    return {
      ...{ before, after, connected, consequences },
      todo: [
        ...(retiring.length > 0
          ? [
              `Give clients that are not under "after" in the inventory the new endpoints: \`${after.join(',')}\``,
            ]
          : []),
        ...consequences.flatMap(({ kind, code, text }) =>
          kind === 'warning' && code !== 'no-endpoint-remains' ? text : [],
        ),
      ],
      notice: consequences.map(({ text }) => text).join(' '),
      patroni: statesOf(found),
      keepUntil: mayHavePatroni ? await findKeepUntil(scope, found.running, staying.filter(isUp)) : '',
    }
  },
})

async function connectedText({ context, cluster }: ClusterScope, host: string): Promise<string> {
  const read = await attempt(() => readConnected(etcdHost({ cluster, host }, context)))
  return 'why' in read ? `unknown (${read.why.replace(/\.$/, '')})` : listed(read.value, 30) || 'nobody'
}

async function ofPatroni(scope: ClusterScope, running: readonly PatroniCluster[], down: readonly string[]) {
  const files = scope.cluster.after.patroni ?? []
  const declared = await readDeclared(
    scope,
    files.filter(({ host }) => !down.includes(host)),
  )
  const fixed = declared.flatMap(({ host, config }) => (config?.usesProxies ? host : []))
  return [
    ...consequence(
      'warning',
      'patroni-undeclared',
      running.flatMap(({ servers }) => servers).length > files.length &&
        `Patroni (${listed(running.map(patroniName), 5)}) has servers that are not under after.patroni in the inventory. Update their etcd3.hosts before they restart.`,
      "update Patroni's etcd3.hosts yourself.",
    ),
    ...consequence(
      'warning',
      'patroni-fixed-hosts',
      fixed.length > 0 &&
        `Patroni on ${listed(fixed, 5)} has use_proxies set, so it does not learn new members. If it lists the members themselves, restart it before its last one goes.`,
      'Patroni does not learn new members.',
    ),
    ...consequence(
      'note',
      'patroni-learns',
      'An old endpoint stays until Patroni has had time to learn another: about six minutes with its default TTL, if no other member has been running that long.',
      'waiting for Patroni',
    ),
  ]
}

/**
 * Patroni reads etcd's member list every ten TTLs, so it knows any member that has been running for longer than that.
 * One more TTL covers its loop. Source: Patroni 4.1.6, `set_ttl` and `api_execute` in patroni/dcs/etcd.py.
 */
async function findKeepUntil(
  scope: ClusterScope,
  running: readonly PatroniCluster[],
  staying: readonly string[],
) {
  const neededSeconds = 11 * (Math.max(0, ...running.map(({ ttl }) => ttl)) || 30)
  const uptimes = await Promise.all(staying.map((host) => readUptime(scope, host)))
  const leftSeconds = neededSeconds - Math.max(0, ...uptimes)
  return leftSeconds > 0 ? isoTime(Date.now() + leftSeconds * 1000) : ''
}

/** Returns the seconds for which a member is known to have been running, by the clock of its host. */
async function readUptime({ context, cluster }: ClusterScope, host: string): Promise<number> {
  const started = /^process_start_time_seconds (\S+)$/m.exec(
    await readMetricsPage(context, cluster.name, host),
  )
  const now = started && (await attempt(() => readOutput(context.host(host), 'The time', 'date +%s', [])))
  return now && 'value' in now ? Number(now.value) - Number(started[1]) || 0 : 0
}
