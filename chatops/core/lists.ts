import { listRuns, type RunSummary } from '../../client/run.ts'
import { chatTargetOf } from '../../dsl/policy/chat-policy.ts'
import { didYouMean, listed } from '../../dsl/util/near.ts'
import type { ListCommand } from '../message/grammar.ts'
import { recoveriesMessage, summaryMessage } from '../message/recoveries-message.ts'
import { runsMessage } from '../message/runs-message.ts'
import { type Caller, checkAllowed, readPermissions, reply, replyInFull } from './caller.ts'
import type { RecoveriesQuery } from './gateway-parts.ts'

const RUNS_PER_PAGE = 15
const RECOVERIES_PER_PAGE = 10

/** The numbers of runs to fetch in turn. Clusters and permissions are matched here, and not by Temporal. */
const SEARCH_DEPTHS = [200, 5_000]

/** Lists the runs that the caller is allowed to view, active ones first. */
export async function showRuns(caller: Caller, { of, page = 1, ...command }: ListCommand): Promise<void> {
  const { files, connection, operator } = caller
  const [programs, clusters] = [
    await files.programs(),
    Object.keys((await files.inventory())?.clusters ?? {}),
  ]
  // A runbook that has been deleted can still have runs.
  const isRunbook = async (name: string) =>
    command.cluster !== undefined ||
    (!clusters.includes(name) &&
      (programs.has(name) || (await listRuns(connection, { runbook: name, limit: 1 })).length > 0))
  const runbook = of !== undefined && (await isRunbook(of)) ? of : undefined
  const cluster = command.cluster ?? (runbook === undefined ? of : undefined)
  if (!(await checkAllowed(caller, 'look', { clusters: cluster === undefined ? undefined : [cluster] })))
    return
  const whyNot = await readPermissions(caller)
  const isWanted = (run: RunSummary) =>
    (cluster === undefined || run.cluster === cluster) &&
    whyNot(operator, 'look', chatTargetOf(run)) === undefined
  const end = page * RUNS_PER_PAGE
  let found: readonly RunSummary[] = []
  let searched: number | undefined
  for (const limit of SEARCH_DEPTHS) {
    // In this order, a run that finishes in between is in both lists, and not in neither.
    const active = await listRuns(connection, { runbook, limit, open: true })
    const finished = await listRuns(connection, { runbook, limit, open: false })
    const ids = new Set(finished.map(({ id }) => id))
    found = [...active.filter(({ id }) => !ids.has(id)), ...finished].filter(isWanted)
    searched = Math.max(active.length, finished.length) < limit ? undefined : limit
    if (searched === undefined || found.length > end) break
  }
  const visible = clusters.filter((name) => whyNot(operator, 'look', { clusters: [name] }) === undefined)
  const unknown = [runbook, cluster].find((name) => name && !programs.has(name) && !clusters.includes(name))
  const hint = unknown && didYouMean(unknown, [...programs.keys(), ...visible])
  const runs = found.slice(end - RUNS_PER_PAGE, end)
  await replyInFull(
    caller,
    runsMessage({ runs, runbook, cluster, page, hasMore: found.length > end, searched, hint }),
  )
}

/** Lists the recoveries in the audit log that the caller is allowed to view. */
export async function showRecoveries(caller: Caller, { cluster, page = 1 }: ListCommand): Promise<void> {
  if (!(await checkAllowed(caller, 'look', { clusters: cluster === undefined ? undefined : [cluster] })))
    return
  const found = await caller.readRecoveries({
    maySee: await visibleKinds(caller),
    cluster,
    offset: (page - 1) * RECOVERIES_PER_PAGE,
    limit: RECOVERIES_PER_PAGE,
  })
  await replyInFull(caller, recoveriesMessage(found, cluster, page))
}

/** Shows what the audit log says about a recovery: the named one, that of this thread, or the latest. */
export async function showSummary(caller: Caller, named: string | undefined): Promise<void> {
  if (!(await checkAllowed(caller, 'look', {}))) return
  const run = named ?? caller.follower.runIn(caller.event.place)
  const { recoveries } = await caller.readRecoveries({
    maySee: await visibleKinds(caller),
    ...(run !== undefined && { run }),
    offset: 0,
    limit: run === undefined ? 1 : RECOVERIES_PER_PAGE,
  })
  const ids = [...new Set(recoveries.map(({ id }) => id))]
  const recovery =
    recoveries.find(({ id }) => id === run) ??
    (ids.length === 1 || run === undefined ? recoveries[0] : undefined)
  if (recovery) return replyInFull(caller, summaryMessage(recovery, caller.auditUrl))
  const problem =
    ids.length > 1
      ? `Several recoveries match, such as ${listed(ids.slice(0, 3))}. Specify one of them.`
      : `The audit log has no ${run === undefined ? 'recoveries' : `recovery "${run}"`} that you can view.`
  await reply(caller, `${problem} See \`@quorate recoveries\`, or \`@quorate details RUN\` for other runs.`)
}

async function visibleKinds(caller: Caller): Promise<RecoveriesQuery['maySee']> {
  const whyNot = await readPermissions(caller)
  // A run without a cluster can have changed anything, so it counts as one that holds a lock.
  return ({ runbook, cluster }) =>
    whyNot(caller.operator, 'look', chatTargetOf({ runbook, cluster: cluster || undefined, lock: true })) ===
    undefined
}
