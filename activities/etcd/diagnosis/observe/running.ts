import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { oneLine } from '../../../../dsl/util/text.ts'
import { attempt } from '../../../common/failure.ts'
import type { Inspection } from '../../quorum/status/inspection.ts'
import { findProcessFault, findProxy } from '../../quorum/status/process-state.ts'
import { latestLines, messageIn, timeIn } from '../../access/managers/exit-cause.ts'
import { readLog } from '../../access/managers/last-start.ts'
import type { ObservedHost, Running } from './observation.ts'
import { type EtcdHost, etcdHost, type ClusterScope } from '../../access/host/etcd-host.ts'

/** Diagnoses the members whose etcd is running. Omits healthy members. */
export async function examineRunning(
  { context, cluster }: ClusterScope,
  { etcd, hosts }: { readonly etcd: Inspection; readonly hosts: readonly ObservedHost[] },
): Promise<readonly { readonly seen: Running; readonly unknown: readonly string[] }[]> {
  const running = hosts.filter(({ member, service }) => member !== '' && service === 'running')
  const all = running.map(async ({ member, host: name }) => {
    const target = etcdHost({ cluster, host: name }, context)
    const { remote: host, layout } = target
    const isHealthy = etcd.byName[member]?.healthy === true
    const closed = isHealthy ? await whyClosed(target, member) : ''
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
      unknown: [...failed].map((why) => `Could not diagnose etcd on ${name}. ${why}`),
    }
  })
  return (await Promise.all(all)).flat()
}

/**
 * Tests a new connection. The worker's existing connections stay open, so they survive a missing certificate, a new
 * firewall rule or file descriptor exhaustion.
 */
async function whyClosed({ name, cluster, context }: EtcdHost, member: string) {
  const options = { anew: true, timeoutMs: timeoutsOf(cluster).patient, signal: context.signal }
  const asked = await attempt(() => context.cluster(cluster.name).endpoint(name).status(options))
  return 'why' in asked
    ? `${member} responds on an existing connection but not on a new one: ${asked.why}`
    : ''
}

/** etcd logs these warnings at every start with the default configuration. */
const atEveryStart = /grpc server on single port|simple token is not cryptographically signed/

/** Returns a sentence with the two most frequent warnings in the tail of a log, or "". */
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
  return quoted.length === 0 ? '' : `The log on ${host} repeatedly shows ${quoted.join(' and ')}.`
}

const warning = /^\{"level":"(?:warn|error)"|^\S+\t(?:warn|error)\t|^[\d-]+ [\d:.]+ [WE] \| /
/** etcd 3.4's lines in the journal have no log level. */
const warningWithoutLevel =
  /^(?:rejected connection|health check for peer|request cluster ID mismatch|failed to|cannot) /

/** Warnings that every member without quorum logs, whatever the cause, or that the network test causes. Slow-request warnings also contain keys. */
const consequences =
  /ReadIndex|read index|took too long|request stats|failed to publish|publish error|request timed out|no leader|retrying of unary|: EOF$|handshake message of length/i
