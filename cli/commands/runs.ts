import { identityText } from '../../dsl/policy/person.ts'
import { elapsed, iso, momentText } from '../../dsl/util/duration.ts'
import type { Command } from '../command.ts'
import { withConnection } from '../connection.ts'
import { limitOf } from '../flag-values.ts'
import { printList } from '../view/table.ts'
import { listedState } from '../../views/run/headline.ts'

export const runs: Command = {
  name: 'runs',
  usage: '[--open]',
  summary: 'list runs, newest first',
  flags: {
    open: { help: 'show only active runs' },
    limit: { value: 'N', help: 'the maximum number of runs (default 20)' },
  },
  run: (invocation) =>
    withConnection(invocation, async (connection) => {
      const { flags } = invocation
      const limit = limitOf(flags, 20)
      const { listRuns } = await import('../../client/run.ts')
      const found = await listRuns(connection, { limit, ...(flags.on('open') ? { open: true } : {}) })
      printList(invocation, {
        json: found.map(({ startedMs, endedMs, scheduledMs, ...rest }) => ({
          ...rest,
          scheduled: scheduledMs === undefined ? undefined : iso(scheduledMs),
          started: iso(startedMs),
          ended: endedMs === undefined ? undefined : iso(endedMs),
        })),
        head: ['RUN', 'STATE', 'STARTED', 'TOOK', 'BY'],
        rows: found.map(({ id, startedMs, endedMs, by = '', signer, ...state }) => [
          id,
          listedState(state),
          momentText(startedMs),
          state.phase === 'scheduled' ? '' : elapsed((endedMs ?? Date.now()) - startedMs),
          identityText({ by, signer }),
        ]),
        none: flags.on('open')
          ? 'No active runs.'
          : 'No runs yet. Use `quorate runbooks` to see what you can run.',
      })
    }),
}
