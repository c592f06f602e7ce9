import type { TemporalConnection } from '../../client/connection.ts'
import type { StartRequest } from '../../client/start-run.ts'
import { overridable, whyNotOverride } from '../../dsl/policy/guards.ts'
import { type Command, type Flags, type Invocation, UsageError } from '../command.ts'
import { withConnection } from '../connection.ts'
import { whoAsks } from '../identity.ts'
import { inputFlags, snapshotFlag } from '../files/read-inputs.ts'
import { readRunRequest } from '../files/what-to-run.ts'
import { afterStart, keysHelp, startFlags } from '../follow-run.ts'

export const run: Command = {
  name: 'run',
  usage: 'RUNBOOK [--cluster C] [--input NAME=VALUE ...] | --plan FILE',
  summary: 'start a run, and follow it until it ends or needs you',
  details: `On a terminal the command shows the run until it ends. In a pipe it also returns when the run waits for a person.
With --plan it runs a plan of \`quorate plan --out FILE\`. If the runbook or the cluster has changed since, the run ends
before it changes anything. Ctrl-C ends the command. The run continues.

With --local the command needs no installation: it starts a Temporal server and a worker on this machine, and ends them
when it ends. After Ctrl-C or a kill the run stands still, and the same command goes on with it. See
docs/everything-down.md.

${keysHelp}`,
  flags: {
    ...inputFlags,
    ...snapshotFlag,
    wait: { type: 'boolean', help: 'wait while another run holds the lock' },
    ...startFlags,
    probe: {
      type: 'boolean',
      help: 'measure the availability of the cluster during the run, with a key below quorate/probe/',
    },
    'no-probe': { type: 'boolean', help: 'do not measure it, even if the inventory says so' },
    plan: { type: 'string', value: 'FILE', help: 'run this plan, unless something has changed' },
    override: {
      type: 'string',
      value: 'GUARD',
      multiple: true,
      help: `allow people to override this guard (${overridable.join(', ')}); needs --reason, and an approval each time`,
    },
  },
  positionals: { min: 0, max: 1 },
  async run(invocation) {
    const { flags, environment, terminal } = invocation
    const { runbook, inputs: given, hash, plan } = await readRunRequest(invocation)
    const cluster = typeof given['cluster'] === 'string' ? given['cluster'] : undefined
    const reason = flags.text('reason')
    const probe = probeAsked(flags)
    const override = flags.texts('override').flatMap((names) => names.split(','))
    const whyNot = whyNotOverride(override, reason ?? '')
    if (whyNot !== undefined) throw new UsageError(`--override: ${whyNot} Nothing was started.`)
    const request: StartRequest = {
      runbook,
      inputs: given,
      by: whoAsks(environment),
      wait: flags.on('wait'),
      // While a person follows the run, the worker reads the state of the members all the time.
      ...(flags.on('detach') ? {} : { watch: true }),
      ...(probe !== undefined && { probe }),
      override,
      ...(cluster !== undefined && { cluster }),
      ...(reason !== undefined && { reason }),
      ...(hash !== undefined && { hash }),
      ...(plan !== undefined && { plan }),
    }
    return withConnection(
      invocation,
      async (connection, stack) => {
        if (stack?.same !== undefined)
          terminal.err(`Going on with ${stack.same}, which the same command began.`)
        stack?.signal.throwIfAborted()
        return afterStart(
          connection,
          stack?.same ?? (await start(connection, request, invocation)),
          invocation,
        )
      },
      { run: request, detaches: flags.on('detach') },
    )
  },
}

async function start(
  connection: TemporalConnection,
  request: StartRequest,
  { local }: Invocation,
): Promise<string> {
  if (local) return (await import('../stack/local-runs.ts')).startNoted(connection, local, request)
  return (await import('../../client/start-run.ts')).startRun(connection, request)
}

function probeAsked(flags: Flags): boolean | undefined {
  if (flags.on('probe') && flags.on('no-probe'))
    throw new UsageError('--probe and --no-probe exclude each other. Nothing was started.')
  if (flags.on('no-probe')) return false
  return flags.on('probe') ? true : undefined
}
