import type { Archive } from '../audit/record/archive.ts'
import type { NewEvent, RunBegan } from '../audit/record/event.ts'
import { parseStored } from '../audit/record/sql.ts'
import type { TemporalConnection } from '../client/connection.ts'
import { fetchRun } from '../audit/collect/fetch-run.ts'
import { loadedIn } from '../audit/collect/read-history.ts'
import { programBlob, runBegan } from '../audit/record/from-run.ts'
import { Rejected, unlessNotFound } from '../client/errors.ts'
import { describeRun, listRuns } from '../client/run.ts'
import { inspection, type RuledInventory, targetOf, targetOfRun } from '../dsl/policy/permit.ts'
import type { Program } from '../dsl/program/program.ts'
import { isJsonMap } from '../dsl/util/json.ts'
import { admissionEvent } from '../worker/admission/admit.ts'
import { keyOfRun } from '../client/decide.ts'

/** An active run that a worker started without an admission check against the policy. */
export interface UnadmittedRun {
  readonly id: string
  readonly key: string
  readonly isFleet: boolean
  readonly began: RunBegan
}

export async function findUnadmitted(
  connection: TemporalConnection,
  store: Archive,
): Promise<readonly UnadmittedRun[]> {
  const found: UnadmittedRun[] = []
  for (const { id, runbook } of await listRuns(connection, { open: true, limit: 1000 })) {
    const key = await keyOfRun(connection, id)
    const [first, ...others] = await store.eventsNamed(key, [
      'run.began',
      'run.requested',
      'run.admitted',
      'run.ended',
    ])
    if (first?.name === 'run.began' && others.length === 0)
      found.push({ id, key, isFleet: runbook === 'quorateFleet', began: first.data })
  }
  return found
}

/**
 * Copies the start of an active run from Temporal to an audit log that lacks it. Any client can forge that history, so
 * only a person can ask for this. Does nothing for other runs.
 */
export async function restoreStart(
  connection: TemporalConnection,
  store: Archive,
  id: string,
): Promise<void> {
  const { runId, status } = (await unlessNotFound(connection.client.workflow.getHandle(id).describe())) ?? {}
  if (runId === undefined || status?.name !== 'RUNNING') return
  const { key, executions } = await fetchRun(connection.client, id, runId)
  const loaded = loadedIn(executions.flatMap(({ events }) => events))
  if (loaded === undefined || (await store.eventsNamed(key, ['run.began'])).length > 0) return
  const { signer: _signer, ...run } = loaded.run
  const [program, at] = [await store.putBlob(programBlob(run)), new Date(loaded.atMs).toISOString()]
  await store.append([runBegan({ whose: { id, key }, loaded: run, program, at })])
}

/** Returns the audit event that retroactively admits an active run with its original request. Throws `Rejected`. */
export async function adoptionOf(
  { id, key, isFleet, began }: UnadmittedRun,
  adoptedBy: string,
  connection: TemporalConnection,
  store: Archive,
  inventory: RuledInventory,
): Promise<NewEvent> {
  const program = parseStored<Program>(
    store.name,
    Buffer.from((await store.blob(began.program)) ?? []).toString(),
  )
  const named = targetOfRun(
    { program, inputs: isJsonMap(began.inputs) ? began.inputs : {}, lock: began.lock },
    began.cluster,
    inventory,
  )
  // A fleet has one step per cluster.
  const steps = isFleet ? (await describeRun(connection, id)).status?.view.steps : []
  if (steps === undefined)
    throw new Rejected(`No worker is responding for fleet ${id}. Start a worker, then adopt the fleet.`)
  const clusters = [...named.clusters, ...steps.map(({ step }) => step)]
  const target = targetOf({ ...named, clusters, ...(began.alerts && { runbook: inspection }) }, inventory)
  const kind = isFleet ? 'fleet' : began.alerts ? 'incident' : 'run'
  return admissionEvent({ id, key }, 'run.admitted', {
    kind,
    by: began.by,
    signer: began.signer,
    adoptedBy,
    target,
    overrides: [],
    requirements: [],
  })
}
