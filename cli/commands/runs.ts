import { identityText } from '../../dsl/policy/person.ts'
import { elapsed, momentText } from '../../dsl/util/duration.ts'
import type { Command } from '../command.ts'
import { withConnection } from '../connection.ts'
import { exitCodes } from '../exit-codes.ts'
import { limitOf } from '../flag-values.ts'
import { availableWidth, table } from '../view/table.ts'
import { stateWords } from '../../views/run/run.ts'

export const runs: Command = {
  name: 'runs',
  usage: '[--open]',
  summary: 'list runs, newest first',
  flags: {
    open: { type: 'boolean', help: 'show only active runs' },
    limit: { type: 'string', value: 'N', help: 'the maximum number of runs (default 20)' },
  },
  positionals: { min: 0, max: 0 },
  run: (invocation) =>
    withConnection(invocation, async (connection) => {
      const { flags, terminal } = invocation
      const limit = limitOf(flags, 20)
      const { listRuns } = await import('../../client/run.ts')
      const found = await listRuns(connection, { limit, ...(flags.on('open') ? { open: true } : {}) })
      if (flags.on('json')) {
        terminal.out(
          JSON.stringify(
            found.map(({ startedMs, endedMs, ...rest }) => ({
              ...rest,
              started: iso(startedMs),
              ended: endedMs === undefined ? undefined : iso(endedMs),
            })),
            null,
            2,
          ),
        )
      } else if (found.length === 0) {
        terminal.out(
          flags.on('open')
            ? 'No active runs.'
            : 'No runs yet. Use `quorate runbooks` to see what you can run.',
        )
      } else {
        const rows = found.map(({ id, startedMs, endedMs, by = '', signer, ...state }) => [
          id,
          stateWords(state),
          momentText(startedMs),
          elapsed((endedMs ?? Date.now()) - startedMs),
          identityText({ by, signer }),
        ])
        terminal.out(table(['RUN', 'STATE', 'STARTED', 'TOOK', 'BY'], rows, availableWidth(terminal)))
      }
      return exitCodes.done
    }),
}

const iso = (ms: number): string => new Date(ms).toISOString()
