import { runPage } from '../../views/pages/run-page.ts'
import { measureDowntime } from '../../lab/downtime.ts'
import { fill, startWriter } from '../../lab/writer.ts'
import { follow } from '../view/follow.ts'
import type { Stack } from '../stack/stack.ts'
import { labEndpoint, lookAt } from './measure.ts'
import { startRun } from '../../client/start-run.ts'
import type { Invocation } from '../command.ts'
import { currentUser } from '../identity.ts'
import type { TemporalConnection } from '../../client/connection.ts'

const KEYS = 20_000
const MEMBER = 'etcd-2'
const RUNBOOK = 'etcd-migrate-node'

/** Moves a lab member while a client is writing, and measures the impact on clients. */
export async function playDemo(
  stack: Stack,
  connection: TemporalConnection,
  { terminal, flags, environment }: Invocation,
  startedMs: number,
  signal: AbortSignal,
) {
  const { lab, temporal } = stack
  const from = lab.members[MEMBER] ?? ''
  const [to = ''] = lab.spares
  const hostsBefore = Object.values(lab.members)
  const hostsAfter = hostsBefore.map((host) => (host === from ? to : host))
  const endpoints = (hosts: readonly string[]) => hosts.map((host) => labEndpoint(lab, host))
  const [oldEndpoint, newEndpoint] = [labEndpoint(lab, from), labEndpoint(lab, to)]

  terminal.err(`Writing ${KEYS.toLocaleString('en')} keys …`)
  await fill(endpoints(hostsBefore), KEYS)
  const before = await lookAt(endpoints(hostsBefore), oldEndpoint)
  signal.throwIfAborted()

  const writer = startWriter({ endpoints: endpoints([...hostsBefore, to]) })
  const downtime = measureDowntime([oldEndpoint, newEndpoint])
  try {
    const { cluster } = lab
    const inputs = { cluster, member: MEMBER, to, stable: '3s' }
    const id = await startRun(connection, { runbook: RUNBOOK, cluster, inputs, by: currentUser(environment) })
    const uiUrl = runPage({ base: temporal.uiUrl, namespace: temporal.namespace }, id)
    terminal.err(
      `Moving ${MEMBER} from ${from} to ${to} while a client is writing. View the run at:\n${uiUrl}\n`,
    )
    const run = await follow(connection, id, {
      terminal,
      silent: flags.on('json'),
      untilWaiting: true,
      signal,
    })
    signal.throwIfAborted()
    const during = { writer: await writer.stop(), downtime: downtime.stop() }
    const afterwards = run?.ending?.phase === 'done' && {
      after: await lookAt(endpoints(hostsAfter), newEndpoint, before.member.revision),
      verification: await writer.verify(newEndpoint),
      /** True if etcd is still running on the old host. */
      oldRuns: await lab.etcdRuns(from),
    }
    return {
      etcd: stack.etcdVersion,
      member: MEMBER,
      from,
      to,
      keysWritten: KEYS,
      ...(run !== undefined && { run }),
      before,
      newEndpoint,
      tookMs: Date.now() - startedMs,
      uiUrl,
      record: stack.record,
      ...during,
      ...afterwards,
    }
  } finally {
    await writer.stop()
    downtime.stop()
  }
}
