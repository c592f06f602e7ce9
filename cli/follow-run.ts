import type { TemporalConnection } from '../client/connection.ts'
import type { RunSnapshot } from '../client/run.ts'
import { type Invocation, type ExitCode, exitCodes, UsageError } from './command.ts'
import { currentUser } from './identity.ts'
import { withInterrupt } from './interrupt.ts'
import { exitCodeOf, runJson } from './run-outcome.ts'
import { shortId } from './view/short-id.ts'

export const runHelp =
  'RUN is a full or partial run ID. You can omit it if exactly one run is active, not counting those that wait for their time.'

export const verboseFlag = { verbose: { short: 'v', help: 'show every step, every output and all evidence' } }

/** Flags shared by all commands that start a run. */
export const startFlags = {
  ...verboseFlag,
  detach: { short: 'd', help: 'do not follow the run' },
  reason: { value: 'TEXT', help: 'reason for the audit log' },
}

/** Help text shared by all commands that follow a run. */
export const keysHelp = `In a terminal, type an answer and press Enter: y approve, n reject, c confirm, e answer, r retry, s skip,
b roll back, a abort, p pause or resume. A comment or a value follows after a space. q detaches.

--json prints one line of JSON for each change (at, phase, changed steps, waiting, progress, members). The last
line is the run, in the format of \`quorate show --json\`.`

/** Follows a run that was just started. With `--detach`, waits only until a worker has accepted its inputs. */
export async function afterStart(
  connection: TemporalConnection,
  id: string,
  invocation: Invocation,
  untilScheduled = false,
): Promise<ExitCode> {
  const { flags, print } = invocation
  if (!flags.on('detach')) return watchToEnd(connection, id, invocation, untilScheduled)
  await requireAccepted(connection, id, invocation)
  const link = connection.ui?.run(id)
  print({ id, link }, [id, `quorate watch ${shortId(id)}`, ...(link === undefined ? [] : [link])].join('\n'))
  return exitCodes.done
}

const acceptedWithinMs = 30_000

/** Throws `UsageError` if the worker refuses the inputs of a run that was just started. */
async function requireAccepted(
  connection: TemporalConnection,
  id: string,
  { terminal }: Invocation,
): Promise<void> {
  const { watchRun } = await import('../client/watch-run.ts')
  const signal = AbortSignal.timeout(acceptedWithinMs)
  for await (const update of watchRun(connection, id, { everyMs: 100, signal })) {
    if (update.kind !== 'seen') continue
    const { open, ending, status } = update.run
    if (ending?.phase !== 'done' && ending?.type === 'InputError') throw new UsageError(ending.message)
    // A failed run reports its phase before it closes.
    if (!open || (status && status.view.phase !== 'starting' && status.view.phase !== 'failed')) return
  }
  terminal.err(
    `No worker has checked the inputs within ${acceptedWithinMs / 1000} s, so the run may still be refused.`,
  )
}

/** Follows a run until it finishes or the user detaches. When piped, also returns once the run needs a decision. */
export async function watchToEnd(
  connection: TemporalConnection,
  id: string,
  { terminal, flags, environment, local, sinceMs }: Invocation & { readonly sinceMs?: number },
  untilScheduled = false,
): Promise<ExitCode> {
  const json = flags.on('json')
  const { follow } = await import('./view/follow.ts')
  const { followOutput } = await import('./recent-output.ts')
  const { noteShown } = await import('./shown-questions.ts')
  const { decide } = await import('../client/decide.ts')
  return withInterrupt(async (interrupt, abort) => {
    const last = await follow(connection, id, {
      terminal,
      json,
      verbose: flags.on('verbose'),
      sinceMs,
      output: followOutput({ environment }),
      untilScheduled,
      untilWaiting: json || !terminal.live,
      signal: AbortSignal.any([interrupt, ...(local ? [local.leave.signal] : [])]),
      controls: {
        decide: (name, argument) =>
          decide(connection, id, name, { ...argument, by: currentUser(environment), door: 'cli' }),
        leave: abort,
        person: { name: currentUser(environment), signs: connection.keys?.().key !== undefined },
      },
    })
    noteShown(environment, last)
    if (json && last !== undefined) terminal.out(JSON.stringify(runJson(last)))
    const left: unknown = local?.leave.signal.reason
    if (interrupt.aborted || left === exitCodes.interrupted)
      return local ? exitCodes.interrupted : leave(last, id, terminal.err)
    if (last === undefined || (last.open && left !== undefined)) return exitCodes.unreachable
    if (last.phase !== 'scheduled') return exitCodeOf(last)
    if (!json) terminal.out(`\nTo cancel it: quorate cancel ${shortId(id)}`)
    return exitCodes.done
  })
}

function leave(last: RunSnapshot | undefined, id: string, say: (text: string) => void): ExitCode {
  if (last?.open !== false) say(`\nThe run is still active: quorate watch ${shortId(id)}`)
  return exitCodes.interrupted
}
