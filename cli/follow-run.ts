import type { TemporalConnection } from '../client/connection.ts'
import type { RunSnapshot } from '../client/run.ts'
import type { Command, Invocation } from './command.ts'
import { whoAsks } from './identity.ts'
import { type ExitCode, exitCodes } from './exit-codes.ts'
import { onInterrupt } from './interrupt.ts'
import { codeOf, runJson } from './run-outcome.ts'
import { shortId } from './view/short-id.ts'

export const runHelp = 'RUN is an ID or a part of one. It may be left out while exactly one run is open.'

/** The flags of every command that starts a run. */
export const startFlags = {
  detach: { type: 'boolean', short: 'd', help: 'return after the start' },
  reason: { type: 'string', value: 'TEXT', help: 'the reason, for the record' },
} as const satisfies Command['flags']

/** The help of every command that follows a run. */
export const keysHelp = `On a terminal, single keys decide: r retry, s skip, b roll back, a abort, y approve, n reject, c confirm, e answer,
p pause or resume, q leave. If a decision is not possible now, its key shows the reason.

--json prints a line with a JSON object for each change (at, phase, changed steps, waiting, progress, members). The last
line is the run as \`quorate show --json\` prints it.`

/** Shows a run that was just started. With `--detach`, only prints its ID, and a command and a link to follow it. */
export async function afterStart(
  connection: TemporalConnection,
  id: string,
  invocation: Invocation,
): Promise<ExitCode> {
  const { flags, terminal } = invocation
  if (!flags.on('detach')) return watchToEnd(connection, id, invocation)
  const link = connection.ui?.run(id)
  terminal.out(
    flags.on('json')
      ? JSON.stringify({ id, link })
      : [id, `quorate watch ${shortId(id)}`, ...(link === undefined ? [] : [link])].join('\n'),
  )
  return exitCodes.done
}

/**
 * Shows the run until it ends, or until the person leaves. In a pipe it also returns when the run waits for a person.
 */
export async function watchToEnd(
  connection: TemporalConnection,
  id: string,
  { terminal, flags, environment, local }: Invocation,
): Promise<ExitCode> {
  const json = flags.on('json')
  const { follow } = await import('./view/follow.ts')
  const { decide } = await import('../client/decide.ts')
  const signed = { sign: connection.keys?.().key }
  const interrupt = onInterrupt()
  try {
    const last = await follow(connection, id, {
      terminal,
      json,
      untilWaiting: json || !terminal.live,
      signal: AbortSignal.any([interrupt.signal, ...(local ? [local.leave.signal] : [])]),
      controls: {
        decide: (name, argument) =>
          decide(connection, id, name, { ...argument, by: whoAsks(environment), door: 'cli' }, signed),
        leave: interrupt.abort,
        person: { name: whoAsks(environment), signs: signed.sign !== undefined },
      },
    })
    if (json && last !== undefined) terminal.out(JSON.stringify(runJson(last)))
    const left: unknown = local?.leave.signal.reason
    if (interrupt.signal.aborted || left === exitCodes.interrupted)
      return local ? exitCodes.interrupted : leave(last, id, terminal.err)
    if (last === undefined || (last.open && left !== undefined)) return exitCodes.unreachable
    return codeOf(last)
  } finally {
    interrupt.release()
  }
}

function leave(last: RunSnapshot | undefined, id: string, say: (text: string) => void): ExitCode {
  if (last?.open !== false) say(`\nThe run continues: quorate watch ${shortId(id)}`)
  return exitCodes.interrupted
}
