import type { ActionContext } from './action.ts'

/** Returns the key of a remote job. All attempts at one step of a run share it. */
export function jobKey(context: Pick<ActionContext, 'run' | 'step'>, part?: string): string {
  return [context.run.key, context.step, ...(part ? [part] : [])].join('.')
}
