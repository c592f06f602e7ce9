import type { UsesStep } from '../../dsl/program/program.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { defined } from '../../dsl/util/json.ts'
import type { PlannedStep, Preview, PreviewRequest } from '../contract/plan.ts'
import { isNotConfigured } from '../../dsl/program/skipped-work.ts'
import { certaintyOf, doubtOf, markOf, predictEach, type Predictions, wholeOf } from './plan-knowledge.ts'
import type { PlanHooks } from './plan-hooks.ts'
import type { Details, PlanContext, PlanLines } from './plan-lines.ts'

/** Plans the steps that make changes, by previewing their actions. */
export class PlanChanges {
  readonly #lines: PlanLines
  readonly #hooks: PlanHooks
  /** The summary of the most recent step whose effect on the members cannot be predicted. */
  #unpredicted: string | undefined
  /** True once a step has stopped all members. The model may not show that: split members are not up in it either. */
  #hasStoppedAll = false
  #hasChangedInventory = false

  constructor(lines: PlanLines, hooks: PlanHooks) {
    this.#lines = lines
    this.#hooks = hooks
  }

  async change(step: UsesStep, here: PlanContext): Promise<void> {
    const { notes, start } = this.#lines
    const parts = predictEach(step.with, here)
    this.#lines.noteChange(step, here, parts)
    const effect = start.program.actions[step.uses]?.effect
    const details = { action: step.uses, ...defined({ effect }), ...this.#lines.undoOf(step, here) }
    const input = wholeOf(parts)
    if (input.kind === 'wrong') return this.#lines.addFailing(step, here, input, details)
    if (input.kind === 'unknown')
      return this.#withUnknownInput(step, here, parts, { ...details, ...certaintyOf(input) })
    const call = this.#lines.callOf(step, step.uses, input.value, here)
    const preview = await start.ports.preview(call, notes.model, [], this.#recovery)
    const doubt = doubtOf(input) ?? this.#lines.doubt
    const refusal = refusalOf(preview)
    if (preview.guard?.passes === false && preview.guard.byState && this.#unpredicted !== undefined)
      notes.leaveOpen(
        `Whether the guard will allow “${call.summary}”, because “${this.#unpredicted}” runs first. Currently: ${preview.guard.why}`,
      )
    else if (refusal !== undefined) {
      const isGuarded =
        preview.guard?.passes === false &&
        here.happens === 'yes' &&
        notes.membersAsNow &&
        !this.#hasStoppedAll
      // An input that was read from the members stays the same as long as they do.
      const isSame =
        input.doubt === undefined || (input.doubt.kind === 'now' && this.#unpredicted === undefined)
      const isLasting =
        refusal.code === ('inventory-outdated' satisfies RefusalCode) &&
        here.happens === 'yes' &&
        !this.#hasChangedInventory
      if (
        ((isGuarded || isLasting) && isSame) ||
        (this.#lines.isCertain(here) && input.doubt === undefined)
      ) {
        const previewed = { ...details, with: input.value, preview: shown(preview) }
        return this.#lines.addFailing(step, here, refusal, previewed, true)
      }
      notes.dependsOnEarlier(call.summary)
    } else if (!preview.complete && preview.changes.length === 0)
      notes.leaveOpen(`The commands for “${call.summary}”: it is waiting for a response or a condition.`)
    this.#hasStoppedAll ||=
      effect === 'disrupt' && !preview.guard && preview.model?.members.every(({ up }) => !up) === true
    this.#hasChangedInventory ||= step.uses.startsWith('inventory.')
    const { there } = preview
    if (isNotConfigured(there)) {
      this.#lines.setOutput(step, here, there ?? null, undefined)
      return this.#lines.add(step, here, { certainty: 'sure' }, 'no')
    }
    if (there === undefined) this.#lines.setUnknown(step, here, `“${call.summary}” runs first`)
    else this.#lines.setOutput(step, here, there, doubt)
    if (there === undefined || doubt !== undefined) this.#hooks.beforeChange(step, input.value, here)
    const standing = notes.follow(preview, here.path, call.summary)
    if (there === undefined || doubt !== undefined) this.#changedBy(step, here, preview)
    this.#lines.add(step, here, {
      ...details,
      with: input.value,
      ...markOf(doubt),
      preview: shown(preview),
      ...(standing !== undefined && { standing }),
    })
  }

  /** Plans a step with an incomplete input. Its preview predicts the membership, but not the commands. */
  async #withUnknownInput(
    step: UsesStep,
    here: PlanContext,
    { known, missing }: Predictions,
    details: Details,
  ): Promise<void> {
    const { notes, start } = this.#lines
    const call = this.#lines.callOf(step, step.uses, known, here)
    const preview = await start.ports.preview(call, notes.model, missing)
    this.#hooks.beforeChange(step, known, here)
    const standing = notes.follow(preview, here.path, call.summary)
    notes.leaveOpen(`The commands for “${call.summary}”: ${details.because ?? 'its input is not known'}.`)
    if (missing.some((name) => targets.has(name)))
      notes.unsure(`the target of “${call.summary}” is not known yet`)
    this.#lines.setUnknown(step, here, `“${call.summary}” runs first`)
    this.#changedBy(step, here, preview)
    this.#lines.add(step, here, { ...details, ...(standing !== undefined && { standing }) })
  }

  get #recovery(): PreviewRequest['recovery'] {
    const { awaited, unreachable } = this.#lines
    return unreachable && { unreachable, isAwaited: awaited !== undefined }
  }

  #changedBy(step: UsesStep, here: PlanContext, { ofUser }: Preview): void {
    this.#lines.changedBy(step, here)
    if (ofUser) this.#unpredicted = this.#lines.summary(step, here)
  }
}

/** Inputs that identify the target of an action. */
const targets: ReadonlySet<string> = new Set(['cluster', 'member', 'host', 'hosts', 'from', 'to'])

const refusalOf = ({ guard, stopped }: Preview): Preview['stopped'] =>
  guard?.passes === false
    ? { kind: 'refused', message: guard.why, ...(guard.code && { code: guard.code }) }
    : stopped

const shown = ({
  model: _model,
  meanwhile: _meanwhile,
  ofUser: _ofUser,
  there,
  ...preview
}: Preview): NonNullable<PlannedStep['preview']> => ({
  ...preview,
  there: there !== undefined,
})
