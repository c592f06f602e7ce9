import { z } from 'zod'
import { oneLine } from '../../../dsl/util/text.ts'
import { tryParseJson } from '../../common/as-json.ts'
import { ActionError } from '../../common/failure.ts'
import { shellScript } from '../../common/shell-script.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'

/**
 * A field of a lock lease. Another installation wrote the lease, possibly on a full disk, so any field may be invalid.
 */
const line = z
  .string()
  .transform((text) => oneLine(text.replace(/\p{C}/gu, ' '), 200))
  .catch('unknown')
const markedRun = z.object({
  run: line,
  runbook: line,
  by: line,
  /** The worker's machine. */
  machine: line,
  sinceMs: z.int().min(0).max(8e15).catch(0),
})

export type MarkedRun = z.output<typeof markedRun>

export interface Mark extends MarkedRun {
  readonly key: string
  readonly host: string
  /** Time since the lease was last renewed, according to the host's clock. */
  readonly ageMs: number
  /** True if another run has taken over the lease. The other fields then describe that run. */
  readonly lost: boolean
}

export interface LeaseCall {
  readonly mode: 'look' | 'put' | 'remove'
  /** `installations` holds one lasting mark for each permanent worker, in the format of a lease. Default: `marks`. */
  readonly directory?: 'marks' | 'installations'
  /** An alphanumeric identifier for the cluster. */
  readonly subject: string
  readonly key: string
  readonly run?: MarkedRun
  /** The keys of expired leases that the run takes over. */
  readonly past?: readonly string[]
}

/** Updates a run's lock lease on a host (see `marks.sh`) and returns all leases. Throws the same errors as `exec`. */
export async function callLeaseScript(
  host: RemoteHost,
  { mode, subject, key, run, past = [], directory = 'marks' }: LeaseCall,
): Promise<readonly Mark[]> {
  const words = [`${host.workDir}/${directory}`, subject, mode, key, JSON.stringify(run ?? {}), ...past]
  const exited = await host.exec({
    argv: ['sh', '-c', script, 'marks', ...words],
    privileged: true,
    repeatable: true,
    ...(mode === 'look' && { reads: true }),
  })
  if (exited.code === 0) return marksIn(exited.stdout, host.name)
  throw new ActionError(`Could not read the lock leases on ${host.name}: ${whyFailed(exited)}.`)
}

export const marksIn = (printed: string, host: string): readonly Mark[] =>
  [...printed.matchAll(/^([\w-]{1,64})(\.lost)? (-?\d+) (.*)$/gm)].map(
    ([, key = '', lost, age, text = '']) => ({
      ...(markedRun.safeParse(tryParseJson(text)).data ?? markedRun.parse({})),
      key,
      host,
      ageMs: Number(age) * 1000,
      lost: lost !== undefined,
    }),
  )

const script = shellScript('host/files/marks.sh')
