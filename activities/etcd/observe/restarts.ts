import { setTimeout as sleep } from 'node:timers/promises'
import { attempt } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { readServiceState } from '../managers/manager.ts'
import type { ObservedHost } from './observation.ts'
import type { ClusterScope } from '../host/etcd-host.ts'

const longestPauseMs = 15_000

/**
 * Returns true if a service manager restarted a healthy etcd during a survey, and waits for that restart. Without
 * quorum, etcd never reports readiness, so systemd stops it every 90 s, and typical units restart it within 10 s.
 * Source: systemd.service(5), `TimeoutStartSec`; etcd, contrib/systemd/etcd.service.
 */
export async function awaitRestarts({ context, cluster }: ClusterScope, hosts: readonly ObservedHost[]) {
  const sound = hosts.filter(
    ({ service, lastStart }) => ['running', 'restarting'].includes(service) && lastStart.remedy === 'start',
  )
  const restarted = sound.map(async ({ host, service }) => {
    const pauses = async () => {
      const state = await attempt(() => readServiceState(context.host(host), layoutOn(cluster, host)))
      return 'value' in state && state.value === 'restarting'
    }
    if (!(await pauses())) return service === 'restarting'
    const untilMs = Date.now() + longestPauseMs
    while (Date.now() < untilMs && (await pauses())) await sleep(500, undefined, { signal: context.signal })
    return true
  })
  return (await Promise.all(restarted)).includes(true)
}
