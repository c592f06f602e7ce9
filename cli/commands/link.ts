import { optionsToFillIn } from '../../dsl/program/run-options.ts'
import { type Command, UsageError } from '../command.ts'
import { withConnection, withLoginLinks } from '../connection.ts'
import { requireValidInputs } from '../files/check-inputs.ts'
import { inputFlags, readInputs } from '../files/read-inputs.ts'
import { loadLocalRunbook } from '../files/runbook-files.ts'
import { joinedUp } from '../home.ts'

export const link: Command = {
  name: 'link',
  usage: 'RUNBOOK [--cluster C] [--input NAME=VALUE ...] | RUN',
  summary: 'print Temporal UI links to start or open a run',
  details: `For a runbook, prints a link to the start form and the input to paste into it (a link cannot carry the input). For a
run, prints links to its page and to the start form with the same input.

The UI address is $QUORATE_TEMPORAL_UI if set, otherwise that of \`quorate up\` or Temporal Cloud. With
\`quorate up --inventory\`, the links contain your login token, so do not share them.`,
  flags: inputFlags,
  positionals: { min: 1, max: 1 },
  async run(invocation) {
    const { positionals, flags, terminal, environment, print } = invocation
    const [name = ''] = positionals
    const inputs = readInputs(flags.texts('input'), flags.text('cluster'))
    const { names } = await loadLocalRunbook(name, environment)
    const isRunbook = names.includes(name)
    if (isRunbook && Object.keys(inputs).length > 0)
      await requireValidInputs(name, inputs, { environment, terminal })
    return withConnection({ environment }, async (connection) => {
      const { ui, address } = withLoginLinks(connection, joinedUp(environment))
      if (ui === undefined)
        throw new UsageError(
          `Could not determine the Temporal UI address for ${address}. Set QUORATE_TEMPORAL_UI, for example to http://localhost:8233.`,
        )
      if (isRunbook) {
        const { newRunId } = await import('../../dsl/program/run-id.ts')
        const start = ui.start(name, newRunId(name, inputs['cluster']))
        const hint = 'Paste this input into the form, and fill in your name and reason:'
        print(
          { start, input: inputs },
          `${start}\n\n${hint}\n${JSON.stringify({ ...inputs, ...optionsToFillIn })}`,
        )
      } else {
        const { describeRun, findRun } = await import('../../client/run.ts')
        const { id, runbook } = await describeRun(connection, await findRun(connection, name))
        const [run, start] = [ui.run(id), ui.start(runbook, id)]
        print({ run, start }, `${run}\n\nStart the same run again:\n${start}`)
      }
    })
  },
}
