import { TemporalFailure } from '@temporalio/common'
import {
  condition,
  continueAsNew,
  defineSignal,
  getExternalWorkflowHandle,
  ParentClosePolicy,
  setHandler,
  startChild,
  workflowInfo,
} from '@temporalio/workflow'
import { type Alert, type AlertTarget, requesterOf } from '../../dsl/alerts/alert.ts'
import { incidentWorkflow } from '../../dsl/program/incident.ts'
import { newRunId } from '../../dsl/program/run-id.ts'
import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import type { IncidentOver, IncidentRequest } from '../contract/incident.ts'
import type { RunMemo } from '../contract/run-api.ts'
import { historyIsLong } from '../run/history.ts'
import { type KnownAlert, openAlerts, withAnswers, withDelivery, withStanding } from './known-alerts.ts'
import { hasChange } from '../contract/old-histories.ts'

/** Carries one delivery of alerts to a target's workflow, or all alerts that are still firing to an incident. */
export const alertsSignal = defineSignal<[readonly Alert[]]>('alerts')

export const overSignal = defineSignal<[IncidentOver]>('over')

interface Memory {
  known: readonly KnownAlert[]
  /** The active incident, and the key of the alerts that were last sent to it. */
  open?: { readonly id: string; readonly told: string } | undefined
  last?: { readonly end: string; readonly atMs: number; readonly state?: string }
  actedAloneMs?: number
}

/** Alerts that arrive this soon after an incident are attributed to the same fault. */
const sameFaultMs = 15 * 60_000
/** An already handled alert that is delivered again after this delay triggers a new diagnosis. */
const examineAgainMs = 60_000
const aloneEveryMs = 60 * 60_000
const forgetAfterMs = 7 * 24 * 60 * 60_000

/**
 * Receives all alerts for one target and forwards new ones to one incident at a time. Remembers which alerts were
 * handled, so that a repeat is reported only if the cluster has changed. Exits after a week without a delivery.
 */
export async function quorateAlerts(target: AlertTarget, carried?: Memory): Promise<void> {
  const isContinued = workflowInfo().continuedFromExecutionRunId !== undefined
  const memory: Memory = isContinued && carried ? carried : { known: [] }
  let heardMs = Date.now()
  setHandler(alertsSignal, (alerts) => {
    heardMs = Date.now()
    memory.known = withDelivery(memory.known, alerts, heardMs)
    const isOld = memory.open === undefined && heardMs - (memory.last?.atMs ?? heardMs) > examineAgainMs
    if (isOld && target.runbook === undefined && hasChange('standing-alerts-are-examined'))
      memory.known = withStanding(memory.known, alerts)
  })
  setHandler(overSignal, (over) => {
    const { open } = memory
    if (open?.id !== over.incident) return
    memory.known = withAnswers(memory.known, over)
    memory.open = undefined
    memory.last = {
      end: over.end,
      atMs: Date.now(),
      ...(over.state && { state: over.state }),
    }
    if (over.actedAlone) memory.actedAloneMs = Date.now()
  })
  const isDue = (): boolean => keyOf(openAlerts(memory.known)) !== (memory.open?.told ?? keyOf([]))
  for (;;) {
    await condition(() => isDue() || historyIsLong(), Math.max(1, heardMs + forgetAfterMs - Date.now()))
    if (isDue()) await passOn(target, memory)
    else if (historyIsLong()) return continueAsNew<typeof quorateAlerts>(target, memory)
    else if (Date.now() >= heardMs + forgetAfterMs) return
  }
}

const keyOf = (alerts: readonly Alert[]): string =>
  canonicalText(alerts.map(({ id, firedMs }) => [id, firedMs]))

async function passOn(target: AlertTarget, memory: Memory): Promise<void> {
  const alerts = openAlerts(memory.known)
  const { open, last, actedAloneMs = -Infinity } = memory
  if (open) {
    memory.open = { ...open, told: keyOf(alerts) }
    try {
      return await getExternalWorkflowHandle(open.id).signal(alertsSignal, alerts)
    } catch (error) {
      // The incident has finished or was terminated in the meantime.
      if (!(error instanceof TemporalFailure)) throw error
      memory.open = undefined
      return
    }
  }
  const id = newRunId('incident', target.cluster)
  const isStanding = memory.known.every(({ answered, standing }) => answered || standing)
  const recent = last && (isStanding || Date.now() - last.atMs < sameFaultMs) ? last : undefined
  const memo: RunMemo = { by: requesterOf(alerts), thread: id }
  const request: IncidentRequest = {
    target,
    alerts,
    ...(recent && { before: recent.end }),
    ...(isStanding && last?.state && { knownState: last.state }),
    mayActAlone: Date.now() - actedAloneMs >= aloneEveryMs,
  }
  memory.open = { id, told: keyOf(alerts) }
  await startChild(incidentWorkflow, {
    workflowId: id,
    args: [request],
    memo: { ...memo },
    workflowTaskTimeout,
    parentClosePolicy: ParentClosePolicy.ABANDON,
    staticSummary: `alert on ${target.cluster}`,
  }).catch((error: unknown) => {
    // The ID is already in use. The next iteration generates a new one.
    if (!(error instanceof TemporalFailure)) throw error
    memory.open = undefined
  })
}
