import { systemOf } from '../../dsl/systems.ts'
import { type NoticeChannel, pagesOnFailure } from '../notifications/channels.ts'
import { seriesOf } from '../notifications/notify.ts'
import { InputError } from '../../activities/common/failure.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { limits } from '../../dsl/expression/functions/work.ts'
import { type Inventory } from '../../dsl/inventory/inventory.ts'
import { catalogueId, reportPage, consolePage } from '../../views/pages/run-page.ts'
import { isUnnamed } from '../../dsl/policy/person.ts'
import { needsName, unanswerable } from '../../dsl/policy/policy-fits.ts'
import { invalidTimes } from '../../dsl/expression/waited-time.ts'
import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'
import type {
  FleetLoaded,
  FleetLoadRequest,
  LoadedRun,
  LoadRequest,
} from '../../workflows/contract/run-api.ts'
import { currentFlags } from '../../workflows/contract/old-histories.ts'
import { isFromCatalogue } from '../../workflows/catalogue/catalogue-links.ts'
import type { Announcing } from '../../workflows/contract/notices.ts'
import type { Reach } from '../../workflows/contract/plan.ts'
import { admit } from '../admission/admit.ts'
import { identify, type Starter } from '../admission/identify.ts'
import { targetOf, targetOfRun } from '../../dsl/policy/permit.ts'
import { clusterOf } from '../../audit/record/from-run.ts'
import { checkStart } from './check-start.ts'
import { readPlanPin, requireSameLock } from './plan-pin.ts'
import { watchSpecOf } from './watch-spec.ts'
import { isDisruptive, addHooks } from './load-hooks.ts'
import { loadFleet } from './fleet.ts'
import { type Loaded, loadRunbook } from './load.ts'
import { recordBeginning, recordPlan, recordRefusedStart } from '../record/put-on-record.ts'
import { own } from '../../dsl/util/json.ts'
import type { WorkerParts } from '../parts.ts'
import { isSchedule, schedulePrefix } from '../../dsl/policy/signed.ts'
import { ScheduleNotFoundError } from '@temporalio/client'

/** Loads a run's runbook, validates the request and records the start of the run. Throws `InputError`. */
export async function beginRun(request: LoadRequest, parts: WorkerParts): Promise<LoadedRun> {
  if (isFromCatalogue(request.run.id)) await renewLinks(parts)
  const starter = await identify(parts.authority, await parts.policy(), request)
  try {
    return await admitAndRecord(request, starter, parts)
  } catch (error) {
    if (error instanceof InputError) await recordRefusedStart(starter, request, parts.environment)
    throw error
  }
}

async function admitAndRecord(
  request: LoadRequest,
  starter: Starter,
  parts: WorkerParts,
): Promise<LoadedRun> {
  const inventory = await parts.environment.inventory()
  const run = await prepareRun(request, starter, inventory, parts)
  const pin = run.plan ?? request.plan
  if (pin?.lock !== undefined) requireSameLock(pin, run)
  const admission = await admit(parts, {
    run: request.run,
    starter,
    loaded: run,
    given: request.inputs,
    target: targetOfRun(run, clusterOf(run), inventory),
    inventory,
  })
  const recorded = await recordBeginning(admission, request, parts)
  if (pin?.lock !== undefined) await recordPlan(pin, request, parts.environment)
  return recorded
}

/** Loads a run from the current files, without admitting it. Throws `InputError`. */
export async function prepareRun(
  request: LoadRequest,
  starter: Starter,
  inventory: Inventory,
  parts: WorkerParts,
): Promise<LoadedRun> {
  const { catalogue, runbooks: directories } = parts
  const { runbook, inputs, planId } = request
  const bare = await loadRunbook({ runbook, inputs, directories, catalogue, inventory })
  // A host that has returned must be fenced at once.
  const loaded = starter.isFence ? bare : await addHooks(bare, inventory, parts)
  const { windows, freezes } = starter.policy ?? {}
  const hasWindows = (windows ?? freezes) && !starter.isFence && isDisruptive(loaded.program, catalogue)
  const probe = wantsProbe(loaded, inventory) ? { probe: true } : {}
  const isChecked = Object.keys(loaded.program.actions).some((name) => catalogue.get(name)?.preconditions)
  const begun = await withContext(loaded, request.run, starter, parts)
  const checked = await checkStart(begun, request.run.id, { ...parts, inventory })
  const run: LoadedRun = {
    ...begun,
    ...checked,
    reach: reachOf({ ...begun, ...checked }, inventory),
    ...probe,
    ...(hasWindows && { hasWindows }),
    ...traitsOf({ ...begun, ...checked }, inventory, catalogue),
    ...(isBackup(loaded, catalogue) && { isBackup: true }),
    ...(planId !== undefined && { plan: await readPlanPin(parts.client, planId, loaded) }),
  }
  return isChecked || run.lock || hasWindows || run.program.hooks ? { ...run, preflight: true } : run
}

const isBackup = ({ program }: Loaded, catalogue: WorkerParts['catalogue']): boolean =>
  program.cluster !== undefined &&
  program.effect !== 'read' &&
  Object.values(program.actions).every(
    ({ name, effect }) => effect === 'read' || catalogue.get(name)?.backsUp,
  )

/** Returns what the workflow must know about a program's actions. */
export const traitsOf = (
  run: LoadedRun,
  inventory: Inventory,
  catalogue: WorkerParts['catalogue'],
): Pick<LoadedRun, 'services' | 'watch' | 'recovers' | 'idleActions'> => ({
  ...idleActionsOf(run, inventory, catalogue),
  ...servicesOf(run, inventory, catalogue),
  ...watchSpecOf(run, inventory, catalogue),
  ...(Object.values(run.program.actions).some((one) => one.recovery === 'survey') && { recovers: true }),
})

function idleActionsOf(
  loaded: Loaded,
  { clusters }: Inventory,
  catalogue: WorkerParts['catalogue'],
): Pick<LoadedRun, 'idleActions'> {
  const cluster = own(clusters, clusterOf(loaded) ?? '')
  const idleActions = Object.keys(loaded.program.actions).filter(
    (name) => cluster && catalogue.get(name)?.appliesTo?.(cluster) === false,
  )
  return idleActions.length > 0 ? { idleActions } : {}
}

function servicesOf(
  loaded: Loaded,
  { clusters }: Inventory,
  catalogue: WorkerParts['catalogue'],
): Pick<LoadedRun, 'services'> {
  const cluster = own(clusters, clusterOf(loaded) ?? '')
  if (cluster === undefined || loaded.program.effect === 'read') return {}
  const changes = Object.keys(loaded.program.actions).flatMap((name) => {
    const change = catalogue.get(name)?.service
    return change === undefined ? [] : [[name, change] as const]
  })
  const { inspect: inspection } = systemOf(cluster).runbooks
  return { services: { members: cluster.members, changes: Object.fromEntries(changes), inspection } }
}

const mostNamed = 10

function reachOf(run: LoadedRun, inventory: Inventory): Reach {
  const { members = {}, spares = [] } = own(inventory.clusters, clusterOf(run) ?? '') ?? {}
  const given = Object.entries(run.program.inputs).flatMap(([name, { type }]) =>
    type === 'host' || type === 'hosts' ? [run.inputs[name]].flat() : [],
  )
  const named = new Set([...Object.values(members), ...given, ...spares, ...(run.lock?.hosts ?? [])])
  const hosts = [...named].flatMap((name) => (typeof name === 'string' && own(inventory.hosts, name)) || [])
  const shown = hosts
    .slice(0, mostNamed)
    .map(({ name, address, ssh: { port } }) => [name, port === 22 ? address : `${address} port ${port}`])
  return { inventory: inventory.file, hosts: Object.fromEntries(shown), more: hosts.length - shown.length }
}

/** Generates new IDs for the catalogue's links. A failure does not affect the run. */
const renewLinks = ({ client, ui }: WorkerParts): Promise<void> =>
  client.workflow
    .getHandle(catalogueId(ui.taskQueue))
    .signal('show')
    .catch(() => undefined)

/** Loads a fleet's runbook, validates the request and records the start. Throws `InputError`. */
export async function beginFleet(request: FleetLoadRequest, parts: WorkerParts): Promise<FleetLoaded> {
  const { authority, catalogue, environment, runbooks: directories } = parts
  const { input, run } = request
  const asked = { ...request, runbook: '', inputs: input }
  const starter = await identify(authority, await parts.policy(), asked, true)
  const inventory = await environment.inventory()
  const { loaded: first, ...fleet } = await loadFleet(
    input,
    { directories, catalogue, inventory },
    isSchedule(starter.by),
  )
  const loaded = await withContext(first, run, starter, parts)
  const named = targetOfRun(loaded, undefined, inventory)
  const target = targetOf({ ...named, clusters: [...named.clusters, ...fleet.clusters] }, inventory)
  const admission = await admit(parts, { run, starter, loaded, given: input, target, inventory })
  return { ...fleet, loaded: await recordBeginning(admission, request, parts) }
}

/** Adds the user who started the run, the policy and this worker's configuration. */
export async function withContext(
  loaded: Loaded,
  run: LoadRequest['run'],
  { by: person, signer, policy, overrides, isRequest, standing, person: creator }: Starter,
  parts: WorkerParts,
): Promise<LoadedRun> {
  const { attributes, heartbeatTimeoutMs, ui, recordUrl, consoleUrl } = parts
  refuseSecrets(loaded)
  // The user who confirms a request becomes its requester.
  const requester = isRequest ? 'the requester' : person
  const unmet = [
    ...new Set(unanswerable(loaded.program, policy, requester)),
    ...invalidTimes(loaded.program.steps, loaded.inputs, Date.now()),
    ...(overrides.length > 0 && policy !== undefined && isUnnamed(requester)
      ? [needsName('An override')]
      : []),
  ]
  if (unmet.length > 0) throw new InputError(`${unmet.join('\n')}\nNothing was changed.`)
  return {
    ...loaded,
    ...(policy !== undefined && { policy }),
    by: person,
    ...(standing === 'schedule' && creator !== undefined && { creator }),
    ...(signer !== undefined && { signer }),
    ...(isRequest && (await untilNextTime(parts, run.id))),
    attributes: await attributes(),
    heartbeatTimeoutMs,
    ...currentFlags,
    expressionSteps: limits.steps,
    taskTimeoutMs: workflowTaskTimeout,
    announces: await announcing(parts, run.id),
    ui,
    ...(recordUrl !== undefined && { reportUrl: reportPage(recordUrl, run.key) }),
    ...(consoleUrl !== undefined && { consoleUrl: consolePage(consoleUrl, 'live', run.id) }),
  }
}

async function untilNextTime(
  { client }: WorkerParts,
  runId: string,
): Promise<Pick<LoadedRun, 'requestUntilMs'>> {
  const name = seriesOf(runId)
  const found =
    name === undefined
      ? undefined
      : await client.schedule
          .getHandle(schedulePrefix + name)
          .describe()
          .catch((error: Error) =>
            error instanceof ScheduleNotFoundError ? undefined : Promise.reject(error),
          )
  const [next] = found?.info.nextActionTimes ?? []
  // The run needs time to send its notifications and end.
  return next ? { requestUntilMs: next.getTime() - 45_000 } : {}
}

/**
 * Returns a run's notification settings. Enables all events if the channel file is invalid, because the file may be
 * fixed before the run needs it.
 */
async function announcing({ channels, remindAfterMs }: WorkerParts, runId: string): Promise<Announcing> {
  const eventsOf = (channel: NoticeChannel) =>
    pagesOnFailure(channel) && seriesOf(runId) !== undefined
      ? [...channel.events, 'done' as const]
      : channel.events
  const events = await channels().then(
    (all) => [...new Set(Object.values(all).flatMap(eventsOf))],
    () => ['waiting', 'reminder', 'answered', 'failed', 'done'] as const,
  )
  return { events, remindAfterMs }
}

/**
 * Throws `InputError` if the run contains a secret: anyone can read Temporal's history, and the audit log is retained
 * for years.
 */
export function refuseSecrets({ program, inputs }: Loaded): void {
  const found = (part: object): string => secrets.named(JSON.stringify(part)).join(', ')
  const [inProgram, inInputs] = [found(program), found(inputs)]
  if (inProgram !== '')
    throw new InputError(
      `The runbook contains a secret (${inProgram}). Use env:NAME or file:PATH instead. Nothing was changed.`,
    )
  if (inInputs !== '')
    throw new InputError(
      `An input contains a secret (${inInputs}), which is now in Temporal's history. Rotate that secret and use env:NAME or file:PATH instead. Nothing was changed.`,
    )
}

/** Returns true if the run changes its cluster, and the inventory has `probe: true` for it. */
function wantsProbe(loaded: Loaded, { clusters }: Inventory): boolean {
  return loaded.program.effect !== 'read' && clusters[clusterOf(loaded) ?? '']?.probe === true
}
