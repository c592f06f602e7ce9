import type { Step as ProgramStep } from './program.ts'

/** The fields of a planned step that determine whether it is displayed. */
export interface OutlinedStep {
  /** As in `ActionCall.step`. */
  readonly step: string
  readonly kind: string
  readonly depth: number
  /** `perhaps`: the condition of this step or an enclosing step is not known yet. */
  readonly happens: 'yes' | 'no' | 'perhaps'
  /** The step has no name in the runbook, so the summary is generated. */
  readonly unnamed?: true
  /** Summaries of the undo steps. */
  readonly undo?: readonly string[]
  readonly noReturn?: string
}

export const groupKinds: ReadonlySet<string> = new Set([
  'forEach',
  'steps',
  'parallel',
  'call',
  'iteration',
  'rescue',
  'always',
])

/** True for a step that only groups other steps. Such a group is displayed only if it has a name. */
export const isPlainGroup = (step: ProgramStep): boolean =>
  step.kind === 'steps' || 'part' in step || 'ofBatch' in step

/**
 * Returns the steps of a plan to display. Omits steps that are not needed (with their `rescue`), steps that only
 * compute values, and empty groups. An unnamed group is replaced by its steps. The `refused` step is always kept.
 */
export function shownSteps<Step extends OutlinedStep>(
  steps: readonly Step[],
  refused?: string,
): readonly Step[] {
  let next = 0
  const below = (depth: number, shownDepth: number): readonly Step[] => {
    const shown: Step[] = []
    for (let step = steps[next]; step !== undefined && step.depth > depth; step = steps[next]) {
      next++
      const matters = step.step === refused || step.undo !== undefined || step.noReturn !== undefined
      const isSilent =
        !matters && (step.kind === 'set' || (step.unnamed === true && silentKinds.has(step.kind)))
      const inner = below(step.depth, isSilent ? shownDepth : shownDepth + 1)
      const isEmpty = groupKinds.has(step.kind) && inner.length === 0 && step.step !== refused
      if (step.happens === 'no' || isEmpty) continue
      shown.push(...(isSilent ? [] : [{ ...step, depth: shownDepth }]), ...inner)
    }
    return shown
  }
  return below(-1, 0)
}

const silentKinds: ReadonlySet<string> = new Set(['steps', 'parallel', 'assert'])

interface Running {
  readonly status: string
  readonly depth: number
  readonly unnamed?: true
}

/**
 * Returns the steps of a run to display. Omits the steps of groups that were not needed. An unnamed group is replaced
 * by its steps, unless the group itself has a noteworthy status, such as a failure.
 */
export function shownOfRun<Step extends Running>(steps: readonly Step[]): readonly Step[] {
  const above: { readonly step: Step; readonly isSilent: boolean }[] = []
  return steps.flatMap((step) => {
    while ((above.at(-1)?.step.depth ?? -1) >= step.depth) above.pop()
    const isInSkipped = above.some((group) => group.step.status === 'notNeeded')
    const depth = step.depth - above.filter((group) => group.isSilent).length
    const isSilent = step.unnamed === true && ordinary.has(step.status)
    above.push({ step, isSilent })
    if (isSilent || isInSkipped) return []
    return depth === step.depth ? step : { ...step, depth }
  })
}

const ordinary: ReadonlySet<string> = new Set(['pending', 'running', 'done', 'notNeeded', 'undone'])

/** The statuses that a step of a run can have. */
export const stepStatuses = [
  'pending',
  'running',
  'done',
  'rescued',
  'skipped',
  'notNeeded',
  'failed',
  'waiting',
  'asking',
  'undone',
] as const
