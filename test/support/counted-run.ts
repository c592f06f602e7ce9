import { join } from 'node:path'
import { jest } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { executeAction } from '../../activities/engine/execute/execute.ts'
import type { EtcdCluster } from '../../activities/etcd/client/cluster.ts'
import { filesCompiler } from '../../cli/files/runbook-files.ts'
import { startOfTest } from '../../runbook-tests/test-inventory.ts'
import type { DecisionKind, Ports } from '../../workflows/contract/ports.ts'
import { initialValues } from '../../workflows/interpreter/initial-values.ts'
import { interpret } from '../../workflows/interpreter/interpreter.ts'

export interface Counting {
  /** Answers a question. Approves by default. */
  readonly answer?: () => DecisionKind | Promise<DecisionKind>
  /** Called before each action. */
  readonly onCall?: (action: string) => void
}

const compile = filesCompiler({})
let runs = 0

/**
 * Runs a library runbook on the cluster `demo`, without Temporal, and counts the hashes that members compute. Each hash
 * advances the worker's clock by a minute, as on a large database.
 */
export async function countedRun(
  environment: Environment,
  runbook: string,
  inputs: Readonly<Record<string, unknown>>,
  { answer = () => 'approve', onCall }: Counting = {},
) {
  const [file] = (await compile([join(__dirname, '../../runbooks', `${runbook}.yaml`)])).files
  if (!file?.compiled.ok) throw new Error(`${runbook} is invalid.`)
  const program = file.compiled.value
  const start = startOfTest(program, { cluster: 'demo', ...inputs }, [])
  if ('refusal' in start) throw new Error(start.refusal)
  const id = `counted-${++runs}`
  const run = { id, key: id, runbook, hash: '', cluster: 'demo' }
  let hashes = 0
  const counting = (cluster: EtcdCluster): EtcdCluster => ({
    ...cluster,
    endpoint: (host) => ({
      ...cluster.endpoint(host),
      hash: (...asked) =>
        cluster
          .endpoint(host)
          .hash(...asked)
          .finally(() => hashes++),
    }),
  })
  const clients: Environment['system']['clients'] = (...given) => {
    const real = environment.system.clients(...given)
    return { ...real, cluster: (name) => counting(real.cluster(name)) }
  }
  const counted = { ...environment, system: { ...environment.system, clients } }
  const ports: Ports = {
    call(call) {
      const action = catalogue.get(call.action)
      if (!action) throw new Error(`There is no action ${call.action}.`)
      onCall?.(call.action)
      const attempt = { id: call.step, number: 1, signal: new AbortController().signal, heartbeat() {} }
      return executeAction(action, { ...call, run }, counted, attempt)
    },
    async decide({ approval, failure }) {
      if (!approval) throw new Error(failure.message)
      return { kind: await answer(), by: 'test', reason: '' }
    },
    tell: () => Promise.resolve({ told: [], failed: [] }),
    sleep: () => Promise.resolve(),
    boundary: () => Promise.resolve(),
    now: () => Date.now(),
    report() {},
  }
  const now = performance.now.bind(performance)
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => now() + hashes * 60_000)
  try {
    const end = await interpret(program, initialValues(start, run, new Date().toISOString()), ports)
    return { end, hashes }
  } finally {
    clock.mockRestore()
  }
}
