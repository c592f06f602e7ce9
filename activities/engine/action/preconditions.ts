import { RefusedError } from '../../common/failure.ts'
import type { ActionContext, PreparedAction } from './action.ts'

/** Evaluates the preconditions of an action. Throws `RefusedError` with the reasons of all that are not met. */
export async function requirePreconditions(
  { preconditions = [] }: Pick<PreparedAction, 'preconditions'>,
  context: ActionContext,
): Promise<void> {
  const checked = await Promise.allSettled(
    preconditions.map(async ({ name, check }) => ({ name, answer: await check(context) })),
  )
  const unmet = checked.flatMap((one) =>
    one.status === 'fulfilled' && one.value.answer.is !== 'yes'
      ? [{ name: one.value.name, why: one.value.answer.why }]
      : [],
  )
  const [first] = unmet
  if (first)
    throw new RefusedError([...new Set(unmet.map(({ why }) => why))].join(' '), { precondition: first.name })
  for (const one of checked) if (one.status === 'rejected') throw one.reason
}
