import type { Alert, AlertTarget } from '../../dsl/alerts/alert.ts'
import type { LoadRequest } from './run-api.ts'

/** The contract between the receiver of alerts, their workflows and the worker. Types only. */

/** The input of the workflow `quorateIncident`. */
export interface IncidentRequest {
  readonly target: AlertTarget
  readonly alerts: readonly Alert[]
  /** What the incident just before this one ended with. The same end is no news. */
  readonly before?: string
  /** False if a run of this target has started without a person within the last hour. */
  readonly mayActAlone: boolean
  /** Set if all alerts were answered before: the `Diagnosis.state` of that time, which is no news. */
  readonly knownState?: string
}

/** The signal `over`, with which an incident tells the workflow of its target that it takes no more alerts. */
export interface IncidentOver {
  readonly incident: string
  /** The alerts that it has answered. */
  readonly alerts: readonly Pick<Alert, 'id' | 'firedMs'>[]
  /** See `IncidentRequest.before`. */
  readonly end: string
  readonly actedAlone: boolean
  /** The last `Diagnosis.state`. Older incidents do not send it. */
  readonly state?: string
}

/** Input of the activity `quorate.incident`, which returns a `LoadedRun` whose one action is the diagnosis. */
export interface IncidentLoadRequest {
  readonly run: LoadRequest['run']
  readonly cluster: string
  readonly alerts: readonly Alert[]
}

/** The result of the activity `quorate.cure`, whose input is the name of a runbook. */
export interface CureFacts {
  /** The sha256 of the program, in hex. */
  readonly hash: string
  /** The runbook has the input `cluster`. */
  readonly takesCluster: boolean
  /** Why it must not start without a person. */
  readonly needsPerson?: string
}
