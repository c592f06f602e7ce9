import {
  type ClusterModel,
  differencesOf,
  type ModelStanding,
  sameModel,
  modelStanding,
} from '../../dsl/inventory/cluster-model.ts'
import { consequencesIn } from '../../dsl/program/consequence.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { defined, type Json } from '../../dsl/util/json.ts'
import type { PlannedMembership, Plan, PlannedStep, Preview } from '../contract/plan.ts'
import type { EndedSteps, UpcomingChange } from '../contract/preflight.ts'

/** The contents of a plan: its steps in order, the predicted membership, and what is unknown until the run. */
export class PlanNotes {
  readonly steps: PlannedStep[] = []
  readonly approvals: Plan['approvals'][number][] = []
  readonly noReturn: Plan['noReturn'][number][] = []
  /** The warnings of forecasts and of `approve` steps, including the steps that will not ask. */
  readonly warnings = new Set<string>()
  readonly changes: UpcomingChange[] = []
  /** The outputs of the steps before the first change. */
  readonly ended: Record<string, EndedSteps[string]> = {}
  readonly #report: (steps: readonly PlannedStep[]) => void
  #before: ClusterModel | undefined
  readonly #open = new Set<string>()
  readonly #unsure = new Set<string>()
  /** Summaries of the steps whose commands depend on the steps before them. */
  readonly #dependent = new Set<string>()
  #characters = 0
  /** The cluster as it would be after the steps so far. */
  model: ClusterModel | undefined
  #lowest: PlannedMembership['lowest'] | undefined

  constructor(report: (steps: readonly PlannedStep[]) => void) {
    this.#report = report
  }

  /** Sets the current state of the cluster, before the first change is planned. */
  beginWith(model: ClusterModel | undefined): void {
    this.#before = model
    this.model = model
    this.#lowest = model && modelStanding(model)
  }

  /** True if no step so far changes the membership. In that case, the guards' current results are still valid. */
  get membersAsNow(): boolean {
    if (this.#before === undefined || this.model === undefined || this.#unsure.size > 0) return false
    return sameModel(this.#before, this.model)
  }

  add(step: PlannedStep): void {
    this.steps.push(step)
    this.#characters += JSON.stringify(step).length
    this.#report(this.steps)
  }

  /** True if the plan has reached its size limit. Temporal limits the size of a workflow's history and result. */
  get isFull(): boolean {
    return this.steps.length > 2000 || this.#characters > 2 ** 20
  }

  /** Adds a sentence about something that cannot be known until the run. */
  leaveOpen(sentence: string): void {
    this.#open.add(sentence)
  }

  /** Adds the `forecast` output of a read, if it is a list of consequences. */
  addForecast(forecast: Json): void {
    for (const { kind, text } of orElse(() => consequencesIn(forecast)) ?? []) {
      if (kind === 'warning') this.warnings.add(text)
      else this.leaveOpen(text)
    }
  }

  dependsOnEarlier(summary: string): void {
    this.#dependent.add(summary)
  }

  /** Marks the predicted membership as uncertain. `why` is a clause. */
  unsure(why: string): void {
    this.#unsure.add(why)
  }

  /** Adopts the cluster state that a step would produce. Returns the new failure tolerance if it changed. */
  follow(
    { model, meanwhile }: Pick<Preview, 'model' | 'meanwhile'>,
    step: string,
    summary: string,
  ): ModelStanding | undefined {
    if (this.model === undefined) return undefined
    if (meanwhile !== undefined) this.#lower({ ...modelStanding(meanwhile), step, summary })
    if (model === undefined) return undefined
    const [was, standing] = [modelStanding(this.model), modelStanding(model)]
    this.model = model
    if (was.margin === standing.margin && was.up === standing.up && was.voters === standing.voters)
      return undefined
    this.#lower({ ...standing, step, summary })
    return standing
  }

  #lower(reached: PlannedMembership['lowest']): void {
    if (this.#lowest === undefined || reached.margin < this.#lowest.margin) this.#lowest = reached
  }

  /** Marks the predicted membership as uncertain if a step that changed the membership may be skipped. */
  maySkip(before: ClusterModel | undefined, summary: string): void {
    if (before !== undefined && this.model !== undefined && !sameModel(before, this.model))
      this.unsure(`it is not yet known whether “${summary}” will run`)
  }

  all(): Pick<Plan, 'steps' | 'approvals' | 'noReturn' | 'open' | 'membership' | 'warnings'> {
    const { steps, approvals, noReturn } = this
    const dependent = [...this.#dependent].map((name) => `“${name}”`).join(', ')
    const open = dependent === '' ? [] : [`The commands for ${dependent}: they depend on earlier steps.`]
    const membership = this.#membership()
    const warnings = this.warnings.size > 0 ? [...this.warnings] : undefined
    return {
      steps,
      approvals,
      noReturn,
      open: [...this.#open, ...open],
      ...defined({ membership, warnings }),
    }
  }

  #membership(): PlannedMembership | undefined {
    if (this.#before === undefined || this.model === undefined || this.#lowest === undefined) return undefined
    return {
      before: this.#before,
      after: this.model,
      differences: differencesOf(this.#before, this.model),
      standing: modelStanding(this.#before),
      lowest: this.#lowest,
      unsure: [...this.#unsure],
    }
  }
}
