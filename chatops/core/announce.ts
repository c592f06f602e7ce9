import { isSchedule } from '../../dsl/policy/signed.ts'
import { incidentWorkflow } from '../../dsl/program/incident.ts'
import { chatTargetOf } from '../../dsl/policy/chat-policy.ts'
import { setTimeout as sleep } from 'node:timers/promises'
import { describeRun, listRuns, type RunSnapshot, type RunSummary } from '../../client/run.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { endMessage, runMessage } from '../message/run-message.ts'
import { readPermissions } from './caller.ts'
import type { Follower } from './follow.ts'
import type { GatewayParts } from './gateway-parts.ts'
import { findDeciders } from './mentions.ts'

const LOOK_EVERY_MS = 2_000

/**
 * Announces runs that were started outside chat in the first configured room, until the gateway stops. A run is
 * announced if a user started it to change a cluster, or if it is waiting or has failed. Only clusters that at least
 * one user can view from chat are included.
 */
export async function announceRuns(gateway: GatewayParts, follower: Follower): Promise<void> {
  const { platform, connection, signal, log, shownRuns, answerWithinMs } = gateway
  // The key "" stores when the gateway first started. Older runs are not announced.
  const firstMs = shownRuns.get('') ?? Date.now()
  shownRuns.put('', firstMs)
  const busy = new Set<string>()
  let failure = ''
  let room: string | undefined
  const report = (error: unknown): void => {
    if (!signal.aborted && messageOf(error) !== failure)
      log(`Cannot announce runs: ${(failure = messageOf(error))}`)
  }
  while (!signal.aborted) {
    try {
      room ??= (await platform.rooms())[0] ?? ''
      const sinceMs = Math.max(firstMs, Date.now() - answerWithinMs)
      const runs = [
        ...(await listRuns(connection, { open: true, limit: 500 })),
        ...(await listRuns(connection, { open: false, limit: 100 })),
      ]
      await follower.started()
      const shown = new Map(shownRuns.all().map(({ key, value }) => [key, value]))
      const isNew = ({ id, startedMs, endedMs = Infinity }: RunSummary): boolean =>
        endedMs >= sinceMs && !busy.has(id) && !follower.follows(id) && (shown.get(id) ?? 0) < startedMs
      for (const run of runs.filter(isNew)) {
        busy.add(run.id)
        void announce(gateway, follower, run, room)
          .catch(report)
          .finally(() => busy.delete(run.id))
      }
    } catch (error) {
      report(error)
    }
    await sleep(LOOK_EVERY_MS, undefined, { signal }).catch(() => undefined)
  }
}

async function announce(
  gateway: GatewayParts,
  follower: Follower,
  listed: RunSummary,
  room: string,
): Promise<void> {
  const { connection, messenger, auditUrl } = gateway
  // Without search attributes, the list does not show whether a run is waiting.
  if (listed.phase !== undefined && !(await isNews(gateway, listed)))
    return listed.open ? undefined : follower.shown(listed)
  const run = await describeRun(connection, listed.id)
  // A run's cluster is not known until the run has loaded.
  if (run.open && (run.status?.run.hash ?? '') === '') return
  if (!(await isNews(gateway, run))) return run.open ? undefined : follower.shown(run)
  const key = `${run.id}/announce/${run.status?.run.key ?? run.startedMs}`
  const place = { room, ...(run.thread !== undefined && { topic: run.thread }) }
  // An incident's question is self-contained, so it needs no status message above it.
  if (run.open && run.runbook === incidentWorkflow) return follower.follow({ run: run.id, place })
  if (run.open) {
    const message = runMessage(run)
    const status = await messenger.post(key, place, message, 'news')
    const thread = place.topic ? place : { room, thread: status }
    return follower.follow({ run: run.id, status, place: thread }, message)
  }
  await messenger.post(key, place, endMessage(run, auditUrl, await findDeciders(gateway, run)), 'news')
  follower.shown(run)
}

async function isNews(
  { files }: GatewayParts,
  run: RunSummary & Pick<RunSnapshot, 'ending' | 'status'>,
): Promise<boolean> {
  const { phase, runbook, by = '' } = run
  const [{ roles }, whyNot] = await Promise.all([files.policy(), readPermissions({ files })])
  const people = [...new Set(Object.values(roles).flat())]
  if (people.every((person) => whyNot(person, 'look', chatTargetOf(run)) !== undefined)) return false
  // If a start was refused immediately, the user who requested it has already seen the error.
  if (!run.open && run.status?.run.hash === '' && run.thread === undefined && !isSchedule(by)) return false
  if (phase !== undefined && ['waiting', 'failed', 'aborted', 'rolledBack'].includes(phase)) return true
  if (runbook === incidentWorkflow)
    return run.ending?.phase !== 'done' || run.ending.result.outputs['repeats'] !== true
  if (run.thread !== undefined) return true
  return !isSchedule(by) && (await files.programs()).get(runbook)?.effect !== 'read'
}
