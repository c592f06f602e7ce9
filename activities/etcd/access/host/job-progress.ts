import type { ActionContext } from '../../../engine/action/action.ts'
import type { JobOptions } from '../../../host/ssh/remote-host.ts'

/** Returns the options for a job that reports its progress in lines of the form `progress TEXT[: DONE/TOTAL]`. */
export const showingProgress = ({ signal, progress }: ActionContext, host: string): JobOptions => ({
  signal,
  onOutput(output) {
    const [, text, done, total] = [...output.matchAll(/^progress (.+?)(?:: (\d+)\/(\d+))?\n/gm)].at(-1) ?? []
    const amounts = done && { done: Number(done), total: Number(total), unit: 'bytes' as const }
    if (text !== undefined) progress({ text: `${text} on ${host}`, ...amounts })
  },
})
