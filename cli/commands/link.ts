import type { TemporalConnection } from '../../client/connection.ts'
import type { RunSnapshot } from '../../client/run.ts'
import { optionsToFillIn } from '../../dsl/program/run-options.ts'
import { type Command, UsageError } from '../command.ts'
import { withConnection } from '../connection.ts'
import { exitCodes } from '../exit-codes.ts'
import { requireValidInputs } from '../files/check-inputs.ts'
import { inputFlags, readInputs } from '../files/read-inputs.ts'
import { loadLocalRunbook } from '../files/runbook-files.ts'

export const link: Command = {
  name: 'link',
  usage: 'RUNBOOK [--cluster C] [--input NAME=VALUE ...] | RUN',
  summary: 'print Temporal UI links to start or open a run',
  details: `For a runbook, prints a link to the start form and the input to paste into it (a link cannot carry the input). For a
run, prints links to its page and to the start form with the same input.

The UI address is $QUORATE_TEMPORAL_UI if set, otherwise that of \`quorate up\` or Temporal Cloud.`,
  flags: inputFlags,
  positionals: { min: 1, max: 1 },
  async run(invocation) {
    const { positionals, flags, terminal, environment } = invocation
    const [name = ''] = positionals
    const inputs = readInputs(flags.texts('input'), flags.text('cluster'))
    const { names } = await loadLocalRunbook(name, environment)
    const isRunbook = names.includes(name)
    if (isRunbook && Object.keys(inputs).length > 0)
      await requireValidInputs(name, inputs, { environment, terminal })
    return withConnection(invocation, async (connection) => {
      if (connection.ui === undefined) throw new UsageError(unknownUi(connection.address))
      const links = isRunbook
        ? await toStart(connection.ui, name, inputs)
        : toRun(connection.ui, await describe(connection, name))
      terminal.out(flags.on('json') ? JSON.stringify(links) : lines(links).join('\n'))
      return exitCodes.done
    })
  },
}

interface Links {
  /** The run's page. */
  readonly run?: string
  /** The start form. */
  readonly start: string
  /** The input to paste into the start form. */
  readonly input?: Readonly<Record<string, unknown>>
}

type Ui = NonNullable<TemporalConnection['ui']>

async function toStart(ui: Ui, runbook: string, input: Readonly<Record<string, string>>): Promise<Links> {
  const { newRunId } = await import('../../dsl/program/run-id.ts')
  return { start: ui.start(runbook, newRunId(runbook, input['cluster'])), input }
}

const toRun = (ui: Ui, { id, runbook }: RunSnapshot): Links => ({
  run: ui.run(id),
  start: ui.start(runbook, id),
})

async function describe(connection: TemporalConnection, text: string): Promise<RunSnapshot> {
  const { describeRun, findRun } = await import('../../client/run.ts')
  return describeRun(connection, await findRun(connection, text))
}

function lines({ run, start, input }: Links): readonly string[] {
  return [
    ...(run === undefined ? [] : [run, '', 'Start the same run again:']),
    start,
    ...(input === undefined
      ? []
      : [
          '',
          'Paste this input into the form, and fill in your name and reason:',
          JSON.stringify({ ...input, ...optionsToFillIn }),
        ]),
  ]
}

const unknownUi = (address: string): string =>
  `Could not determine the Temporal UI address for ${address}. Set QUORATE_TEMPORAL_UI, for example to http://localhost:8233.`
