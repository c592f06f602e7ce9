import type { Requirement } from '../../dsl/policy/rules.ts'
import type { ClusterModel } from '../../dsl/inventory/cluster-model.ts'
import type { GateStep, ManualStep, Program, Step, UsesStep } from '../../dsl/program/program.ts'
import { isPlainGroup } from '../../dsl/program/shown-steps.ts'
import type { StepContext } from '../interpreter/step-context.ts'
import type { Condition, PlannedStep, PlanPorts, PlanVerdict } from '../contract/plan.ts'
import { type Doubt, type Doubts, knownValues, markOf, predictEach } from './plan-knowledge.ts'
import type { PlanNotes } from './plan-notes.ts'
import type { ActionCall, Approval, FailureKind } from '../contract/ports.ts'
import type { EndedSteps } from '../contract/preflight.ts'
import type { InitialValues } from '../interpreter/scope.ts'
import { summaryOf, renderText } from '../interpreter/summary.ts'
import { defined, type Json, type Values } from '../../dsl/util/json.ts'

export interface PlanStart {
  readonly program: Program
  readonly given: InitialValues
  readonly ports: PlanPorts
  /** The current state of the cluster, if it could be read. */
  readonly model?: ClusterModel | Promise<ClusterModel | undefined>
  /** The cluster that a run would lock. */
  readonly locked?: string
  /** Enables loop limits, and omits the remaining loop items once the plan is full. Absent in older plans. */
  readonly longLoops?: true | undefined
  /** Skips reads from a cluster that the run has not recovered yet. Absent in older plans. */
  readonly skipsRecovered?: boolean
  /** Set if there is a policy. Returns whether the policy accepts the requester's pre-approval. */
  readonly acceptsInAdvance?: (approval: Pick<Approval, 'by' | 'people' | 'notRequester' | 'harm'>) => boolean
  /** Set if there is a policy. */
  readonly requirements?: readonly Requirement[] | undefined
  /** Set if only the list of changes is needed. The planner then continues past steps that would fail. */
  readonly preflight?: { readonly ended: EndedSteps; readonly needsOutputOf: (step: Step) => boolean }
}

/** The planner's position, and what is known at that point. */
export interface PlanContext extends StepContext {
  readonly doubts: Doubts
  readonly depth: number
  readonly happens: 'yes' | 'perhaps'
  /** A failure here would be rescued, so it does not end the run. */
  readonly rescued?: true
  /** The `if` of this step. */
  readonly condition?: Condition | undefined
}

/** Thrown to end the plan at a step where the run would end. */
export class WouldEnd extends Error {
  readonly verdict: PlanVerdict

  constructor(verdict: PlanVerdict) {
    super(verdict.kind)
    this.verdict = verdict
  }
}

type PlanProblem = {
  readonly message: string
  readonly kind: FailureKind | 'wrong'
  readonly code?: string | undefined
}

export type Details = Omit<PlannedStep, 'step' | 'kind' | 'summary' | 'depth' | 'happens' | 'if'>

/** Builds the lines of a plan, tracking what the run would have changed before each one. */
export class PlanLines {
  readonly start: PlanStart
  readonly notes: PlanNotes
  /** Summary of the most recent step that would change something. */
  #change: string | undefined
  /** The last result of `summary`, which is needed several times for one step. */
  #latest: { readonly step: Step; readonly values: Values; readonly summary: string } | undefined
  /** The unreachable hosts. Set only if a survey in this plan found that the cluster has lost quorum. */
  unreachable: readonly string[] | undefined
  /**
   * Summary of the gate that waits for the cluster to regain quorum. Later steps cannot query members during planning.
   */
  awaited: string | undefined

  constructor(start: PlanStart, notes: PlanNotes) {
    this.start = start
    this.notes = notes
  }

  add(step: Step, here: PlanContext, details: Details, happens: PlannedStep['happens'] = here.happens): void {
    this.notes.add({
      step: here.path,
      kind: isPlainGroup(step) ? 'steps' : step.kind,
      summary: this.summary(step, here),
      ...(step.name === undefined && { unnamed: true }),
      depth: here.depth,
      happens,
      ...(here.condition !== undefined && { if: here.condition }),
      ...details,
    })
  }

  /**
   * Adds a step that would fail in the current state. The plan ends there unless an earlier step makes a change. After
   * a change, the step might succeed.
   */
  addFailing(
    step: Step,
    here: PlanContext,
    { kind, message, code }: PlanProblem,
    details: Partial<Details> = {},
    certain = this.isCertain(here),
  ): void {
    const summary = this.summary(step, here)
    const ends = certain && step.onFailure !== 'continue' && !here.rescued
    this.add(step, here, { ...details, ...markOf(ends ? undefined : this.doubt), said: message })
    if (ends)
      throw new WouldEnd({ kind: 'refused', step: here.path, summary, why: message, ...(code && { code }) })
    this.setUnknown(step, here, `“${summary}” would currently fail`)
    if (step.onFailure === 'continue' || kind === 'unknown') return
    this.notes.leaveOpen(
      this.doubt === undefined
        ? `Whether the run will get past “${summary}”: ${message}`
        : `The result of “${summary}”: ${this.doubt.because}.`,
    )
  }

  setOutput(step: Step, { path, scope, doubts }: PlanContext, output: Json, doubt: Doubt | undefined): void {
    if (step.id === undefined) return
    if (step.kind !== 'call' && this.#change === undefined && doubt === undefined)
      this.notes.ended[path] = { status: 'done', output }
    scope.setOutput(step.id, output)
    doubts.set(`steps.${step.id}`, doubt)
  }

  /** Marks the output of a step as unknown until the run. */
  setUnknown({ id }: Step, { doubts }: PlanContext, because: string): void {
    if (id !== undefined) doubts.set(`steps.${id}`, { kind: 'unknown', because })
  }

  summary(step: Step, here: PlanContext): string {
    const values = knownValues(here)
    if (this.#latest?.step !== step || this.#latest.values !== values)
      this.#latest = { step, values, summary: summaryOf(step, this.start.program.actions, values) }
    return this.#latest.summary
  }

  /** Returns a step's undo steps and, if it is a point of no return, the reason. */
  undoOf(step: Step, here: PlanContext): Pick<PlannedStep, 'undo' | 'noReturn'> {
    const values = knownValues(here)
    const undo = step.undo
      ?.filter(({ kind }) => kind !== 'assert' && kind !== 'set')
      .map((one) => summaryOf(one, this.start.program.actions, values))
    // Skip actions: `changedBy` records their point of no return, and only if they would change something.
    if (step.kind !== 'uses') this.#noteNoReturn(step, here)
    return defined({ undo, noReturn: step.noReturn && renderText(step.noReturn, values) })
  }

  /** Records that the run would have changed something after this step. */
  changedBy(step: Step, here: PlanContext): void {
    this.#change = this.summary(step, here)
    if (step.kind === 'uses') this.#noteNoReturn(step, here)
  }

  /** Records a change for the preflight check. */
  noteChange(
    step: UsesStep | ManualStep,
    here: PlanContext,
    { known, missing } = predictEach({}, here),
  ): void {
    this.notes.changes.push({
      step: here.path,
      summary: this.summary(step, here),
      ...(step.kind === 'uses' && { action: step.uses }),
      with: known,
      unknown: missing,
      quorum: here.quorum,
      optional:
        here.happens !== 'yes' || here.rescued === true || step.skippable || step.onFailure === 'continue',
    })
  }

  /** Records the disruptions in a step that only seems unneeded, because a closed window refuses them too. */
  noteDormant(step: Step, here: PlanContext): void {
    if (this.start.preflight === undefined) return
    if ('steps' in step) for (const inner of step.steps) this.noteDormant(inner, here)
    const action = step.kind === 'uses' ? this.start.program.actions[step.uses] : undefined
    if (action?.effect !== 'disrupt') return
    const { path, quorum } = here
    this.notes.changes.push({
      step: path,
      summary: action.title,
      action: action.name,
      with: {},
      unknown: [],
      quorum,
      optional: true,
      isDormant: true,
    })
  }

  #noteNoReturn(step: Step, here: PlanContext): void {
    if (step.noReturn === undefined) return
    const why = renderText(step.noReturn, knownValues(here))
    this.notes.noReturn.push({ step: here.path, summary: this.summary(step, here), why })
  }

  /** True if a run would definitely reach this step without having changed anything. */
  isCertain({ happens }: PlanContext): boolean {
    return happens === 'yes' && this.#change === undefined && this.start.preflight === undefined
  }

  /** Why a value read now may differ during the run: an earlier step would change something first. */
  get doubt(): Doubt | undefined {
    if (this.#change === undefined) return undefined
    return { kind: 'now', because: `“${this.#change}” runs first` }
  }

  isRead(action: string): boolean {
    return this.start.program.actions[action]?.effect === 'read'
  }

  callOf(step: UsesStep | GateStep, action: string, input: Values, here: PlanContext): ActionCall {
    return {
      action,
      summary: this.summary(step, here),
      step: here.path,
      with: input,
      timeoutMs: step.timeoutMs ?? this.start.program.actions[action]?.timeoutMs ?? 60_000,
      undo: false,
      quorum: here.quorum,
    }
  }
}
