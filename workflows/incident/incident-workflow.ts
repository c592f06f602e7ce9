import {
  allHandlersFinished,
  CancellationScope,
  condition,
  getExternalWorkflowHandle,
  proxyActivities,
  setHandler,
  workflowInfo,
} from '@temporalio/workflow'
import { incidentWorkflow } from '../../dsl/program/incident.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import type { IncidentLoadRequest, IncidentRequest } from '../contract/incident.ts'
import type { LoadedRun, RunResult } from '../contract/run-api.ts'
import { announceWaits, withEndAnnounced } from '../run/announce.ts'
import { openChatRefusals } from '../run/chat-refusals.ts'
import { failure } from '../run/end-failure.ts'
import { keepEvidence } from '../run/keep-evidence.ts'
import { openSession } from '../run/open-session.ts'
import type { RunSession } from '../run/run-session.ts'
import { Incident } from './incident.ts'
import { type IncidentEnd, outcomeKey } from './response.ts'
import { alertsSignal, overSignal } from './alerts-workflow.ts'

import { outputsMarkdown } from '../run/markdown-lines.ts'
import { hasChange } from '../contract/old-histories.ts'

type LoadActivities = { readonly 'quorate.incident': (request: IncidentLoadRequest) => Promise<LoadedRun> }

const { 'quorate.incident': load } = proxyActivities<LoadActivities>({
  summary: 'log the alert',
  startToCloseTimeout: '30s',
  retry: { initialInterval: '500ms', maximumInterval: '10s', nonRetryableErrorTypes: ['InputError'] },
})

/** Handles the alerts for one cluster. An incident is displayed and audited like a run, and accepts decisions too. */
export async function quorateIncident(request: IncidentRequest): Promise<RunResult> {
  const { parent } = workflowInfo()
  if (parent === undefined)
    throw failure(
      'InputError',
      'Only `quorate alerts` can start an incident. To inspect a cluster, run cluster-diagnose.',
    )
  const session = openSession()
  const incident = new Incident(session, request)
  setHandler(alertsSignal, (alerts) => incident.hear(alerts))
  const run = async (): Promise<RunResult> => {
    let end: IncidentEnd | undefined
    let key: string
    try {
      end = await incident.answer(await begin(session, request))
    } finally {
      incident.board.close('closed')
      const handled = [...request.alerts, ...incident.answered.values()]
      key = keyOf(incident, end)
      const over = {
        incident: session.identity.id,
        alerts: handled.map(({ id, firedMs }) => ({ id, firedMs })),
        end: key,
        actedAlone: incident.alone !== undefined,
        state: incident.seen?.state ?? '',
      }
      await getExternalWorkflowHandle(parent.workflowId)
        .signal(overSignal, over)
        .catch(() => undefined)
      await condition(() => allHandlersFinished() && session.settled)
    }
    return finish(session, incident, request, end, key)
  }
  return CancellationScope.nonCancellable(() => withEndAnnounced(session, run))
}

async function begin(
  session: RunSession,
  { target: { cluster }, alerts }: IncidentRequest,
): Promise<LoadedRun> {
  const { id, key } = session.identity
  const loaded = await load({ run: { id, key }, cluster, alerts })
  session.load(loaded, cluster)
  void keepEvidence(session)
  if (loaded.announces) void announceWaits(session, loaded.announces)
  openChatRefusals(session)
  return loaded
}

/** Incidents that ended before the patch used the first line of their outcome, and must replay that way. */
function keyOf({ seen }: Incident, end: IncidentEnd | undefined): string {
  const key = outcomeKey(seen?.healthy === true, end)
  return key === 'healthy' || hasChange('incidents-compare-outcome-codes') ? key : (end?.lines[0] ?? '')
}

async function finish(
  session: RunSession,
  incident: Incident,
  { alerts: [first], before }: IncidentRequest,
  end: IncidentEnd,
  key: string,
): Promise<RunResult> {
  const { seen, runs, alone } = incident
  const healthy = seen?.healthy === true
  const sinceMs = Date.now() - (first?.firedMs ?? Infinity)
  const took =
    healthy && end.outcome === 'cured' && sinceMs > 0
      ? [`Resolved ${elapsed(sinceMs)} after the alert fired.`]
      : []
  const findings = [...end.lines, ...took, ...(alone === undefined ? [] : [alone])]
  const isKnown = end.isKnown === true || key === before
  const repeats = runs.length === 0 && session.journal.entries.length === 0 && isKnown
  const outputs = { outcome: end.outcome, healthy, findings, runs, repeats }
  if (!repeats) await incident.board.tell('outcome', [`${session.title}:`, ...findings].join('\n'))
  incident.board.finish()
  session.showOutputs(outputsMarkdown(outputs))
  const done = session.allSteps().filter(({ status }) => status === 'done').length
  const notNeeded = session.allSteps().length - done
  return session.result(incidentWorkflow, outputs, { done, skipped: 0, notNeeded, failed: 0 })
}
