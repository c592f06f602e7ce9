import type { Values } from '../util/json.ts'

type TypedInputs = Readonly<Record<string, string>>

/** The part of a plugin that workflows and clients use. It must import no package. See docs/explanation/design.md. */
export interface PluginDeclaration {
  readonly name: string
  /** Set if the plugin supplies the cluster kind of its name. */
  readonly system?: SystemDeclaration
  /** By runbook: inputs that make it ask before its first change, so that a proposal's approval carries over. */
  readonly askFirst?: Readonly<Record<string, TypedInputs>>
  /** Actions of earlier releases that no longer exist. An error about one names the upgrade step. */
  readonly removedActions?: readonly string[]
  /** Returns a runbook that the requester must also be allowed to run. `runbooks` are those that contain the step. */
  permissionFor?(call: { runbooks: readonly string[]; action: string; input: Values }): string | undefined
}

export interface SystemDeclaration {
  /** Read actions with the outputs of `cluster.inspect` and `cluster.diagnose`, and the action that returns a backup's `takenAt`. */
  readonly actions: { readonly health: string; readonly diagnosis: string; readonly backup?: string }
  /** The output of the diagnosis that contains the members, unless they are at the top level. */
  readonly statusKey?: string
  /** `inspect` runs the diagnosis. The `look` permission allows it. */
  readonly runbooks: { readonly inspect: string; readonly backup?: string; readonly drill?: string }
  /** Runbooks with the inputs `time` and `timeline`, least disruptive first, by the name of what they restore. */
  readonly restores?: Readonly<Record<string, string>>
  /** A runbook that shows what happened to the data, and the one that its results lead to. `plan` permits the first. */
  readonly history?: { readonly show: string; readonly restore: string }
  /** The runbook that workers start for a left-out host that is back. Its actions must check the recovery's approval. */
  readonly fence?: string
  /** The inputs with which the console starts `inspect`. */
  readonly consoleInputs: Values
  readonly alerts?: StandardAlerts
}

/** The names of a system's usual Prometheus alerts. They need no rule. */
export interface StandardAlerts extends Readonly<Record<'all' | 'members' | 'quota' | 'space', RegExp>> {
  /** The alert for a member that is down, if it has no label for that member. */
  readonly memberDown: string
  /** The codes of the findings that explain an alert about space. */
  readonly spaceFindings: readonly string[]
  /** The remedy for such an alert without such a finding. */
  freeSpace(revision: number): { readonly runbook: string; readonly inputs: TypedInputs }
}
