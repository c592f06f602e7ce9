import { z } from 'zod'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { secrets } from '../common/redact/secrets.ts'
import { type CustomCommand, runChanging, runIfCheckPasses, runReading } from './command.ts'
import { type CommandInput, commandInput, disruptInput, prepareCommand } from './command-input.ts'
import { commandSecretsReadable, otherSideAgrees, returnsValid } from './preconditions.ts'

const output = z.strictObject({
  exitCode: z.int().describe('The exit code of the command'),
  returned: z.unknown().describe('The output of the command, parsed as the type declared in returns'),
})

const changeInput = z.strictObject({
  ...commandInput,
  unless: commandInput.run
    .optional()
    .describe(
      'A read-only command that checks whether the change has already been made. If the check exits with code 0, the run skips the main command and uses the output of the check instead',
    ),
})
type ChangeInput = z.output<typeof changeInput>

/** A change that prints a lot has still been made, so its text is marked as cut, and the step succeeds. */
async function prepareChange(asked: CommandInput, context: ActionContext): Promise<CustomCommand> {
  const prepared = await prepareCommand(asked, context)
  const redactor = secrets.including(prepared.command.received)
  const readEnd = (end: string): string =>
    `[output cut: over 1 MiB, only its end follows]\n${redactor.text(end, true).slice(-2000).trimEnd()}`
  return asked.returns === 'text' ? { ...prepared, readEnd } : prepared
}

const changing = {
  output,
  typedByStep: true,
  oneChange: true,
  timeoutMs: 600_000,
  preconditions: [commandSecretsReadable, returnsValid, otherSideAgrees],
  probe: async ({ unless: run, ...asked }: ChangeInput, context: ActionContext) =>
    run === undefined
      ? undefined
      : runIfCheckPasses(await prepareChange({ ...asked, run }, context), context),
  run: async (asked: ChangeInput, context: ActionContext) =>
    runChanging(await prepareChange(asked, context), context),
} as const

export const hostRunRead = defineAction({
  name: 'host.run.read',
  title: 'run a read-only command',
  doc: 'Runs a custom command on a host. The command must be read-only, because it also runs during planning, is polled by gates and is retried after a failure. Declare the output format in `returns`; later steps can read the output as `steps.ID.returned`.',
  effect: 'read',
  needs: ['host'],
  subject: ['host'],
  input: z.strictObject(commandInput),
  output,
  typedByStep: true,
  example: { host: 'host-1', run: ['uptime', '-p'] },
  run: async (asked, context) => runReading(await prepareCommand(asked, context), context),
})

export const hostRunChange = defineAction({
  name: 'host.run.change',
  title: 'run a command',
  doc: 'Runs a custom command that changes a host without taking a member out of service. If the member on that host stops serving anyway, the run pauses before it changes another host. The command runs only once, even if the connection or the worker fails during the step. It is killed shortly before the step times out. A plan shows the command but does not run it.',
  effect: 'change',
  mayDisrupt: true,
  needs: ['host'],
  unattended: true,
  subject: ['host'],
  input: changeInput,
  example: { host: 'host-1', run: ['systemctl', 'reload', 'nginx.service'] },
  ...changing,
})

export const hostRunDisrupt = defineAction({
  name: 'host.run.disrupt',
  title: 'run a command that takes the member out of service',
  doc: 'Runs a custom command that takes a host out of service, for example by restarting its container runtime. If the host belongs to a cluster, only a run on that cluster can do this. The guard first checks that the cluster maintains quorum without the member on that host. In other respects, this action behaves like host.run.change.',
  effect: 'disrupt',
  needs: ['host'],
  unattended: true,
  subject: ['host', 'cluster'],
  input: z.strictObject({ ...disruptInput, ...changeInput.shape }),
  example: { cluster: 'demo', host: 'host-1', run: ['systemctl', 'restart', 'containerd.service'] },
  disrupts: ({ cluster, host, alone }) => (cluster ? { cluster, host, alone } : undefined),
  ...changing,
})
