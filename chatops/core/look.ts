import { suggest } from '../../dsl/util/near.ts'
import { type Caller, checkAllowed, readPermissions, reply, replyInFull } from './caller.ts'
import { findAllowedRun } from './decide.ts'
import { startAndFollow } from './offer.ts'
import { runDetailsMessage, runMessage } from '../message/run-message.ts'
import { detailsMessage } from '../message/question-message.ts'
import { own } from '../../dsl/util/json.ts'
import { systemOf } from '../../dsl/systems.ts'

/** Shows a run's status and follows the run in this thread. */
export async function show(caller: Caller, named: string | undefined): Promise<void> {
  const { event } = caller
  const run = await findAllowedRun(caller, 'look', named)
  if (run === undefined) return
  const message = runMessage(run)
  const status = await reply(caller, message, 'status')
  const { room, thread = status } = event.place
  caller.follower.follow({ run: run.id, status, place: { room, thread } }, message)
  caller.follower.attend(run.id)
}

/** Shows the full text of a run's question or result, or else its steps. */
export async function showDetails(caller: Caller, named: string | undefined): Promise<void> {
  const run = await findAllowedRun(caller, 'look', named)
  if (!run) return
  const waiting = run.open ? run.status?.view.waiting : undefined
  await replyInFull(caller, waiting ? detailsMessage(waiting, run.down) : runDetailsMessage(run))
}

/** Shows a cluster's status by running the inspection of its kind. */
export async function showStatus(caller: Caller, named: string | undefined): Promise<void> {
  const { event, operator, account } = caller
  const all = (await caller.files.inventory())?.clusters ?? {}
  const clusters = Object.keys(all)
  const whyNot = await readPermissions(caller)
  const targetOn = (name?: string) => ({
    runbook: systemOf(own(all, name ?? '')).runbooks.inspect,
    clusters: name === undefined ? undefined : [name],
  })
  const visible = clusters.filter((name) => whyNot(operator, 'look', targetOn(name)) === undefined)
  const cluster = named ?? (visible.length === 1 ? visible[0] : undefined)
  if (!(await checkAllowed(caller, 'look', targetOn(cluster)))) return
  if (cluster === undefined || (clusters.length > 0 && !clusters.includes(cluster))) {
    const problem =
      cluster === undefined ? 'Specify a cluster: "status CLUSTER".' : `Unknown cluster "${cluster}".`
    await reply(caller, `${problem} ${suggest(cluster ?? '', visible) ?? ''}`.trim())
    return
  }
  const inputs = { cluster }
  await startAndFollow(caller, {
    request: {
      kind: 'run',
      runbook: targetOn(cluster).runbook,
      inputs,
      by: operator,
      account,
      place: event.place,
    },
    key: event.id,
    status: await reply(caller, `⏳ Inspecting ${cluster} …`, 'status'),
  })
}
