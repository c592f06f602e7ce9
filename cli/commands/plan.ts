import type { Plan } from '../../workflows/contract/plan.ts'
import { type Command, type Invocation, type ExitCode, exitCodes } from '../command.ts'
import { withConnection } from '../connection.ts'
import { currentUser } from '../identity.ts'
import { requireValidInputs } from '../files/check-inputs.ts'
import { inputFlags, snapshotFlag } from '../files/read-inputs.ts'
import { likeFlag, readRunbookAndInputs } from '../files/what-to-run.ts'
import { overwriteFile } from '../../disk/durable.ts'

export const plan: Command = {
  name: 'plan',
  usage: 'RUNBOOK [--cluster C] [--input NAME=VALUE ...] | --like RUN',
  summary: 'show what a run would do, without changing anything',
  details: `The plan is based on the live cluster. It shows the steps and their commands, guard results, membership
changes, failure tolerance at each point, required approvals, and anything that can only be determined at run time.

Exit codes: 0 the run could start now; 1 it would be refused; 4 Temporal or a worker is not responding; 5 another run holds the
cluster's lock.

\`quorate run --plan FILE\` runs a plan saved with --out, unless the runbook or the cluster has changed.`,
  flags: {
    ...inputFlags,
    ...snapshotFlag,
    ...likeFlag,
    at: {
      value: 'TIME',
      help: 'judge maintenance windows and freezes at this time, as for `quorate run --at`',
    },
    out: { short: 'o', value: 'FILE', help: 'write the plan to this file, for `quorate run --plan FILE`' },
  },
  positionals: { min: 0, max: 1 },
  async run(invocation) {
    const { flags, environment } = invocation
    const { runbook, inputs } = await readRunbookAndInputs(invocation)
    await requireValidInputs(runbook, inputs, invocation, true)
    const cluster = typeof inputs['cluster'] === 'string' ? inputs['cluster'] : undefined
    return withConnection(invocation, async (connection, stack) => {
      const { planRun } = await import('../../client/plan-run.ts')
      const { rejectOnAbort } = await import('../stack/interruptible.ts')
      const planning = planRun(connection, {
        runbook,
        inputs,
        cluster,
        by: currentUser(environment),
        at: flags.text('at'),
      })
      const plan = await (stack ? rejectOnAbort(planning, stack.signal) : planning)
      const out = flags.text('out')
      const { planText } = await import('../../client/plan-file.ts')
      if (out !== undefined) overwriteFile(out, `${planText(plan)}\n`)
      await printPlan(plan, invocation)
      return codeOf(plan)
    })
  },
}

export async function printPlan(plan: Plan, { flags, terminal }: Invocation): Promise<void> {
  const { planText } = await import('../../client/plan-file.ts')
  const { renderPlan } = await import('../view/plan-view.ts')
  const { colour, live } = terminal
  // Files and pipes have no width, so allow plenty of columns for long commands.
  const columns = live ? Math.max(terminal.size().columns, 60) : 120
  if (flags.on('json')) terminal.out(planText(plan))
  else renderPlan(plan, { columns, colour }).forEach((line) => terminal.out(line))
}

function codeOf({ verdict, lockedBy }: Plan): ExitCode {
  if (verdict.kind === 'refused') return exitCodes.failed
  return lockedBy === undefined ? exitCodes.done : exitCodes.locked
}
