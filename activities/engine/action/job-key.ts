import type { ActionContext } from './action.ts'

/** Returns the key of a remote job. It is the same for every attempt at a given step of a run. */
export function jobKey(context: Pick<ActionContext, 'run' | 'step'>, part?: string): string {
  return [context.run.key, context.step, ...(part ? [part] : [])].join('.')
}
