import { lockLabel } from '../../dsl/program/lock.ts'
import type { Client } from '@temporalio/client'
import { identityText } from '../../dsl/policy/person.ts'
import type { RunRow } from '../../audit/record/store.ts'
import { type Recovery, recoveryLines } from '../../views/recovery.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import { downMembersIn } from '../../dsl/inventory/down-members.ts'
import { announceOnce } from './announce-once.ts'

/**
 * Runs older than this are not announced. Otherwise a new audit log would trigger a notification for every terminated
 * run that Temporal still retains.
 */
const newsMs = 3_600_000

/**
 * Sends a notification for a run that Temporal terminated or timed out, since such a run cannot send one itself.
 */
export async function announceTerminated(
  client: Client,
  taskQueue: string,
  { run: key, workflow: id, began, ended }: RunRow,
  readRecovery: () => Promise<Recovery | undefined>,
): Promise<void> {
  if (began === undefined || (ended?.outcome !== 'terminated' && ended?.outcome !== 'timedOut')) return
  if (Date.now() - ended.endedMs > newsMs) return
  const { runbook, hash, cluster, title } = began
  const locked = cluster ?? (began.lock && lockLabel(began.lock))
  const recovery = began.recovers && (await readRecovery())
  const down = await client.workflow
    .getHandle(id)
    .describe()
    .then(
      ({ memo }) => downMembersIn(memo?.['down']),
      () => [],
    )
  const request: NotifyRequest = {
    run: { id, key, runbook, hash, ...(cluster !== undefined && { cluster }) },
    event: 'failed',
    name: 'end',
    step: '',
    down,
    text: `${title}${locked === undefined ? '' : ` (${locked})`}: terminated, started by ${identityText(began)}. ${[ended.message, ...(recovery ? recoveryLines(recovery) : [])].join('\n')}`,
  }
  await announceOnce(client, taskQueue, key, request)
}
