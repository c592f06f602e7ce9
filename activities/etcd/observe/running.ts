import { timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { oneLine } from '../../../dsl/util/text.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { attempt } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import type { Inspection } from '../inspect/inspection.ts'
import { findProcessFault, findProxy } from '../inspect/process-state.ts'
import { latestLines, messageIn, timeIn } from '../managers/exit-cause.ts'
import { readLog } from '../managers/last-start.ts'
import type { ObservedHost, Running } from './observation.ts'

/** Finds out what is wrong with the members whose etcd runs. Leaves out those that are well. */
export async function examineRunning(
  context: ActionContext,
  cluster: Cluster,
  { etcd, hosts }: { readonly etcd: Inspection; readonly hosts: readonly ObservedHost[] },
): Promise<readonly { readonly seen: Running; readonly unknown: readonly string[] }[]> {
  const running = hosts.filter(({ member, service }) => member !== '' && service === 'running')
  const all = running.map(async ({ member, host: name }) => {
    const [host, layout] = [context.host(name), layoutOn(cluster, name)]
    const isHealthy = etcd.byName[member]?.healthy === true
    const closed = isHealthy ? await whyClosed(context, cluster.name, member, name) : ''
    if (isHealthy && closed === '') return []
    const [process, proxy, log] = await Promise.all([
      attempt(() => findProcessFault(host, layout.dataDir)),
      attempt(() => findProxy(host, layout.dataDir)),
      readLog(host, layout.service, 2),
    ])
    const cause = 'value' in process ? (process.value?.why ?? '') : ''
    const hints = ['value' in log ? warningsIn(name, log.value) : '', 'value' in proxy ? proxy.value : '']
    const failed = new Set([process, proxy, log].flatMap((read) => ('why' in read ? read.why : [])))
    return {
      seen: { host: name, closed, cause, warnings: hints.join(' ').trim() },
      unknown: [...failed].map((why) => `What troubles etcd on ${name}. ${why}`),
    }
  })
  return (await Promise.all(all)).flat()
}

/** The worker's connections stay open, so they outlast a lost certificate, a new firewall rule or a lack of descriptors. */
async function whyClosed(context: ActionContext, cluster: string, member: string, host: string) {
  const options = {
    anew: true,
    timeoutMs: timeoutsOf(context.inventory.clusters[cluster]).patient,
    signal: context.signal,
  }
  const asked = await attempt(() => context.cluster(cluster).endpoint(host).status(options))
  return 'why' in asked ? `${member} answers on an open connection, but not on a new one: ${asked.why}` : ''
}

/** etcd warns of these when it starts with its default settings. */
const atEveryStart = /grpc server on single port|simple token is not cryptographically signed/

/** Returns the two most frequent warnings at the end of a log as a sentence, or "". Pure. */
export function warningsIn(host: string, log: string): string {
  const counts = new Map<string, { readonly message: string; readonly count: number; readonly at: string }>()
  for (const line of latestLines(log).slice(-200)) {
    if (!warning.test(line) && !warningWithoutLevel.test(line)) continue
    const message = oneLine(messageIn(line), 250)
    const key = message.replace(/\d+/g, '')
    if (!consequences.test(message) && !atEveryStart.test(message))
      counts.set(key, { message, at: timeIn(line), count: (counts.get(key)?.count ?? 0) + 1 })
  }
  const often = [...counts.values()].filter(({ count }) => count > 1).toSorted((a, b) => b.count - a.count)
  const quoted = often
    .slice(0, 2)
    .map(({ message, at }) => `"${message}"${at && ` (last at ${at.slice(11, 19)} UTC)`}`)
  return quoted.length === 0 ? '' : `The log on ${host} repeats ${quoted.join(' and ')}.`
}

const warning = /^\{"level":"(?:warn|error)"|^\S+\t(?:warn|error)\t|^[\d-]+ [\d:.]+ [WE] \| /
/** The lines of etcd 3.4 in the journal have no level. */
const warningWithoutLevel =
  /^(?:rejected connection|health check for peer|request cluster ID mismatch|failed to|cannot) /

/** Every member without a quorum logs these, whatever the cause. Slow requests are logged with their keys. */
const consequences =
  /ReadIndex|read index|took too long|request stats|failed to publish|publish error|request timed out|no leader|retrying of unary|: EOF$/i
