import { ActivityFailure } from '@temporalio/common'
import {
  defineQuery,
  proxyActivities,
  setCurrentDetails,
  setHandler,
  workflowInfo,
} from '@temporalio/workflow'
import { render } from '../../dsl/expression/expression.ts'
import { mayCause } from '../../dsl/policy/policy-fits.ts'
import { identityOfLock } from '../../dsl/program/lock.ts'
import { defined, isJsonMap, type Json } from '../../dsl/util/json.ts'
import { messageOf, present } from '../../dsl/util/text.ts'
import { withRequirements } from '../decisions/requirements.ts'
import { whyNotInAdvance } from '../decisions/who-may.ts'
import { escapedMessage } from '../interpreter/escaped.ts'
import { initialValues } from '../interpreter/initial-values.ts'
import type { LockHolder } from '../contract/lock.ts'
import type { HolderRequest, LoadedRun, LoadRequest } from '../contract/run-api.ts'
import { asEndFailure, failure } from '../run/end-failure.ts'
import type {
  ClusterRequest,
  ClusterSnapshot,
  Durations,
  DurationsRequest,
  Plan,
  PlannedStep,
  PlanRequest,
} from '../contract/plan.ts'
import { planDetails, planningDetails, startLines } from './plan-details.ts'
import { planPorts } from './plan-ports.ts'
import { makePlan } from './planner.ts'
import type { EndedSteps } from '../contract/preflight.ts'
import { readHostLocks } from '../run/host-lock.ts'
import { runPreflight } from '../run/preflight-activity.ts'
import { leaseTargetsOf, readLeases } from '../run/marks.ts'
import { pacer } from '../run/pace.ts'
import { memoOf, takeOptions } from '../run/run-memo.ts'
import { hasChange } from '../contract/old-histories.ts'

type Activities = {
  readonly 'quorate.load': (request: LoadRequest) => Promise<LoadedRun>
  readonly 'quorate.holder': (request: HolderRequest) => Promise<LockHolder | null>
  readonly 'quorate.cluster': (request: ClusterRequest) => Promise<ClusterSnapshot>
  readonly 'quorate.durations': (request: DurationsRequest) => Promise<Durations>
}

const activities = proxyActivities<Activities>({
  startToCloseTimeout: '1m',
  retry: { initialInterval: '500ms', maximumAttempts: 4, nonRetryableErrorTypes: ['InputError'] },
})

/**
 * Plans what a runbook would do if it ran now. Reads from the cluster, changes nothing and holds no lock. Input:
 * `{"runbook": "restart-member", "inputs": {"cluster": "demo", …}}`.
 */
export async function quoratePlan(request?: Json): Promise<Plan> {
  const progress: { steps: readonly PlannedStep[]; plan?: Plan } = { steps: [] }
  setHandler(defineQuery<Plan | readonly PlannedStep[]>('plan'), () => progress.plan ?? progress.steps, {
    description: 'The plan, or the steps planned so far if it is not complete yet.',
  })
  try {
    const { plan, loaded } = await planned(request, (title, steps) => {
      progress.steps = steps
      // The details show only the first steps and a count of the rest.
      if (steps.length < 200 || steps.length % 100 === 0) setCurrentDetails(planningDetails(title, steps))
    })
    progress.plan = plan
    setCurrentDetails(planDetails(plan, loaded.ui && startLines(plan, loaded.ui, workflowInfo().workflowId)))
    return progress.plan
  } catch (error) {
    const end = asEndFailure(error)
    setCurrentDetails(`**Planning failed.** ${escapedMessage(messageOf(end), 1500)}`)
    throw end
  }
}

async function planned(
  request: Json | undefined,
  show: (title: string, steps: readonly PlannedStep[]) => void,
): Promise<{ readonly plan: Plan; readonly loaded: LoadedRun }> {
  const { runbook, inputs: given = {} } = checked(takeOptions(request).inputs)
  const { workflowId: id, firstExecutionRunId: key } = workflowInfo()
  const { by, reason, via, proof, at } = memoOf()
  const asked = { runbook, inputs: given, run: { id, key }, ...defined({ by, reason, via, proof, at }) }
  const loaded = await activities['quorate.load'](asked)
  const { program, inputs, inventory, hash, heartbeatTimeoutMs, lock, refusal } = loaded
  const madeMs = Date.now()
  const cluster = clusterOf(loaded)
  const marking = leaseTargetsOf(loaded, cluster)
  const skipsRecovered = program.quorum === 'lost' && hasChange('plan-skips-recovered')
  const looking = Promise.all([
    cluster === undefined ? undefined : clusterStatusIn(cluster),
    holderOf(loaded, cluster, key),
    activities['quorate.durations']({ runbook }),
    marking && readLeases(marking),
  ])
  const model = looking.then(
    ([sight]) => sight?.model,
    () => undefined,
  )
  // In a recovery, these reads and the runbook's checks both wait for the dead hosts, so run them concurrently.
  if (!skipsRecovered) await looking
  const identity = { id, key, runbook, hash, ...defined({ cluster }), ...identityOfLock(lock) }
  const startedAt = new Date(madeMs).toISOString()
  const preflight = (ended: EndedSteps) =>
    runPreflight(loaded, { run: identity, startedAt, ended, optionalToo: true })
  const made = await makePlan({
    program,
    given: initialValues(loaded, identity, startedAt),
    ports: {
      ...planPorts(identity, heartbeatTimeoutMs),
      report: (steps) => show(program.title, steps),
      ...(loaded.preflight && refusal === undefined && { preflight }),
      ...(loaded.longLoops && { breathe: pacer() }),
    },
    longLoops: loaded.longLoops,
    skipsRecovered,
    requirements: loaded.requirements,
    ...(loaded.requirements && {
      acceptsInAdvance: (approval) =>
        whyNotInAdvance(loaded, withRequirements(approval, loaded.requirements)) === undefined,
    }),
    model,
    ...(cluster !== undefined && { locked: cluster }),
  })
  const [sight, own, durations, marks] = await looking

  const warnings = present([
    via && `An AI assistant (${loaded.by}) proposed this plan. Check its inputs.`,
    ...(made.warnings ?? []),
    ...(loaded.warnings ?? []),
    ...requirementWarnings(loaded),
    marks?.unknown,
  ])
  const plan: Plan = {
    format: 1,
    runbook,
    title: program.title,
    hash,
    given,
    inputs,
    ...defined({ inventory, inventoryDigest: loaded.inventoryDigest, runbookHash: loaded.runbookHash }),
    types: Object.fromEntries(Object.entries(program.inputs).map(([name, { type }]) => [name, type])),
    effect: program.effect,
    by: loaded.by,
    madeMs,
    durations,
    ...made,
    ...(refusal && { verdict: { kind: 'refused', code: 'invalid-input', ...refusal } }),
    ...defined({ lock, reach: loaded.reach }),
    ...(warnings.length > 0 && { warnings }),
    steps: made.steps.map((step) => ({ ...step, ...expected(step, durations) })),
    ...defined({
      cluster,
      lockedBy:
        [own, marks?.holder].find((one) => one && !one.isBrief && !(loaded.isBackup && one.idle)) ??
        undefined,
      fingerprint: sight?.fingerprint,
    }),
  }
  return { plan, loaded }
}

const requirementWarnings = ({ requirements = [], program }: LoadedRun): readonly string[] =>
  requirements
    .filter(({ harm }) => mayCause(program, harm))
    .map(
      ({ name, harm }) =>
        `Policy rule "${name}" requires approval from a second person before the first ${harm}.`,
    )

function checked(request: Json): PlanRequest {
  const { runbook, inputs: given = {}, ...others } = isJsonMap(request) ? request : {}
  const [other] = Object.keys(others)
  const { inputs } = takeOptions(given)
  if (typeof runbook === 'string' && runbook !== '' && isJsonMap(inputs) && other === undefined)
    return { runbook, inputs }
  const unexpected = other === undefined ? '' : ` Unknown field "${other}".`
  throw failure('InputError', `The input for a plan must be {"runbook": "NAME", "inputs": {…}}.${unexpected}`)
}

function clusterOf({ program, inputs }: LoadedRun): string | undefined {
  const name = program.cluster && render(program.cluster, { inputs, vars: {}, steps: {} })
  return typeof name === 'string' && name !== '' ? name : undefined
}

/** Returns the run holding a lock that this run would need. */
async function holderOf(
  { program, lock }: LoadedRun,
  cluster: string | undefined,
  key: string,
): Promise<LockHolder | null> {
  const { name, hosts, clusters = [] } = lock ?? {}
  if (hosts !== undefined) return (await readHostLocks({ key, hosts, clusters })).holder ?? null
  if (name !== undefined) return activities['quorate.holder']({ name, untilFree: false, idle: true })
  if (cluster === undefined || program.effect === 'read') return null
  return activities['quorate.holder']({ cluster, untilFree: false, idle: true })
}

/** Returns undefined if the cluster cannot be read. Planning continues, and the plan's steps report the reason. */
async function clusterStatusIn(cluster: string): Promise<ClusterSnapshot | undefined> {
  try {
    return await activities['quorate.cluster']({ cluster })
  } catch (error) {
    if (error instanceof ActivityFailure) return undefined
    throw error
  }
}

const expected = ({ step }: PlannedStep, { byStep }: Durations) =>
  defined({ expectedMs: byStep[step.replace(/\[[^\]]*\]/g, '')] })
