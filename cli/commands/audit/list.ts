import { identityText } from '../../../dsl/policy/person.ts'
import { outcomeLabel, outcomes, sealText } from '../../../audit/report/words.ts'
import type { ListedRun } from '../../../audit/report/listed.ts'
import type { RunQuery } from '../../../audit/record/store.ts'
import { recoveryInShort } from '../../../views/recovery.ts'
import { elapsed, momentText } from '../../../dsl/util/duration.ts'
import { type Command, type Flags, type FlagSpec, unknownName } from '../../command.ts'
import { exitCodes } from '../../exit-codes.ts'
import { limitOf, momentOf } from '../../flag-values.ts'
import { recordFlag, withRecord } from '../../record.ts'
import { roomIn, table } from '../../view/table.ts'
import { plainLine } from '../../view/terminal.ts'

const filterFlags: Readonly<Record<string, FlagSpec>> = {
  cluster: { type: 'string', value: 'CLUSTER', help: 'runs on this cluster' },
  runbook: { type: 'string', value: 'RUNBOOK', help: 'runs of this runbook' },
  by: { type: 'string', value: 'PERSON', help: 'runs that this person started or decided in' },
  outcome: {
    type: 'string',
    value: 'OUTCOME',
    help: 'open, done, failed, aborted, rolledBack, cancelled, terminated, timedOut or planned',
  },
  since: {
    type: 'string',
    value: 'WHEN',
    help: 'runs that began at this time or later: a day (2026-11-22) or an age (30d)',
  },
  until: { type: 'string', value: 'WHEN', help: 'runs that began before this time' },
}

export const list: Command = {
  name: 'audit list',
  usage: '[TEXT] [--cluster C] [--runbook R] [--by PERSON] [--outcome O] [--since WHEN] [--until WHEN]',
  summary: 'list the runs on record, newest first',
  details:
    'TEXT filters by the ID, the runbook, the cluster, the reason and the result. The record also has runs that Temporal has forgotten.',
  flags: {
    ...filterFlags,
    limit: { type: 'string', value: 'N', help: 'the maximum number of runs (default 20)' },
    ...recordFlag,
  },
  positionals: { min: 0, max: 1 },
  run: (invocation) =>
    withRecord(invocation, async (store) => {
      const { flags, terminal, positionals } = invocation
      const limit = limitOf(flags, 20)
      const [text] = positionals
      const { runs: rows, total } = await store.runs({ ...queryOf(flags), limit, ...(text ? { text } : {}) })
      const { examineRuns } = await import('../../../audit/report/listed.ts')
      const runs = await examineRuns(store, rows)
      if (flags.on('json')) terminal.out(JSON.stringify({ total, runs }, null, 2))
      else if (total === 0) terminal.out('No such run is on record.')
      else {
        terminal.out(listText(runs, roomIn(terminal)))
        if (total > runs.length) terminal.err(`${total - runs.length} more. Use --limit or more filters.`)
      }
      const changed = runs.filter((run) => run.changed).map(({ workflow }) => plainLine(workflow))
      if (changed.length === 0) return exitCodes.done
      terminal.err(`WRONG: the record of ${changed.join(', ')} was changed. See \`quorate audit verify\`.`)
      return exitCodes.failed
    }),
}

function queryOf(flags: Flags): RunQuery {
  const outcome = flags.text('outcome')
  if (outcome !== undefined && !Object.hasOwn(outcomes, outcome))
    throw unknownName('outcome', outcome, Object.keys(outcomes))
  const query = {
    cluster: flags.text('cluster'),
    runbook: flags.text('runbook'),
    person: flags.text('by'),
    outcome,
    sinceMs: momentOf('since', flags.text('since')),
    untilMs: momentOf('until', flags.text('until')),
  }
  return Object.fromEntries(Object.entries(query).filter(([, value]) => value !== undefined))
}

/** The figures of a recovery follow its row. */
function listText(runs: readonly ListedRun[], columns: number): string {
  const heads = ['RUN', 'CLUSTER', 'ENDED', 'BEGAN', 'TOOK', 'BY', 'SEALED']
  return table(heads, runs.map(rowOf), columns)
    .split('\n')
    .flatMap((line, at) => {
      const recovery = runs[at - 1]?.recovery
      return recovery ? [line, `  ${recoveryInShort(recovery)}`] : [line]
    })
    .join('\n')
}

function rowOf(run: ListedRun): readonly string[] {
  const { workflow, began, ended, beganMs, hold } = run
  return [
    workflow,
    began?.cluster ?? '',
    ended === undefined ? 'open' : outcomeLabel(ended.outcome).word,
    momentText(beganMs),
    ended === undefined ? '' : elapsed(ended.endedMs - ended.startedMs),
    began ? identityText(run.requester ?? began) : '',
    `${sealText(run)}${hold === undefined ? '' : ', held'}`,
  ]
}
