import { z } from 'zod'
import { oneLine } from '../../../dsl/util/text.ts'
import { jsonIn } from '../../common/as-json.ts'
import { ActionError } from '../../common/failure.ts'
import { shellScript } from '../../common/shell-script.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'

/** What a mark says about its run. Another Quorate wrote it, perhaps on a full disk, so nothing in it is certain. */
const line = z
  .string()
  .transform((text) => oneLine(text.replace(/\p{C}/gu, ' '), 200))
  .catch('unknown')
const markedRun = z.object({
  run: line,
  runbook: line,
  by: line,
  /** The machine of the worker. */
  machine: line,
  sinceMs: z.int().min(0).max(8e15).catch(0),
})

export type MarkedRun = z.output<typeof markedRun>

export interface Mark extends MarkedRun {
  readonly key: string
  readonly host: string
  /** The time since it was renewed, by the clock of its host. */
  readonly ageMs: number
  /** Another run has gone past it. The other fields describe that run. */
  readonly lost: boolean
}

export interface MarkCall {
  readonly mode: 'look' | 'put' | 'remove'
  /** Letters and digits that stand for the cluster. */
  readonly subject: string
  readonly key: string
  readonly run?: MarkedRun
  /** The keys of expired marks that the run goes past. */
  readonly past?: readonly string[]
}

/** Changes a run's mark on a host as `marks.sh` describes, and returns all marks. Throws the errors of `exec`. */
export async function callMarks(
  host: RemoteHost,
  { mode, subject, key, run, past = [] }: MarkCall,
): Promise<readonly Mark[]> {
  const words = [`${host.workDir}/marks`, subject, mode, key, JSON.stringify(run ?? {}), ...past]
  const exited = await host.exec({
    argv: ['sh', '-c', script, 'marks', ...words],
    privileged: true,
    ...(mode === 'look' && { reads: true }),
  })
  if (exited.code === 0) return marksIn(exited.stdout, host.name)
  throw new ActionError(`The marks on ${host.name} cannot be read: ${whyFailed(exited)}.`)
}

export const marksIn = (printed: string, host: string): readonly Mark[] =>
  [...printed.matchAll(/^([\w-]{1,64})(\.lost)? (-?\d+) (.*)$/gm)].map(
    ([, key = '', lost, age, text = '']) => ({
      ...(markedRun.safeParse(jsonIn(text)).data ?? markedRun.parse({})),
      key,
      host,
      ageMs: Number(age) * 1000,
      lost: lost !== undefined,
    }),
  )

const script = shellScript('host/files/marks.sh')
