import { existsSync } from 'node:fs'
import { etcdPid, type LabHostSetup, logTail, runOnHost } from './lab-host.ts'
import { isHealthy, pollUntil } from './poll.ts'

/** Starts etcd if it is configured and not disabled, as an init system does at boot. */
export async function bootEtcd(setup: LabHostSetup, signal: AbortSignal): Promise<void> {
  const { environment, disabled } = setup.facts.layout
  if (!existsSync(environment) || existsSync(disabled)) return
  signal.throwIfAborted()
  const { code, output } = await runOnHost(setup, 'etcd-start')
  signal.throwIfAborted()
  if (code !== 0) throw new Error(`etcd did not start on lab host ${setup.facts.name}: ${output}`)
}

/** Waits until all members are healthy. Throws with the log tail if a member is not healthy within a minute. */
export async function untilHealthy(setups: readonly LabHostSetup[], signal: AbortSignal): Promise<void> {
  const deadline = Date.now() + HEALTHY_WITHIN_MS
  for (const { facts } of setups) {
    // etcd's health check includes a linearizable read.
    const answers = () => isHealthy(`http://${facts.address}:${facts.clientPort}`)
    if (await pollUntil(answers, deadline - Date.now(), 50, () => signal.aborted)) continue
    signal.throwIfAborted()
    throw new Error(
      `The member on lab host ${facts.name} did not become healthy within ${HEALTHY_WITHIN_MS / 1000} s; ${logTail(facts.layout.etcdLog)}`,
    )
  }
}

const HEALTHY_WITHIN_MS = 60_000

/** Sends a signal to etcd. For SIGKILL, waits until the process has exited. Throws if etcd is not running. */
export async function signalEtcd(setup: LabHostSetup, signal: NodeJS.Signals): Promise<void> {
  const pid = await etcdPid(setup)
  if (pid === undefined) throw new Error(`etcd is not running on lab host ${setup.facts.name}.`)
  process.kill(pid, signal)
  if (signal !== 'SIGKILL') return
  const hasExited = async () => (await etcdPid(setup)) === undefined
  if (!(await pollUntil(hasExited, 10_000, 20)))
    throw new Error(`etcd (process ${pid}) on lab host ${setup.facts.name} could not be killed.`)
}
