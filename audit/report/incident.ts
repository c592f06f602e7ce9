import { diagnosisOf } from '../../views/diagnosis.ts'
import type { AuditEvent } from '../record/event.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { momentOf } from './attempts.ts'
import { aside, codePart, items, ownText, phrase, type Text, time } from './content.ts'
import type { IncidentTimes, RunSummaryFacts } from './model.ts'
import { lasted } from './times.ts'

/** Extracts an incident's timestamps from its events. Other kinds of run have none. */
export function incidentCollector() {
  let times: IncidentTimes | undefined
  return {
    add(event: AuditEvent): void {
      if (event.name === 'run.began' && event.data.alerts !== undefined)
        times ??= {
          firedMs: Math.min(...event.data.alerts.map(({ firedMs }) => firedMs)),
          receivedMs: Math.min(...event.data.alerts.map(({ receivedMs }) => receivedMs)),
        }
      if (times === undefined) return
      const atMs = momentOf(event)
      if (event.name === 'action.done') {
        const { healthyMs: _before, ...others } = times
        const { healthy } = diagnosisOf(event.data.output)
        times = { diagnosedMs: atMs, ...others, ...(healthy && { healthyMs: atMs }) }
      }
      if (event.name === 'person.asked') times = { askedMs: atMs, ...times }
      if (event.name === 'person.decided' && recordOf(event.data.entry)['decision'] === 'approve')
        times = { consentMs: atMs, ...times }
    },
    times: (): IncidentTimes | undefined => times,
  }
}

/** Returns the rows of an incident's summary. Each run that the incident started reports its own changes and losses. */
export function incidentFacts(
  { firedMs, receivedMs, diagnosedMs, askedMs, consentMs, healthyMs }: IncidentTimes,
  { alerts = [], outputs }: RunSummaryFacts,
): readonly (readonly [string, Text])[] {
  const after = (ms: number | undefined): Text =>
    ms === undefined
      ? ownText('not recorded')
      : [time(ms), ms >= firedMs && aside(phrase`${ownText(lasted(ms - firedMs))} after it fired`)]
  const listOf = (name: string): readonly string[] => [recordOf(outputs)[name] ?? []].flat().map(String)
  const rows = alerts.slice(0, 10).map(({ name, instance, summary }) => [name, aside(instance, summary)])
  return [
    ['Alerts', items([...rows, ...(alerts.length > 10 ? [phrase`${alerts.length - 10} more`] : [])])],
    ['Fired', time(firedMs)],
    ['Received', after(receivedMs)],
    ['Diagnosed', after(diagnosedMs)],
    ['Approval requested', askedMs !== undefined && after(askedMs)],
    ['Approved', askedMs !== undefined && after(consentMs)],
    ['Healthy at', after(healthyMs)],
    ['Findings', items(listOf('findings'))],
    ['Runs', items(listOf('runs').map(codePart))],
  ]
}
