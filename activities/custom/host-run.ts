import { z } from 'zod'
import { defineAction } from '../engine/action/action.ts'
import { runChanging, runLook, runReading } from './command.ts'
import { commandInput, disruptInput, prepareCommand } from './command-input.ts'
import { commandSecretsReadable, otherSideAgrees, returnsValid } from './preconditions.ts'

const longMs = 600_000

const output = z.strictObject({
  exitCode: z.int().describe('The exit code of the command'),
  returned: z.unknown().describe('What the command printed, in the type that the step declares in returns'),
})

const unless = {
  unless: commandInput.run
    .optional()
    .describe(
      'A command that changes nothing. If it ends with exit code 0, the effect is already there: the run skips the main command and uses the output of this one',
    ),
}

export const hostRunRead = defineAction({
  name: 'host.run.read',
  title: 'run a command that changes nothing',
  doc: 'Runs a command of your own on a host. It must not change anything: a plan runs it, a gate repeats it, and the run repeats it after a failure. The step declares in `returns` what the command prints, and later steps read it as `steps.ID.returned`.',
  effect: 'read',
  subject: ['host'],
  input: z.strictObject(commandInput),
  output,
  typedByStep: true,
  example: { host: 'host-1', run: ['uptime', '-p'] },
  run: async (asked, context) => runReading(await prepareCommand(asked), context),
})

export const hostRunChange = defineAction({
  name: 'host.run.change',
  title: 'run a command',
  doc: 'Runs a command of your own that changes something on a host, but takes no member out of service. It runs once, also if the connection or the worker fails meanwhile. It is killed shortly before the timeout of the step. A plan shows it and does not run it.',
  effect: 'change',
  subject: ['host'],
  input: z.strictObject({ ...commandInput, ...unless }),
  output,
  typedByStep: true,
  oneChange: true,
  example: { host: 'host-1', run: ['systemctl', 'reload', 'nginx.service'] },
  timeoutMs: longMs,
  preconditions: [commandSecretsReadable, returnsValid, otherSideAgrees],
  probe: async ({ unless: run, ...asked }, context) =>
    run === undefined ? undefined : runLook(await prepareCommand({ ...asked, run }), context),
  run: async (asked, context) => runChanging(await prepareCommand(asked), context),
})

export const hostRunDisrupt = defineAction({
  name: 'host.run.disrupt',
  title: 'run a command that takes the member out of service',
  doc: 'Runs a command of your own that takes a host out of service, such as a restart of its container runtime. If the host belongs to a cluster, only a run on that cluster may do so, and the guard first checks that the cluster keeps its quorum without the member there. Otherwise it is like host.run.change.',
  effect: 'disrupt',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    ...disruptInput,
    ...commandInput,
    ...unless,
  }),
  output,
  typedByStep: true,
  oneChange: true,
  example: { cluster: 'demo', host: 'host-1', run: ['systemctl', 'restart', 'containerd.service'] },
  timeoutMs: longMs,
  preconditions: [commandSecretsReadable, returnsValid, otherSideAgrees],
  disrupts: ({ cluster, host, alone }) => (cluster ? { cluster, host, alone } : undefined),
  probe: async ({ unless: run, ...asked }, context) =>
    run === undefined ? undefined : runLook(await prepareCommand({ ...asked, run }), context),
  run: async (asked, context) => runChanging(await prepareCommand(asked), context),
})
