import { setTimeout as sleep } from 'node:timers/promises'
import { attempt } from '../../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { readLastStart } from './last-start.ts'
import { readServiceState, type ServiceState } from './manager.ts'
import type { LastStart } from './exit-cause.ts'
import type { ClusterScope, EtcdHost } from '../host/etcd-host.ts'

interface ServiceSeen {
  readonly host: string
  readonly service: ServiceState | 'unknown'
  readonly lastStart: Pick<LastStart, 'remedy'>
}

const longestPauseMs = 15_000

const isKeptRunning = ({ service, lastStart }: Omit<ServiceSeen, 'host'>): boolean =>
  ['running', 'restarting'].includes(service) && lastStart.remedy === 'start'

/**
 * Returns true if a service manager restarted a healthy etcd during a survey, and waits for that restart. Without
 * quorum, etcd never reports readiness, so systemd stops it every 90 s, and typical units restart it within 10 s.
 * Source: systemd.service(5), `TimeoutStartSec`; etcd, contrib/systemd/etcd.service.
 */
export async function awaitRestarts({ context, cluster }: ClusterScope, hosts: readonly ServiceSeen[]) {
  const sound = hosts.filter(isKeptRunning)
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

/** Repeats an unanswered request for as long as such a restart can take, unless no member is expected to return. */
export async function askAcrossRestarts<Answer>(
  hosts: readonly EtcdHost[],
  ask: () => Promise<Answer | undefined>,
  signal: AbortSignal,
): Promise<Answer | undefined> {
  let answer = await ask()
  if (answer !== undefined || !(await Promise.all(hosts.map(mayReturn))).includes(true)) return answer
  const untilMs = Date.now() + longestPauseMs
  while (answer === undefined && Date.now() < untilMs) {
    await sleep(500, undefined, { signal })
    answer = await ask()
  }
  return answer
}

async function mayReturn({ remote, layout }: EtcdHost): Promise<boolean> {
  const seen = await attempt(async () => ({
    service: await readServiceState(remote, layout),
    lastStart: await readLastStart(remote, layout.service),
  }))
  return 'value' in seen && isKeptRunning(seen.value)
}
