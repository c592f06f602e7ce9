import type { Alert, AlertTarget } from '../../dsl/alerts/alert.ts'
import type { LoadRequest } from './run-api.ts'

/** The contract between the alert receiver, the alert workflows and the worker. Types only. */

/** Input of the `quorateIncident` workflow. */
export interface IncidentRequest {
  readonly target: AlertTarget
  readonly alerts: readonly Alert[]
  /** The `outcomeKey` of the previous incident. The same outcome is not announced again. */
  readonly before?: string
  /** False if a run for this target was started automatically within the last hour. */
  readonly mayActAlone: boolean
  /**
   * The `Diagnosis.state` when the alerts were last handled, so that it is not announced again. Set only if all alerts
   * were handled before.
   */
  readonly knownState?: string
}

/** The `over` signal. An incident sends it to the `quorateAlerts` workflow when it stops accepting alerts. */
export interface IncidentOver {
  readonly incident: string
  /** The alerts that the incident handled. */
  readonly alerts: readonly Pick<Alert, 'id' | 'firedMs'>[]
  /** See `IncidentRequest.before`. */
  readonly end: string
  readonly actedAlone: boolean
  /** The last `Diagnosis.state`. Older incidents do not send it. */
  readonly state?: string
}

/** Input of the `quorate.incident` activity, which returns a `LoadedRun` whose only action is the diagnosis. */
export interface IncidentLoadRequest {
  readonly run: LoadRequest['run']
  readonly cluster: string
  readonly alerts: readonly Alert[]
}

/** Result of the `quorate.cure` activity, which takes a runbook name. */
export interface RemedyFacts {
  /** The sha256 of the program, in hex. */
  readonly hash: string
  /** True if the runbook has a `cluster` input. */
  readonly takesCluster: boolean
  /** Why the runbook must not start without approval. */
  readonly needsPerson?: string
}
