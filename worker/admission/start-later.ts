import { InputError } from '../../activities/common/failure.ts'
import { everyStep } from '../../dsl/program/every-step.ts'
import type { ApproveStep, Program } from '../../dsl/program/program.ts'
import { parseStartTime } from '../../dsl/program/start-time.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { LoadedRun } from '../../workflows/contract/run-api.ts'
import type { Starter } from './identify.ts'

/** Returns the time for which a run is scheduled or a plan is made, if any. Throws `InputError`. */
export function startTimeOf(
  { at, kind, standing, parent }: Starter,
  program: Program,
): Pick<LoadedRun, 'scheduled' | 'windowsAtMs'> {
  if (at === undefined) return {}
  if (standing !== undefined || (parent && kind === 'run'))
    throw new InputError('Only a user can start a run at a later time. Remove "at". Nothing was changed.')
  if (mayLoseDataUnasked(program))
    throw new InputError(
      `${program.name} cannot be scheduled, because it may lose data, which is never approved in advance. Start it when you need it. Nothing was changed.`,
    )
  try {
    const atMs = parseStartTime(at, Date.now())
    return kind === 'plan' ? { windowsAtMs: atMs } : { scheduled: { text: at.trim(), atMs } }
  } catch (error) {
    throw new InputError(`The start time is invalid. ${messageOf(error)} Nothing was changed.`)
  }
}

/** True if the requester can approve a data loss through an input. */
export const mayLoseDataUnasked = ({ steps }: Pick<Program, 'steps'>): boolean =>
  everyStep(steps).some((step) => step.kind === 'approve' && step.inAdvance && mayCoverLoss(step))

/** An expression counts unless it only chooses between two other kinds of impact, written as literals. */
function mayCoverLoss({ covers, consequences = [] }: ApproveStep): boolean {
  const isLoss = consequences.some(({ value }) => {
    const kind = value.kind === 'map' ? value.entries['kind'] : undefined
    return kind?.kind === 'literal' && kind.value === 'loss'
  })
  if (isLoss || covers === undefined) return isLoss
  const kind = covers.kind === 'map' ? covers.entries['kind'] : covers
  const source = kind?.kind === 'expression' ? kind.expression.source.trim() : ''
  const choices =
    kind?.kind === 'literal'
      ? [kind.value]
      : /^[^?]+\?\s*["']([a-z-]+)["']\s*:\s*["']([a-z-]+)["']$/.exec(source)?.slice(1)
  return choices?.includes('data-loss') ?? true
}
