import type { Archive } from '../audit/record/archive.ts'
import type { TemporalConnection } from '../client/connection.ts'
import { NoSuchRun, unlessNotFound } from '../client/errors.ts'
import type { Program } from '../dsl/program/program.ts'
import { runOptionsKey } from '../dsl/program/run-options.ts'
import { type Json, mapIn, type Values } from '../dsl/util/json.ts'
import type { RunStatus } from '../workflows/contract/run-api.ts'
import { type Invocation, NotInAuditLog, UsageError } from './command.ts'
import { findRecorded, hasRecord, withRecord } from './record.ts'

/** What an active or finished run was started with, or has reloaded. */
export interface PastRun {
  readonly id: string
  readonly runbook: string
  /** Missing if no worker has accepted the run. `inputs` are then as they were given, without defaults. */
  readonly program?: Program
  readonly inputs: Values
  /** The guards that the run was allowed to override. */
  readonly overrides: readonly string[]
}

/** Finds a run by part of its ID in Temporal or, without a connection or after Temporal's retention, in the audit log. */
export async function readPastRun(
  text: string,
  connection: TemporalConnection | undefined,
  { environment }: Pick<Invocation, 'environment'>,
): Promise<PastRun> {
  const { findRun } = await import('../client/run.ts')
  const id = await (connection && findRun(connection, text).catch(unlessMissing))
  const live = connection && id !== undefined ? await readFromHistory(connection, id) : undefined
  if (live) return live
  if (!hasRecord({ environment }))
    throw new NoSuchRun(`Run "${text}" not found. See \`quorate runs\`. For an older run, set QUORATE_AUDIT.`)
  return withRecord({ environment }, (store) => readFromAuditLog(store, id ?? text))
}

function unlessMissing(error: unknown): undefined {
  if (!(error instanceof NoSuchRun)) throw error
}

/** A run loads its runbook first, so the result is among this many events. */
const firstEvents = 100

/** Needs no worker. Returns undefined if Temporal no longer has the run's first execution. */
async function readFromHistory(connection: TemporalConnection, id: string): Promise<PastRun | undefined> {
  const { client, namespace } = connection
  const found = await unlessNotFound(connection.ask(() => client.workflow.getHandle(id).describe()))
  if (found === undefined) return undefined
  const runbook = requireRunbook(id, found.type)
  const execution = { workflowId: id, runId: found.raw.workflowExecutionInfo?.firstRunId || found.runId }
  const page = await connection
    .ask(() =>
      client.workflowService.getWorkflowExecutionHistory({
        namespace,
        execution,
        maximumPageSize: firstEvents,
      }),
    )
    .catch((error: unknown) => (isGone(error) ? undefined : Promise.reject(error)))
  const events = page?.history?.events ?? []
  if (events[0] === undefined) return undefined
  const { loadedIn, requestIn } = await import('../audit/collect/read-history.ts')
  const { program, inputs = withoutOptions(requestIn(events[0]).inputs) } = loadedIn(events)?.run ?? {}
  const isContinued = found.runId !== execution.runId
  const reloaded = isContinued ? await readReloaded(connection, id) : undefined
  const overrides = [found.memo?.['override']].flat().filter((guard) => typeof guard === 'string')
  return { id, runbook, inputs, overrides, ...(program && { program }), ...reloaded }
}

/** Only a worker knows whether a run that has continued as new has a corrected runbook. */
async function readReloaded(connection: TemporalConnection, id: string) {
  const { queryRun } = await import('../client/query.ts')
  const status = await queryRun<RunStatus>(connection, id, 'status', 10_000)
  const program = status?.reloadedAt && (await queryRun<Program>(connection, id, 'program', 10_000))
  return status && program ? { program, inputs: status.inputs } : undefined
}

/** The gRPC status code NOT_FOUND. */
const isGone = (error: unknown): boolean => error instanceof Error && 'code' in error && error.code === 5

async function readFromAuditLog(store: Archive, text: string): Promise<PastRun> {
  const { run, workflow: id, began } = await findRecorded(store, text)
  const events = await store.eventsNamed(run, ['run.admitted', 'run.refused', 'run.reloaded'])
  const latest = events.findLast((event) => event.name === 'run.reloaded')?.data ?? began
  const admitted = events.find((event) => event.name === 'run.admitted')?.data
  const start = began ?? events.find((event) => event.name === 'run.refused')?.data
  if (start === undefined) throw new NotInAuditLog(`The audit log does not have the inputs of run ${id}.`)
  if (admitted && admitted.kind !== 'run') throw notARun(id)
  const runbook = requireRunbook(id, start.runbook)
  const { readRecordedProgram } = await import('../audit/record/admitted-request.ts')
  const program = latest && (await readRecordedProgram(store, latest.program))
  const inputs = withoutOptions((latest ?? start).inputs)
  return { id, runbook, inputs, overrides: admitted?.overrides ?? [], ...(program && { program }) }
}

function withoutOptions(input: Json): Values {
  const { [runOptionsKey]: _options, ...inputs } = mapIn(input)
  return inputs
}

/** The names of runbooks are lowercase, unlike the types of Quorate's own workflows. */
function requireRunbook(id: string, type: string): string {
  if (type !== type.toLowerCase()) throw notARun(id)
  return type
}

const notARun = (id: string) =>
  new UsageError(`${id} is a plan, a fleet or an incident. Name a run of a runbook; see \`quorate runs\`.`)
