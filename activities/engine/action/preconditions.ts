import { allOf } from '../../common/answer.ts'
import { RefusedError } from '../../common/failure.ts'
import type { ActionContext, PreparedAction } from './action.ts'

/** Evaluates the preconditions of an action. Throws `RefusedError` with the reason for each one that is not met. */
export async function requirePreconditions(
  { preconditions = [] }: Pick<PreparedAction, 'preconditions'>,
  contextForCheck: () => ActionContext,
): Promise<void> {
  const checked = await Promise.allSettled(
    preconditions.map(async ({ name, check }) => ({ ...(await check(contextForCheck())), code: name })),
  )
  const answer = allOf(checked.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : [])))
  if (answer.is !== 'yes') throw new RefusedError(answer.why, { precondition: answer.code ?? '' })
  for (const one of checked) if (one.status === 'rejected') throw one.reason
}
