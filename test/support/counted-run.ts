import { join } from 'node:path'
import { jest } from '@jest/globals'
// oxlint-disable-next-line import/no-unassigned-import -- adds etcd's clients to the types of all tests
import '../../activities/etcd/access/client/environment.ts'
import { catalogue } from '../../activities/catalogue.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { executeAction } from '../../activities/engine/execute/execute.ts'
import type { EtcdCluster } from '../../activities/etcd/access/client/cluster.ts'
import { filesCompiler } from '../../cli/files/runbook-files.ts'
import { startOfTest } from '../../runbook-tests/test-inventory.ts'
import type { DecisionKind, Ports } from '../../workflows/contract/ports.ts'
import { initialValues } from '../../workflows/interpreter/initial-values.ts'
import { interpret } from '../../workflows/interpreter/interpreter.ts'
import { type CountedActivity, RoundTrips, totalOf } from './round-trips.ts'

export interface Counting {
  /** Answers a question. Approves by default. */
  readonly answer?: (approval: unknown) => DecisionKind | Promise<DecisionKind>
  /** Called before each action. */
  readonly onCall?: (action: string) => unknown
  /** Called when a member goes down, or a recovery is approved, and when the members have started again. */
  readonly onOutage?: (isDown: boolean) => void
}

const compile = filesCompiler({})
let runs = 0

/**
 * Runs a library runbook on the cluster `demo`, without Temporal, and counts its work: the hashes that members compute,
 * and its activities and SSH commands. `down` covers the steps from each stop, or from the approval of a recovery, to the
 * next start. Each hash advances the worker's clock by a minute, as on a large database.
 */
export async function countedRun(
  environment: Environment,
  runbook: string,
  inputs: Readonly<Record<string, unknown>>,
  { answer = () => 'approve', onCall, onOutage }: Counting = {},
) {
  const [file] = (await compile([join(__dirname, '../../runbooks', `${runbook}.yaml`)])).files
  if (!file?.compiled.ok) throw new Error(`${runbook} is invalid.`)
  const program = file.compiled.value
  const start = startOfTest(program, { cluster: 'demo', ...inputs }, [])
  if ('message' in start) throw new Error(start.message)
  const id = `counted-${++runs}`
  const run = { id, key: id, runbook, hash: '', cluster: 'demo' }
  let hashes = 0
  const counting = (cluster: EtcdCluster): EtcdCluster => ({
    ...cluster,
    get: (...asked) => RoundTrips.waitFor(cluster.get(...asked)),
    readDate: (...asked) => RoundTrips.waitFor(cluster.readDate(...asked)),
    endpoint: (host) =>
      new Proxy(cluster.endpoint(host), {
        get(endpoint, name) {
          const member = Reflect.get(endpoint, name)
          if (typeof member !== 'function') return member
          return (...asked: unknown[]) => {
            const result = member.apply(endpoint, asked)
            if (!(result instanceof Promise)) return result
            return RoundTrips.waitFor(result).finally(() => name === 'hash' && hashes++)
          }
        },
      }),
  })
  const connections = environment.connections.map((one): typeof one => ({
    ...one,
    clients(...given) {
      const { cluster, ...others } = one.clients(...given)
      return { ...others, ...(cluster && { cluster: (name) => counting(cluster(name)) }) }
    },
  }))
  const counted = { ...environment, connections }
  const all: CountedActivity[] = []
  const down: CountedActivity[] = []
  let isDown = false
  const setDown = (now: boolean) => {
    if (isDown !== now) onOutage?.(now)
    isDown = now
  }
  const perform: Ports['call'] = async (call) => {
    const action = catalogue.get(call.action)
    if (!action) throw new Error(`There is no action ${call.action}.`)
    await onCall?.(call.action)
    if (program.quorum !== 'lost' && /^service\.(stop|restart)$/.test(call.action)) setDown(true)
    const activity = { step: call.step, action: call.action, trips: new RoundTrips() }
    for (const list of isDown ? [all, down] : [all]) list.push(activity)
    const attempt = { id: call.step, number: 1, signal: new AbortController().signal, heartbeat() {} }
    const output = await activity.trips.count(() => executeAction(action, { ...call, run }, counted, attempt))
    // A member that is replaced is not needed again, so its outage ends with its stop.
    const isOver = call.with['forGood'] === true || /^service\.(start|restart|join)/.test(call.action)
    if (isOver) setDown(false)
    return output
  }
  let turn: ReturnType<Ports['call']> = Promise.resolve(null)
  const ports: Ports = {
    // Concurrent steps take turns, because what one of them finds on a host depends on how far the others are.
    call: (call) =>
      (turn = turn.then(
        () => perform(call),
        () => perform(call),
      )),
    async decide({ approval, failure }) {
      if (!approval) throw new Error(failure.message)
      const kind = await answer(approval)
      if (program.quorum === 'lost') setDown(kind === 'approve')
      return { kind, by: 'test', reason: '' }
    },
    tell: () => Promise.resolve({ told: [], failed: [] }),
    sleep: () => Promise.resolve(),
    boundary: () => Promise.resolve(),
    now: () => Date.now(),
    report() {},
  }
  const now = performance.now.bind(performance)
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => now() + hashes * 60_000)
  // Which reads a step shares must not depend on the machine's speed.
  const uptime = jest.spyOn(process, 'uptime').mockImplementation(() => hashes * 60)
  const stopIntercepting = RoundTrips.intercept()
  try {
    const end = await interpret(program, initialValues(start, run, new Date().toISOString()), ports)
    return { end, hashes, all: totalOf(all, program), down: totalOf(down, program) }
  } finally {
    clock.mockRestore()
    uptime.mockRestore()
    stopIntercepting()
  }
}
