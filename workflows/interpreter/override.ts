import { overrideRisk } from '../../dsl/policy/guards.ts'
import type { Json } from '../../dsl/program/program.ts'
import { refuseAfterRemedy } from './after-remedy.ts'
import { examineForWindows, noteDisruption, pauseForWindow, withWindowFacts } from './windows.ts'
import { escaped } from './escaped.ts'
import { StepFailure } from './failure.ts'
import { askForHarm, withApprovals } from './harm-approval.ts'
import type { Approval, Override, OverrideUsed } from '../contract/ports.ts'
import type { CallAt, Run } from './run.ts'
import { afterColon } from '../../dsl/util/text.ts'
import { withinRows } from '../../views/run/lines.ts'

/**
 * Runs an action. If a guard refuses the action and this run can override that guard, asks for approval and repeats the
 * call. The approval applies only to this call: the next call and every retry are guarded again. A rollback never
 * overrides a guard. If the executor reports that the action's impact is not approved, asks for that approval instead.
 */
export async function callWithOverrides(at: CallAt): Promise<Json> {
  const { run, direction, call } = at
  const overrides: Override[] = []
  const isChange = run.program.actions[call.action]?.effect !== 'read'
  const examined = isChange && examineForWindows(at)
  if (examined) await examined
  for (;;) {
    const overridden = overrides.length === 0 ? call : { ...call, overrides: [...overrides] }
    const sent = withApprovals({ ...at, call: isChange ? withWindowFacts(run, overridden) : overridden })
    try {
      const output = await (isChange && run.hooks
        ? run.hooks.around({ ...at, call: sent }, () => run.ports.call(sent))
        : run.ports.call(sent))
      noteDisruption(run, call)
      return output
    } catch (error) {
      if (!(error instanceof StepFailure)) throw error
      if (error.kind !== 'refused') noteDisruption(run, call)
      if (error.guard === 'window') {
        await pauseForWindow(at, error.message)
        refuseAfterRemedy(run, call)
        // Overrides that were approved before the pause may be out of date.
        overrides.length = 0
        continue
      }
      if (error.needs && !direction.undo && !direction.ignoresCancel) {
        await askForHarm(at, error, error.needs, sent.approvals?.given ?? sent.approved ?? [])
        continue
      }
      if (direction.undo) throw error
      const { guard } = error
      if (guard === undefined || !mayOverride(run, guard, overrides)) throw error
      overrides.push(await approvedOverride(at, guard, error.message))
    }
  }
}

function mayOverride({ override }: Run, guard: string, approved: readonly Override[]): boolean {
  const wasRequested = override?.guards.includes(guard) === true && overrideRisk(guard) !== undefined
  return wasRequested && !approved.some((one) => one.guard === guard)
}

/** Asks for approval to override a guard. Throws the guard's refusal if it is not approved. */
async function approvedOverride(at: CallAt, guard: string, refusal: string): Promise<Override> {
  const { run, direction, context, call } = at
  const reason = run.override?.reason ?? ''
  const question = questionOf(guard, refusal, reason)
  const { by, reason: comment } = await direction.ask(at, call.summary, question).catch((error: unknown) => {
    if (!(error instanceof StepFailure)) throw error
    const message = `${refusal} Overriding guard "${guard}" was not approved: ${error.message}.`
    throw new StepFailure('refused', message, { guard })
  })
  const override = { guard, by, comment, reason }
  const { step: path, summary } = call
  run.memory.keepOverride({ ...override, step: path, summary, refusal, atMs: run.ports.now() })
  run.outline.mark(context.path, { status: 'running', note: overrideText(override) })
  run.report(direction.phase)
  return override
}

/**
 * Builds a question that states the guard, its refusal and the risk, so that approvers know what they are approving.
 */
function questionOf(guard: string, refusal: string, reason: string): Approval {
  const risk = `Risk: ${overrideRisk(guard) ?? ''}.`
  const scope = 'This overrides the guard for one call only. The guard applies again to the next call.'
  return {
    message: [
      `Override guard "${guard}"? It refused the step: ${refusal}`,
      risk,
      `Reason given when the run was started: ${reason}`,
      scope,
    ].join('\n'),
    markdown: [
      `**OVERRIDE GUARD ${escaped(guard)}?** It refused the step: ${escaped(refusal, 1500)}`,
      `**${escaped(risk, 500)}**`,
      `Reason given when the run was started: ${escaped(reason, 1000)}`,
      scope,
    ].join('\n\n'),
    brief: [`Refused by guard "${guard}": ${withinRows(refusal, 2)}`, risk]
      .map((line) => escaped(line, 500))
      .join('  \n'),
    overrides: guard,
  }
}

/** `OVERRIDDEN: guard "health", approved by ada: it is only slow` */
export const overrideText = ({ guard, by, comment }: Override): string =>
  `OVERRIDDEN: guard "${guard}", approved by ${by}${afterColon(comment)}`

/** Returns the note for a step whose guards were overridden. */
export function overrideNote(used: readonly OverrideUsed[], path: string): { readonly note?: string } {
  const here = used.filter(({ step }) => step === path)
  return here.length === 0 ? {} : { note: [...new Set(here.map(overrideText))].join('; ') }
}

/** Returns a sentence for the run's final message, or "" if no guard was overridden. */
export function overridesText(used: readonly OverrideUsed[]): string {
  if (used.length === 0) return ''
  return ` Guards overridden: ${used.map((one) => `${one.guard} at "${one.summary}" (approved by ${one.by})`).join('; ')}.`
}
