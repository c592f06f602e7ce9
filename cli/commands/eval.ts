import type { Command } from '../command.ts'
import { inventoryFlag } from '../files/inventory-file.ts'
import { inputFlags } from '../files/read-inputs.ts'
import { orLocal } from './local.ts'

const alone: Command = {
  name: 'eval',
  usage: 'EXPRESSION [--input NAME=VALUE ...] [--runbook RUNBOOK | --run RUN]',
  summary: 'try an expression, alone or with the values of a run',
  details: `EXPRESSION is bare, as in \`if\`, or a text with \${{ }}. It is checked as in a runbook. A value is printed as JSON, and a
text as it is. Only --run needs a server. Put -- before an expression that starts with a minus sign.

  quorate eval 'inputs.n + 1' -i n=3
  quorate eval 'inventory.clusters[inputs.cluster].members' -c demo
  quorate eval 'steps.before.members.map(m, m.lag)' --run rmkhw

Without --runbook or --run, an input that is JSON has that type, and any other is a string.

Exit codes: 1 the evaluation failed; 2 the expression or an input is invalid.`,
  flags: {
    ...inputFlags,
    runbook: { value: 'RUNBOOK', help: 'use the types and defaults of the inputs of this runbook' },
    run: { value: 'RUN', help: 'use the values at the current step of this run, or at its top level' },
    inventory: inventoryFlag,
  },
  positionals: { min: 1, max: 1 },
  run: async (invocation) => (await import('../eval/evaluate.ts')).printEvaluation(invocation),
}

const withRun = orLocal('shows', alone, 'follows')

export const evalCommand: Command = {
  ...withRun,
  run: (invocation) => (invocation.flags.on('run') ? withRun : alone).run(invocation),
}
