import type { TemporalConnection } from '../../client/connection.ts'
import { type Command, type Invocation, exitCodes } from '../command.ts'
import { decisionLines } from '../view/decision-lines.ts'
import { withConnection } from '../connection.ts'
import { keysHelp, runHelp, verboseFlag, watchToEnd } from '../follow-run.ts'
import { runJson } from '../run-outcome.ts'
import { printPlan } from './plan.ts'

export const show: Command = {
  name: 'show',
  usage: '[RUN]',
  summary: 'show the state of a run and its decisions',
  details: runHelp,
  flags: verboseFlag,
  positionals: { min: 0, max: 1 },
  run: (invocation) =>
    withConnection(invocation, async (connection, stack) => {
      const { positionals, flags, terminal } = invocation
      const { describeRun, findRun } = await import('../../client/run.ts')
      const { readEvidence } = await import('../../client/query.ts')
      const id = await findRun(connection, positionals[0])
      if (await showPlan(invocation, connection, id)) return
      const run = await describeRun(connection, id)
      const { noteShown } = await import('../shown-questions.ts')
      noteShown(invocation.environment, run)
      // A worker that has reported the status is there, but may need time to replay a finished run again.
      const evidence = await readEvidence(connection, run.id, run.status ? 30_000 : undefined)
      if (flags.on('json'))
        return terminal.out(JSON.stringify({ ...runJson(run), evidence: evidence ?? null }, null, 2))
      const { columns } = terminal.size()
      const options = {
        columns,
        colour: terminal.colour,
        now: Date.now(),
        details: true,
        verbose: flags.on('verbose'),
      }
      const decisions = decisionLines(run.id, evidence, options)
      const { renderView } = await import('../view/view.ts')
      // The servers that this command has started stop with it.
      const { link: _link, consoleLink: _consoleLink, ...unlinked } = run
      terminal.out([...renderView(stack?.owns ? unlinked : run, options), ...decisions].join('\n'))
    }),
}

/** Prints the plan with this ID. Returns false if the ID belongs to a run. */
async function showPlan(
  invocation: Invocation,
  connection: TemporalConnection,
  id: string,
): Promise<boolean> {
  const { planMade } = await import('../../client/plan-run.ts')
  const plan = await planMade(connection, id)
  if (plan !== undefined) await printPlan(plan, invocation)
  return plan !== undefined
}

export const watch: Command = {
  name: 'watch',
  usage: '[RUN]',
  summary: 'watch a run until it ends or needs you',
  details: `${runHelp} If no run is active, RUN defaults to the last run that finished within the past minute.
The command survives restarts of the worker and of Temporal. Ctrl-C exits the command, but the run continues.

${keysHelp}`,
  flags: verboseFlag,
  positionals: { min: 0, max: 1 },
  run: (invocation) =>
    withConnection(invocation, async (connection) => {
      const { findRunToWatch } = await import('../../client/run.ts')
      const id = await findRunToWatch(connection, invocation.positionals[0])
      return (await showPlan(invocation, connection, id))
        ? exitCodes.done
        : watchToEnd(connection, id, invocation)
    }),
}
