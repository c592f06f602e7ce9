import type { TemporalConnection } from '../../client/connection.ts'
import type { StartRequest } from '../../client/start-run.ts'
import { type GuardName, overridable, whyNotOverride } from '../../dsl/policy/guards.ts'
import { type Command, type Flags, type Invocation, UsageError } from '../command.ts'
import { withConnection } from '../connection.ts'
import { currentUser } from '../identity.ts'
import { inputFlags, snapshotFlag } from '../files/read-inputs.ts'
import { likeFlag, readRunRequest } from '../files/what-to-run.ts'
import { afterStart, keysHelp, startFlags } from '../follow-run.ts'

export const run: Command = {
  name: 'run',
  usage: 'RUNBOOK [--cluster C] [--input NAME=VALUE ...] | --like RUN | --plan FILE',
  summary: 'start a run and watch until it ends or needs input',
  details: `In a terminal, shows the run until it finishes. When piped, also exits as soon as the run is waiting for a decision.
With --plan, runs a plan saved by \`quorate plan --out FILE\`. If the runbook or the cluster has changed since then, the run stops
before making any changes. Ctrl-C exits the command, but the run continues.

With --like, repeats the inputs of an earlier run. One that approved or confirmed something must be given again.

With --at, the run is planned and approved now, and the command exits once it is scheduled. It holds no lock until its
time, which can be up to 30 days ahead. It then checks everything again, and asks again if something has changed.

If there is no sign of a Temporal server or another installation, the command runs locally: it starts a server and a worker on
this machine, and stops them on exit. If it is interrupted, repeat it to resume the run. --local does so despite an installation.
See \`quorate docs run\`.

${keysHelp}`,
  flags: {
    ...inputFlags,
    ...snapshotFlag,
    ...likeFlag,
    at: {
      value: 'TIME',
      help: 'approve the run now and start it at this time, such as 2027-03-01T02:00Z or "2027-03-01 02:00 Europe/Berlin"',
    },
    wait: { help: 'wait for the lock if another run holds it' },
    under: { value: 'RUN', help: 'repair the cluster under the lock of this waiting run' },
    ...startFlags,
    probe: {
      help: 'measure cluster availability during the run, using a key under quorate/probe/',
    },
    'no-probe': { help: 'do not measure availability, even if the inventory enables it' },
    plan: { value: 'FILE', help: 'run this plan, unless something has changed' },
    override: {
      value: 'GUARD',
      multiple: true,
      help: `allow this guard to be overridden (${overridable.join(', ')}); requires --reason and an approval for each override`,
    },
    emergency: {
      help: 'allow the run outside maintenance windows and during a freeze; short for --override window',
    },
  },
  positionals: { min: 0, max: 1 },
  async run(invocation) {
    const { flags, environment, terminal } = invocation
    const { runbook, inputs: given, ...pinned } = await readRunRequest(invocation)
    const cluster = typeof given['cluster'] === 'string' ? given['cluster'] : undefined
    const reason = flags.text('reason')
    const probe = probeAsked(flags)
    const override = overridesAsked(flags)
    const at = await timeAsked(invocation)
    const request: StartRequest = {
      runbook,
      inputs: given,
      ...pinned,
      by: currentUser(environment),
      wait: flags.on('wait'),
      // The worker polls member status only for output that shows it. A log does not.
      ...(!flags.on('detach') && (terminal.live || flags.on('json')) && { watch: true }),
      probe,
      override,
      at,
      cluster,
      reason,
    }
    const asked = { ...invocation, run: request, detaches: flags.on('detach') }
    return withConnection(asked, async (connection, stack) => {
      if (stack?.same !== undefined)
        terminal.err(`Resuming ${stack.same}, which was started by the same command.`)
      stack?.signal.throwIfAborted()
      const id = stack?.same ?? (await start(connection, request, invocation))
      return afterStart(connection, id, invocation, at !== undefined)
    })
  },
}

async function start(
  connection: TemporalConnection,
  asked: StartRequest,
  { local, flags }: Invocation,
): Promise<string> {
  const named = flags.text('under')
  const under = named && (await (await import('../../client/run.ts')).findRun(connection, named))
  const request = { ...asked, under }
  if (local) return (await import('../stack/local-runs.ts')).startNoted(connection, local, request)
  return (await import('../../client/start-run.ts')).startRun(connection, request)
}

function overridesAsked(flags: Flags): readonly string[] {
  const named = flags.texts('override').flatMap((names) => names.split(','))
  const reason = flags.text('reason') ?? ''
  if (flags.on('emergency') && reason.trim() === '')
    throw new UsageError(
      '--emergency requires --reason TEXT, which is shown to the approver. Nothing was started.',
    )
  const whyNot = whyNotOverride(named, reason)
  if (whyNot !== undefined) throw new UsageError(`--override: ${whyNot} Nothing was started.`)
  return flags.on('emergency') ? [...new Set([...named, 'window' satisfies GuardName])] : named
}

async function timeAsked({ flags, local }: Invocation): Promise<string | undefined> {
  const at = flags.text('at')
  if (at === undefined) return undefined
  if (flags.on('under'))
    throw new UsageError('A remedy cannot start later. Remove --at or --under. Nothing was started.')
  if (local)
    throw new UsageError(
      'No worker is left to start a local run later. Remove --at, or use `quorate up` or `quorate install`. Nothing was started.',
    )
  const { requireStartTime } = await import('../../client/start-run.ts')
  requireStartTime(at)
  return at
}

function probeAsked(flags: Flags): boolean | undefined {
  if (flags.on('probe') && flags.on('no-probe'))
    throw new UsageError('--probe and --no-probe are mutually exclusive. Nothing was started.')
  if (flags.on('no-probe')) return false
  return flags.on('probe') ? true : undefined
}
