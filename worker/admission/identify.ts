import { activityInfo } from '@temporalio/activity'
import { z } from 'zod'
import { InputError } from '../../activities/common/failure.ts'
import type { RunAdmitted } from '../../audit/record/event.ts'
import { requesterOf } from '../../dsl/alerts/alert.ts'
import { canonicalName } from '../../dsl/policy/person.ts'
import { governs, type Policy } from '../../dsl/policy/policy.ts'
import type { StandingStart } from '../../dsl/policy/rules.ts'
import {
  alertSender,
  alertStatement,
  scheduleRequester,
  type Signature,
  startStatement,
  type StartProof,
  backupRequester,
  fenceRequester,
} from '../../dsl/policy/signed.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { IncidentLoadRequest } from '../../workflows/contract/incident.ts'
import type { LoadRequest } from '../../workflows/contract/run-api.ts'
import { signerOf, whyNotFresh, whyNotSigned } from '../../workflows/decisions/signature.ts'
import { isSignature } from '../../workflows/decisions/update-argument.ts'
import { asOwner, ownerSigner, ownerStep, ownerVouches } from '../../dsl/policy/owner.ts'
import { routineRunbooks, systems } from '../../dsl/systems.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { admitsRuns, type Authority, findEntry, isOpenInLab, ownersInForce } from './authority.ts'
import { currentExecution, type ExecutionStart, readStart } from './execution.ts'
import type { LedgerEntry } from './ledger.ts'
import { isDue } from './schedule-times.ts'
import { calendarSchema } from '../../dsl/policy/calendar.ts'

/** Who or what started a run, as far as a worker can verify. */
export interface Starter {
  readonly kind: RunAdmitted['kind']
  readonly policy: Policy | undefined
  readonly by: string
  /** The signer who vouches for `by`. */
  readonly signer?: string | undefined
  /** The roles that the signer vouches for. */
  readonly roles?: readonly string[] | undefined
  /** Set if the run was not started by a user. For a schedule, `person` is its creator. */
  readonly standing?: StandingStart
  readonly person?: string
  readonly overrides: readonly string[]
  /** The start time, as the requester wrote it. */
  readonly at?: string | undefined
  /** Set if the worker requires a verified identity and the start has none, so a user must confirm it. */
  readonly isRequest?: true
  /** Why an unsigned start needs no confirmation. */
  readonly unsigned?: RunAdmitted['unsigned']
  /** Set if a worker started the run to fence a host. The approval of a recovery stands in for the policy. */
  readonly isFence?: true
  /** The admitted fleet or incident that started the run, or the scheduled run that a plan is for. */
  readonly parent?: LedgerEntry & { readonly admitted: RunAdmitted }
}

type Asked = Pick<LoadRequest, 'run' | 'runbook' | 'inputs' | 'by' | 'overrides' | 'proof' | 'at'>

/** Determines who is starting a run, plan or fleet. Throws `InputError` if the worker must not admit the start. */
export async function identify(
  authority: Authority,
  policy: Policy | undefined,
  asked: Asked,
  isFleet = false,
): Promise<Starter> {
  const kind = isFleet ? 'fleet' : activityInfo().workflowType === 'quoratePlan' ? 'plan' : 'run'
  const overrides = asked.overrides === true ? ['unknown'] : (asked.overrides ?? [])
  const admits = admitsRuns(authority, policy)
  const named = (by: string) =>
    ({ kind, policy, overrides, at: asked.at, by: canonicalName(by, policy?.aliases) }) as const
  const proof = proofSchema.safeParse(asked.proof).data ?? {}
  const { id, key } = asked.run
  const hasTicket = async ({ atMs }: ExecutionStart) =>
    kind === 'run' &&
    overrides.length === 0 &&
    authority.ledger.useTicket(ticketOf(id, asked.runbook, asked.inputs), key, atMs)
  if (proof.ticket && systems.some(({ fence }) => fence === asked.runbook))
    if (await hasTicket(await readOwnStart(authority, asked.run, true)))
      return { ...named(fenceRequester), signer: 'worker', isFence: true }
  if (!admits && policy?.signers === undefined && asked.by !== undefined) return named(asked.by)
  const start = await readOwnStart(authority, asked.run, admits)
  const claimed = named(asked.by ?? (start.identity || 'someone'))
  const parent = admits && start.parent ? await findEntry(authority, start.parent) : undefined
  const isForParent = kind === 'plan' && parent?.began?.scheduled !== undefined
  if (
    parent?.admitted &&
    !parent.hasEnded &&
    (isForParent || ['fleet', 'incident'].includes(parent.admitted.kind))
  )
    return { ...claimed, parent: { ...parent, admitted: parent.admitted } }
  if (admits && proof.ticket && (await hasTicket(start)))
    return { ...claimed, by: backupRequester, signer: 'worker', standing: 'continuous-backup' }
  const { schedule } = proof
  const starter: Starter = schedule
    ? { ...claimed, by: scheduleRequester(schedule), standing: 'schedule', person: named(schedule.by).by }
    : { ...claimed, person: claimed.by }
  const { why, isByOwner } = await checkProof(authority, { ...asked, kind, overrides, proof }, policy, start)
  if (why === undefined)
    return {
      ...starter,
      signer: proof.signature && signerOf(policy ?? {}, proof.signature),
      roles: proof.signature?.roles,
    }
  if (ownersInForce(authority, policy) && !isByOwner)
    return unknownStarter(authority, asked, start, { claimed, starter })
  if (!governs(policy) || policy.signers === undefined)
    return { ...starter, ...(isByOwner && ownerVouches(policy) && { signer: ownerSigner }) }
  // A user can trigger a schedule manually at any time. That is treated like any other request.
  if (proof.signature && !schedule) throw new InputError(`${why} Nothing was changed.`)
  if (policy.unsigned === 'accept') return starter
  if (kind !== 'plan') return { ...claimed, isRequest: true }
  throw new InputError(
    'The policy only accepts signed plans. Use the chat room, or run `quorate plan` with QUORATE_KEY set to your key. Nothing was changed.',
  )
}

/** Decides on a start that neither an owner nor a signer has signed. Throws `InputError` for a plan. */
async function unknownStarter(
  authority: Authority,
  asked: Asked,
  { isScheduled }: ExecutionStart,
  { claimed, starter }: Readonly<Record<'claimed' | 'starter', Starter>>,
): Promise<Starter> {
  const { kind, overrides } = claimed
  const runbook = kind === 'fleet' ? String(recordOf(asked.inputs)['runbook']) : asked.runbook
  if (await isOpenInLab(authority, runbook)) return { ...starter, unsigned: 'lab' }
  await authority.owners?.replaceLostKeys()
  if (kind === 'plan')
    throw new InputError(
      `This plan is not signed. Run \`quorate plan\` ${asOwner}, or use its console. ${ownerStep} Nothing was changed.`,
    )
  return isScheduled && overrides.length === 0 && routineRunbooks.includes(runbook)
    ? { ...starter, standing: 'schedule', unsigned: 'routine' }
    : { ...claimed, isRequest: true }
}

/** Returns the subject of the ticket that a worker uses to start a run. */
export const ticketOf = (id: string, runbook: string, inputs: Json): object => ({ id, runbook, inputs })

const signatureSchema = z.custom<Signature>(isSignature).optional()

const proofSchema = z.object({
  signature: signatureSchema,
  owner: signatureSchema,
  ticket: z.literal(true).optional(),
  schedule: z
    .object({
      name: z.string(),
      by: z.string(),
      everyMs: z.number().optional(),
      cron: z.array(z.string()).optional(),
      calendar: calendarSchema.optional(),
    })
    .optional(),
})

/** Reads the start event of the calling workflow. A worker only admits the workflow's first execution. */
async function readOwnStart(
  { client }: Authority,
  run: Asked['run'],
  admits: boolean,
): Promise<ExecutionStart> {
  const execution = admits ? currentExecution() : { workflowId: run.id, runId: run.key }
  const isOwn = execution.workflowId === run.id && execution.runId === run.key && run.key !== ''
  const start = isOwn ? await readStart(client, execution) : undefined
  if (start && (!admits || (start.key === run.key && !start.repeats))) return start
  throw new InputError('Workflow resets and retries are not allowed. Start a new run. Nothing was changed.')
}

/** Checks a start's signatures. `why` is set if it lacks one that the policy accepts. */
async function checkProof(
  authority: Authority,
  asked: Pick<Asked, 'run' | 'runbook' | 'inputs' | 'by' | 'at'> & {
    kind: 'run' | 'plan' | 'fleet'
    overrides: readonly string[]
    proof: StartProof
  },
  policy: Policy | undefined,
  { atMs }: ExecutionStart,
): Promise<{ readonly why: string | undefined; readonly isByOwner: boolean }> {
  const { audience, ledger } = authority
  const { run, runbook, inputs, kind, overrides: override, proof } = asked
  const { schedule, signature } = proof
  const by = schedule?.by ?? asked.by ?? ''
  const statement = startStatement(audience, {
    id: schedule?.name ?? run.id,
    kind,
    runbook,
    inputs,
    by,
    override,
    schedule,
    at: asked.at,
  })
  const whyUsed = async (signed: Signature): Promise<string | undefined> => {
    const late = schedule ? undefined : whyNotFresh('start', signed, atMs)
    if (schedule && !isDue(schedule, run.id, atMs)) return 'The schedule is not due now.'
    const isFirst = late === undefined && (await ledger.claim({ signed: signed.value, id: run.id }, run.key))
    return isFirst ? undefined : (late ?? 'The signature on this start request has already been used.')
  }
  const { owner } = proof
  const isByOwner =
    !!owner &&
    (await ownersInForce(authority, policy)?.haveSigned(statement, owner)) === true &&
    (await whyUsed(owner)) === undefined
  if (signature === undefined || policy?.signers === undefined)
    return { why: 'The start request is not signed.', isByOwner }
  // Without admissions, a signature only verifies a name, so an audit log outage must not block the start.
  const why =
    whyNotSigned(policy, { what: 'start', statement, by }, signature) ??
    (await whyUsed(signature).catch((error: Error) =>
      admitsRuns(authority, policy) ? Promise.reject(error) : error.message,
    ))
  return { why, isByOwner }
}

/** How long an alert's signature is valid. An alert can wait up to a day for the previous incident to finish. */
const alertLastsMs = 2 * 24 * 60 * 60_000

/** Checks that the receiver signed one of an incident's alerts, as far as the worker requires it. Throws `InputError`. */
export async function identifyAlerts(
  authority: Authority,
  policy: Policy | undefined,
  { run, cluster, alerts }: Pick<IncidentLoadRequest, 'run' | 'cluster' | 'alerts'>,
): Promise<Starter> {
  const starter = {
    kind: 'incident',
    policy,
    by: requesterOf(alerts),
    standing: 'alert',
    overrides: [],
  } as const
  if (!admitsRuns(authority, policy)) return starter
  const owners = ownersInForce(authority, policy)
  const mayBeUnsigned = !governs(policy) || policy.unsigned !== 'refuse'
  const { atMs } = await readOwnStart(authority, run, true)
  for (const alert of alerts) {
    const { signature } = alert
    if (!isSignature(signature) || atMs - signature.atMs > alertLastsMs) continue
    const statement = alertStatement(authority.audience, cluster, alert)
    const isBySigner =
      whyNotSigned(policy ?? {}, { what: 'alert', statement, by: alertSender }, signature) === undefined
    const isByOwner = !isBySigner && mayBeUnsigned && (await owners?.haveSigned(statement, signature))
    const signer = isBySigner ? signature.signer : ownerVouches(policy) ? ownerSigner : undefined
    if ((isBySigner || isByOwner) && (await authority.ledger.claim({ signed: signature.value }, run.key)))
      return { ...starter, by: requesterOf([alert]), signer }
  }
  if (mayBeUnsigned) return { ...starter, unsigned: owners && (owners.trust === 'lab' ? 'lab' : 'routine') }
  throw new InputError(
    `The ${starter.by} was not diagnosed because it has no valid signature. Set QUORATE_KEY and QUORATE_SIGNER for \`quorate alerts\` (docs/how-to/permissions.md).`,
  )
}
