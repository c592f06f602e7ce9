import { readFile } from 'node:fs/promises'
import type { Host } from '../../../dsl/inventory/inventory.ts'
import { UnknownOutcomeError } from '../../common/failure.ts'
import { authorize, revoke } from './copy-key.ts'
import type { CopyPlan } from './copy-plan.ts'
import { receiveArgv, sendArgv, sendInput } from './copy-script.ts'
import { type CopyRoute, type SentRanges, sendingKey, type Transfer } from './copy-transfer.ts'
import { attachToJob, JobFailed } from '../ssh/job.ts'
import { newKeyPair } from '../ssh/key-pair.ts'
import { knownHostName, knownKeys } from '../ssh/known-hosts.ts'

/** Exit code of `send` if a direct copy is impossible. */
const impossible = 75
/** Exit code of `send` if the connection between the hosts broke or the destination's disk is full. */
const interrupted = 76
const direct: CopyRoute = { via: 'direct' }

/**
 * Sends blocks from host to host. A job on the source sends over OpenSSH with a new key that can only run the receiver.
 * Returns the reason as a string if the source cannot reach the destination.
 */
export async function sendDirectly(
  transfer: Transfer,
  plan: CopyPlan,
  files: readonly string[],
  token: string,
): Promise<SentRanges | string> {
  const { from, to, fromDir, fromPath, toDir } = transfer
  const pair = newKeyPair(transfer.tag)
  const whyNot = await authorize(transfer, pair.public, to.privilegedArgv(receiveArgv(toDir, token)))
  if (whyNot !== undefined) return whyNot
  const { port, user } = to.host.ssh
  const argv = sendArgv({ dir: fromDir, root: fromPath, address: to.address, port, user, token })
  const stdin = sendInput(pair.private, await pinnedKeys(transfer), files, plan.ranges)
  const onOutput = (output: string): void => {
    transfer.report({ phase: 'sending', doneBytes: sentSoFar(output), totalBytes: plan.sendBytes })
  }
  const { signal } = transfer
  try {
    const { stdout } = await from.job(sendingKey(transfer, token), { argv, stdin }, { onOutput, signal })
    return { bytes: sentSoFar(stdout), route: direct }
  } catch (error) {
    if (error instanceof JobFailed && error.code === impossible) {
      failedLogins.set(
        from.host,
        new Map(failedLogins.get(from.host)).set(to.name, { why: error.said, atMs: Date.now() }),
      )
      return error.said
    }
    if (signal?.aborted !== true && mayResume(error))
      return { bytes: 0, route: direct, problem: error.message }
    throw error
  } finally {
    await revoke(transfer).catch(() => {})
  }
}

/** The reasons why a source could not log in, by destination. */
const failedLogins = new WeakMap<Host, ReadonlyMap<string, { readonly why: string; readonly atMs: number }>>()
const failureKeptMs = 6 * 60 * 60_000

/**
 * Returns the reason why a direct copy is not worth trying. Another try could wait for a timeout while the member is
 * down.
 */
export function whyNotDirectly({ from, to }: Transfer): string | undefined {
  const chosen = [from, to].find(({ host }) => host.ssh.copy === 'relay')
  if (chosen) return `ssh.copy of ${chosen.name} in the inventory says so`
  const failed = failedLogins.get(from.host)?.get(to.name)
  return failed && Date.now() - failed.atMs < failureKeptMs ? failed.why : undefined
}

const mayResume = (error: unknown): error is Error =>
  error instanceof UnknownOutcomeError || (error instanceof JobFailed && error.code === interrupted)

/**
 * Waits for a send job that a dead worker started for the same copy, and returns the number of bytes that it sent. The
 * next pass ends all other writers.
 */
export async function adoptSending(transfer: Transfer): Promise<number> {
  const { from, to, toDir, key, signal } = transfer
  const { stdout } = await to.exec({ argv: ['cat', `${toDir}/token`], reads: true, privileged: true })
  const [token, owner] = stdout.trim().split(' ')
  if (token === undefined || token === '') return 0
  const sending = owner === key ? await attachToJob(from, sendingKey(transfer, token), { signal }) : undefined
  await revoke(transfer)
  return sentSoFar(sending?.stdout ?? '')
}

/** Returns the destination's host keys from the worker's known_hosts file. The source trusts only these. */
async function pinnedKeys({ to }: Transfer): Promise<readonly string[]> {
  const { port, knownHosts, keyOf } = to.host.ssh
  const keys = knownKeys(await readFile(knownHosts, 'utf8'), keyOf ?? to.address, port)
  return keys.map(({ type, base64 }) => `${knownHostName(to.address, port)} ${type} ${base64}`)
}

/** Returns the last complete line of the output of `send`: the number of bytes sent so far. */
function sentSoFar(output: string): number {
  const last = output.slice(0, output.lastIndexOf('\n')).split('\n').at(-1) ?? ''
  return /^\d+$/.test(last) ? Number(last) : 0
}
