import { cached } from '../util/cached.ts'
import { everyStep } from './every-step.ts'
import { allActionsOf } from './hooks.ts'
import type { ActionVersion, Program } from './program.ts'

/** What a step requires of its custom action. Without `program`, the action's current program is used. */
export type PinnedVersion = Pick<ActionVersion, 'declaration'> & Partial<ActionVersion>

interface PinningRun {
  readonly program: Program
  readonly policy?: object
  readonly plan?: object
  readonly isRequest?: true
  /** Set if the run was started for the exact program that a plan showed. */
  readonly requestedHash?: string | undefined
}

const asksForApproval = cached(({ steps }: Program) =>
  everyStep(steps).some(({ kind }) => kind === 'approve'),
)

/** A run always relies on an action's declaration. If someone may have approved the run, it relies on the program too. */
export function pinnedVersion(run: PinningRun, action: string): PinnedVersion | undefined {
  const { version } = allActionsOf(run.program)[action] ?? {}
  if (version === undefined) return undefined
  const isReviewed =
    run.policy ?? run.plan ?? run.requestedHash ?? run.isRequest ?? asksForApproval(run.program)
  return isReviewed ? version : { declaration: version.declaration }
}

/** Returns the part of an action that differs from what a step requires. */
export function changedPart(
  pinned: PinnedVersion,
  now: ActionVersion | undefined,
): keyof ActionVersion | undefined {
  if (pinned.declaration !== now?.declaration) return 'declaration'
  return (pinned.program ?? now.program) === now.program ? undefined : 'program'
}
