import { InputError } from '../../activities/common/failure.ts'
import { digestOf } from '../../audit/record/chain.ts'
import { clusterOf } from '../../audit/record/from-run.ts'
import { inventoryFacts } from '../../dsl/inventory/inventory-facts.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { allActionsOf } from '../../dsl/program/hooks.ts'
import { checkInputs, inputProblemsText } from '../../dsl/program/inputs.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import type { Program } from '../../dsl/program/program.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { defined, type Json, mapIn, mapValues, own, type Values } from '../../dsl/util/json.ts'
import { listed } from '../../dsl/util/near.ts'
import type { RunIdentity } from '../../workflows/contract/ports.ts'
import type { Edits, LoadedRun, PreparedReload, ReloadRequest } from '../../workflows/contract/run-api.ts'
import { afterReload } from '../../workflows/interpreter/hook-series.ts'
import { initialValues } from '../../workflows/interpreter/initial-values.ts'
import type { WorkerParts } from '../parts.ts'
import { compiledOnce } from '../runbooks/compiled-once.ts'
import { readRunbooks } from '../runbooks/runbooks.ts'
import { refuseSecrets, traitsOf } from '../start/begin-run.ts'
import { checkStart } from '../start/check-start.ts'
import { addHooks } from '../start/load-hooks.ts'
import { keptOf } from '../start/load.ts'
import { carryOver } from './carry-over.ts'
import { differenceOf, mostChangedLines, type Version } from './difference.ts'
import { retrace } from './retrace.ts'
import { reloadTerms } from './terms.ts'

const mostCharacters = 100_000

/** Compares a waiting run with its runbook as it is now. Throws `InputError` if the run cannot go on with it. */
export async function prepareReload(request: ReloadRequest, parts: WorkerParts): Promise<PreparedReload> {
  const { run, loaded: before, state, startedAt, mayEditUndo } = request
  const inventory = await parts.environment.inventory()
  const after = await loadAgain(request, inventory, parts)
  const difference = differenceOf(before, after)
  if (difference?.length === 0)
    throw new InputError(
      `The worker's copy of ${after.program.file} does not differ from what the run is executing. Save the correction there, or use \`quorate retry\`.`,
    )
  if (difference === undefined || difference.join('\n').length > mostCharacters)
    throw new InputError(
      `The edit is too large to review: the limits are ${mostChangedLines} lines and ${mostCharacters} characters.`,
    )
  const traced = async (loaded: LoadedRun) => {
    const [{ program }, initial] = [loaded, initialValues(loaded, run, startedAt)]
    return { program, trace: await retrace({ program, initial, state, locked: run.cluster }) }
  }
  const [old, now] = [await traced(before), await traced(after)]
  const carried = carryOver({ before: old, after: now, state, mayEditUndo })
  const { requirements, target, approval } = await reloadTerms(after, old.trace, inventory, parts)
  return {
    state: { ...carried.state, ...(state.hooks && { hooks: afterReload(state.hooks) }) },
    warnings: [...carried.warnings, ...editedActions(before.program, after.program)],
    loaded: { ...after, ...defined({ requirements, target }), reloadedAt: (state.asks ?? 0) + 1 },
    digest: digestOfVersion(after),
    difference,
    ...defined({ approval }),
  }
}

/** A program has only the digests of custom actions, so the difference cannot show their scripts. */
const editedActions = (before: Program, after: Program): readonly string[] =>
  Object.values(allActionsOf(after)).flatMap(({ name, version }) =>
    version === undefined || version.program === own(allActionsOf(before), name)?.version?.program
      ? []
      : `The script of the custom action ${name} is ${name in allActionsOf(before) ? 'edited' : 'new to this run'}, and is not shown here. Review its file.`,
  )

export const digestOfVersion = ({ program, inputs, inventory }: Version): string =>
  digestOf({ program, inputs, inventory })

export const compileNow = async (runbook: string, { runbooks, catalogue }: WorkerParts) =>
  compiledOnce(runbook, await readRunbooks(runbooks), catalogue)

/** Compares a run with the worker's files. */
export async function findEdits(
  run: RunIdentity,
  actions: Program['actions'],
  parts: WorkerParts,
): Promise<Edits> {
  const now = await compileNow(run.runbook, parts).catch(() => undefined)
  const edited = Object.values(actions).flatMap(({ name, version: before }) => {
    const { version } = parts.catalogue.get(name) ?? {}
    return before && version && canonicalText(before) !== canonicalText(version)
      ? [[name, version] as const]
      : []
  })
  return {
    runbook: now ? digestOf({ ...now.program, actions }) !== run.hash : 'broken',
    actions: Object.fromEntries(edited),
  }
}

/** Repeats the checks of a start. The run keeps its requester, its lock and the behaviour of its release. */
async function loadAgain(
  request: ReloadRequest,
  inventory: Inventory,
  parts: WorkerParts,
): Promise<LoadedRun> {
  const { run, loaded: before } = request
  const { program, hash } = await compileNow(run.runbook, parts)
  const inputs = inputsFor(program, request, inventory)
  const version = await addHooks({ program, hash, inputs }, inventory, parts)
  const { inventory: read } = keptOf(program, inputs, factsFor(before.inventory, inventory))
  const { inventory: _read, runbookHash: _hash, ...kept } = before
  const after = { ...kept, ...version, ...defined({ inventory: read }) }
  refuseSecrets(after)
  if (before.beside !== undefined) throw new InputError('The run does not hold the lock on its cluster.')
  const { lock, refusal } = await checkStart(after, run.id, { ...parts, inventory })
  if (refusal) throw new InputError(refusal.why)
  requireSameLock(before, { ...after, lock })
  const { services, ...traits } = traitsOf(after, inventory, parts.catalogue)
  const members = before.services?.members
  return { ...after, ...traits, ...(services && { services: { ...services, ...defined({ members }) } }) }
}

/** Keeps the run's inputs. Only those that are new, or have a new default, get their default. */
function inputsFor(
  { inputs: specs }: Program,
  { loaded, given }: ReloadRequest,
  inventory: Inventory,
): Values {
  const isKept = (name: string): boolean => {
    const [before, after] = [own(loaded.program.inputs, name), own(specs, name)]
    if (given.includes(name) && before?.type !== after?.type)
      throw new InputError(
        `The edit removes the input "${name}", or changes its type, but the run has a value for it.`,
      )
    const meaning = (spec: typeof before) => canonicalText([spec?.type, spec?.default])
    return given.includes(name) || meaning(before) === meaning(after)
  }
  const kept = Object.entries(loaded.inputs).filter(([name]) => isKept(name))
  const others = Object.entries(specs).filter(([name]) => !isKept(name))
  const checked = checkInputs(Object.fromEntries(others), {}, inventory)
  if (checked.ok) return { ...Object.fromEntries(kept), ...checked.value }
  throw new InputError(`A new input needs a default.\n${inputProblemsText(checked.problems)}`)
}

/**
 * Returns the inventory with its current variables, and otherwise as far as the run has read it. The run itself may
 * have moved members since.
 */
function factsFor(read: Values = {}, inventory: Inventory) {
  const { hosts, groups, clusters } = inventoryFacts(inventory)
  const asRead = <Facts extends object>(all: Readonly<Record<string, Facts>>, known: Json | undefined) =>
    mapValues(all, (facts, name): Facts => {
      const { vars: _vars, labels: _labels, ...fixed } = mapIn(own(mapIn(known), name))
      return { ...facts, ...fixed }
    })
  return {
    hosts: asRead(hosts, read['hosts']),
    groups: Object.assign({ ...groups }, mapIn(read['groups'])),
    clusters: asRead(clusters, read['clusters']),
  }
}

type Locking = Pick<LoadedRun, 'program' | 'inputs'> & { readonly lock?: LoadedRun['lock'] | undefined }

function requireSameLock(before: Locking, after: Locking): void {
  const unlocked = (after.lock?.hosts ?? []).filter((host) => !before.lock?.hosts?.includes(host))
  if (before.lock?.hosts && unlocked.length > 0)
    throw new InputError(`The edit would change ${listed(unlocked, 5)}, which this run has not locked.`)
  const lockOf = ({ program, inputs, lock }: Locking): string =>
    canonicalText([
      clusterOf({ program, inputs }),
      program.cluster && program.effect === 'read',
      lock?.name,
      lock?.hosts !== undefined,
      program.quorum,
    ])
  if (lockOf(before) === lockOf(after)) return
  const held = clusterOf(before) ?? (before.lock && lockLabel(before.lock)) ?? 'nothing'
  throw new InputError(`The edit changes the run's cluster, lock or "quorum". The run is for ${held}.`)
}
