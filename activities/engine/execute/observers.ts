import { constants } from 'node:os'
import type { Action } from '../action/action.ts'
import { digested, printed } from './printed.ts'
import type { Recorder } from '../action/record.ts'
import { secrets } from '../../common/redact/secrets.ts'
import type { CommandObserver, CommandOutcome } from '../../host/ssh/hosts.ts'
import { defined } from '../../../dsl/util/json.ts'

/**
 * Records the commands of an action. A command that may change something is recorded before it is sent and again after
 * it finishes. A read-only command is recorded before the next change. For a read-only action, only the output is
 * recorded, not the commands.
 */
export function commandObserver(record: Recorder, { effect }: Pick<Action, 'effect'>): CommandObserver {
  return async ({ kind, host, argv: whole, key, reads, prints, received }) => {
    if (effect === 'read' && kind === 'exec') return async () => undefined
    const entry = record.entries()
    const argv = secrets.argv(whole)
    const begun = { kind, argv, ...(key !== undefined && { key }) }
    if (reads !== true) await record.intent(entry('command.begun', begun, { host }), 'effect')
    return async (outcome) => {
      const { code, ms } = outcome
      const redactor = secrets.including(received)
      const error = outcome.error === undefined ? undefined : redactor.text(outcome.error)
      const stdout = (prints === 'data' ? digested : printed)(outcome.stdout, outcome.lost?.stdout, redactor)
      const stderr = printed(outcome.stderr, outcome.lost?.stderr, redactor)
      const signal = code === undefined ? undefined : signalOf(code)
      const ended = {
        ...begun,
        ms,
        stdout: stdout.output,
        stderr: stderr.output,
        ...defined({ code, signal, error }),
      }
      const blobs = [stdout, stderr].flatMap(({ blob }) => (blob ? [blob] : []))
      const end = entry(endOf(outcome), ended, { host, blobs })
      await (reads === true ? record.later(end) : record.outcome(end))
    }
  }
}

function endOf({ code, unknown }: CommandOutcome): 'command.done' | 'command.failed' | 'command.unknown' {
  if (unknown) return 'command.unknown'
  return code === 0 ? 'command.done' : 'command.failed'
}

const signalNames = new Map(
  Object.entries(constants.signals).map(([name, number]) => [number, name.slice(3)]),
)

/** Returns the name of the signal that killed a command, whose exit code is then 128 + the signal number. */
const signalOf = (code: number): string | undefined => signalNames.get(code - 128)
