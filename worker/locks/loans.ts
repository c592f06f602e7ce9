import { setTimeout as sleep } from 'node:timers/promises'
import { Context } from '@temporalio/activity'
import { WorkflowUpdateFailedError } from '@temporalio/client'
import { attempt, InputError } from '../../activities/common/failure.ts'
import { clusterNamed } from '../../activities/common/look-up.ts'
import type { ActionContext } from '../../activities/engine/action/action.ts'
import { kindOf } from '../../activities/engine/execute/kind-of.ts'
import { createReadingContext } from '../../activities/engine/execute/reading-context.ts'
import { listed } from '../../dsl/util/near.ts'
import { type ClusterStatus, standingText } from '../../dsl/inventory/member-status.ts'
import { targetOf } from '../../dsl/policy/permit.ts'
import { subjectNames } from '../../dsl/program/subject-names.ts'
import { defined } from '../../dsl/util/json.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { BorrowRequest, LoanEnd, LoanRequest } from '../../workflows/contract/lock.ts'
import type { Borrower } from '../../workflows/contract/ports.ts'
import { whyNotAllowed } from '../../workflows/decisions/who-may.ts'
import { admitsRuns, findEntry, isOpenInLab, requirePermission } from '../admission/authority.ts'
import { currentExecution } from '../admission/execution.ts'
import type { WorkerParts } from '../parts.ts'
import { runExternalActivity } from '../steps/elsewhere.ts'
import { describeActiveRun, describeWorkflow } from './describe.ts'
import { readStatus } from './holder.ts'

/** The worker's part in lending a lock. See `workflows/run/lending.ts`. */

const pollMs = 300

const ticketOf = (lender: string, { run, key, runbook, by, signer }: Borrower) => ({
  lender,
  borrower: { run, key, runbook, by, signer },
})

/** Implements the `quorate.borrow` activity. Throws `InputError`. */
export async function borrow(request: BorrowRequest, parts: WorkerParts): Promise<void> {
  const { client, gate } = parts
  const { run, lender } = request
  if (request.op === 'return') {
    const isLent = async () => (await readStatus(client, lender))?.lentTo?.key === run.key
    for (const untilMs = Date.now() + 60_000; Date.now() < untilMs && (await isLent());) await sleep(100)
    return
  }
  const person = await requireDecider(request, parts)
  const borrower: Borrower = { run: run.id, key: run.key, runbook: run.runbook, ...person }
  await gate.issueTicket(ticketOf(lender.key, borrower))
  try {
    await client.workflow.getHandle(lender.run).executeUpdate('quorate.lend', { args: [borrower] })
  } catch (error) {
    throw error instanceof WorkflowUpdateFailedError ? new InputError(messageOf(error.cause)) : error
  }
}

/** Returns the requester of a remedy. Throws `InputError` unless that user could decide on the waiting run. */
async function requireDecider(request: BorrowRequest, parts: WorkerParts) {
  const { authority, client } = parts
  const policy = await parts.policy()
  const status = await readStatus(client, request.lender)
  if (status === undefined) throw new InputError('It does not respond.')
  const entry = admitsRuns(authority, policy) ? await findEntry(authority, currentExecution()) : undefined
  const { by, signer, roles, standing, unsigned } = { ...request, ...entry?.admitted }
  if (standing !== undefined) throw new InputError('Only a person can start a remedy under its lock.')
  if (policy?.unsigned === 'refuse' && signer === undefined)
    throw new InputError('The policy accepts only signed decisions, and this start is not signed.')
  if (entry) {
    const [{ began, admitted }, inventory] = await Promise.all([
      authority.ledger.read(request.lender.key),
      authority.inventory(),
    ])
    if (began === undefined) throw new InputError('It is not in the audit log.')
    if (unsigned && !(await isOpenInLab(authority, began.runbook)))
      throw new InputError("Only the worker's owner can decide on it, and this start is not signed.")
    const locked = { clusters: [began.cluster ?? []].flat(), ...began.lock }
    const target = admitted?.target ?? targetOf({ ...locked, runbook: began.runbook }, inventory)
    requirePermission(policy, { person: by, signer, roles }, ['decide'], target, inventory)
  }
  const refusals = (status.view.waiting?.offers ?? (['resume'] as const)).map((decision) =>
    whyNotAllowed({ decision, by, signer, roles, policy, requester: '' }),
  )
  if (refusals.includes(undefined)) return { by, ...defined({ signer }) }
  throw new InputError(`A remedy needs the right to decide on it: ${refusals[0]}`)
}

/** Implements the `quorate.lend` activity. Throws `InputError` unless a worker has sent the request. */
export async function checkBorrower({ run, borrower }: LoanRequest, parts: WorkerParts): Promise<void> {
  const { authority } = parts
  if (!admitsRuns(authority, await authority.policy())) return
  if (!(await authority.ledger.useTicket(ticketOf(run.key, borrower), run.key, Date.now())))
    throw new InputError('No worker has permitted this remedy.')
}

/** Implements the `quorate.lent` activity: waits until the remedy is over, and finds out what it has left behind. */
export async function awaitReturn(
  request: LoanRequest,
  parts: WorkerParts,
  signal: AbortSignal,
): Promise<LoanEnd> {
  const { client } = parts
  const { run, key } = request.borrower
  const isOver = async () => {
    const found = await describeActiveRun(client, run, key)
    return found === undefined || found.memo?.['returned'] !== undefined
  }
  while (!(await isOver())) await sleep(pollMs, undefined, { signal })
  const [found, deeds, seen] = await Promise.all([
    describeWorkflow(client, run),
    readDeeds(key, parts),
    lookAtClusters(request, parts, signal),
  ])
  const outcome: unknown = found?.memo?.['returned'] ?? found?.status.name.toLowerCase()
  return { outcome: typeof outcome === 'string' ? outcome : 'outcome unknown', ...deeds, ...seen }
}

const mostNames = 1000

async function readDeeds(
  key: string,
  { environment, catalogue }: WorkerParts,
): Promise<Pick<LoanEnd, 'changed' | 'started' | 'replaced' | 'isUnknown'>> {
  const attempts = await environment.runs?.changesOf?.(key).catch((error: unknown) => {
    // Temporal tries again for about a minute.
    if (Context.current().info.attempt < 15) throw error
  })
  if (!attempts) return { changed: [], started: [], replaced: 'all', isUnknown: true }
  const all = attempts.map(({ action: name, effect, with: input }) => {
    const { replaces, service, ofUser = !catalogue.has(name) } = catalogue.get(name) ?? {}
    const scope = replaces ?? (ofUser && effect === 'destroy' ? 'member' : undefined)
    return { scope, service, names: subjectNames(input) }
  })
  const namesOf = (some: typeof all) => [...new Set(some.flatMap(({ names }) => names))]
  const replacing = all.filter(({ scope }) => scope !== undefined)
  const replaced = namesOf(replacing)
  const isWhole = replacing.some(({ scope, names }) => scope === 'cluster' || names.length === 0)
  return {
    changed: namesOf(all).slice(0, mostNames),
    started: namesOf(all.filter(({ service }) => service === 'starts')),
    replaced: isWhole || replaced.length > mostNames ? 'all' : replaced,
  }
}

function standingOf(sight: ClusterStatus, where: string): string {
  const ill = sight.members.filter(({ healthy }) => !healthy).map(({ name }) => name)
  return `${standingText(sight, sight.atMs)}${where}.${ill.length > 0 ? ` Not healthy: ${listed(ill, 5)}.` : ''}`
}

async function lookAtClusters(
  { run, clusters = [] }: LoanRequest,
  parts: WorkerParts,
  signal: AbortSignal,
): Promise<Pick<LoanEnd, 'sight' | 'standing'>> {
  const look = async (cluster: string) => {
    const context = await createReadingContext(parts.environment, { run }, signal)
    const reading: ActionContext = {
      ...context,
      callExternalActivity: (call) => runExternalActivity(parts, call, signal),
    }
    const { inventory } = reading
    const members = await kindOf(parts.environment, inventory, cluster).members(
      reading,
      clusterNamed(inventory, cluster),
    )
    return { members, atMs: Date.now() }
  }
  const seen = await Promise.all(clusters.map((cluster) => attempt(() => look(cluster))))
  const texts = seen.map((one, at) =>
    'why' in one
      ? `The members of ${clusters[at]} could not be checked: ${one.why}`
      : standingOf(one.value, clusters.length > 1 ? ` in ${clusters[at]}` : ''),
  )
  const [own] = seen
  return {
    standing: texts.slice(0, 5).join(' '),
    ...(run.cluster !== undefined && own && 'value' in own && { sight: own.value }),
  }
}
