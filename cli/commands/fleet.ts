import { defined } from '../../dsl/util/json.ts'
import type { FleetRequest } from '../../workflows/contract/run-api.ts'
import { type Command, type Flags, UsageError } from '../command.ts'
import { withConnection } from '../connection.ts'
import { currentUser } from '../identity.ts'
import { parseDurationFlag, integerOf } from '../flag-values.ts'
import { afterStart, startFlags } from '../follow-run.ts'
import { inputFlags, readInputs } from '../files/read-inputs.ts'

export const fleetFlags = {
  clusters: { multiple: true, value: 'SELECTION', help: 'the clusters to run on; can be repeated' },
  'at-once': { value: 'N', help: 'how many clusters to run concurrently after the canary (default 1)' },
  canary: { value: 'CLUSTER', help: 'the first cluster (default: the first by name)' },
  soak: {
    value: 'DURATION',
    help: 'how long each cluster must stay healthy before the next one starts, such as 10m',
  },
  'keep-going': { help: 'continue with the other clusters after a failure' },
}

export const fleet: Command = {
  name: 'fleet',
  usage: 'RUNBOOK --clusters SELECTION [--at-once N] [--canary C] [--soak D] [--input NAME=VALUE ...]',
  summary: 'run a runbook on many clusters, one after another',
  details: `Validates the inputs for all clusters, then starts a regular run on each: first the canary
alone, then up to --at-once at a time. A cluster is done when its run has succeeded and the cluster has been healthy for --soak.
The fleet run stops at the first cluster that fails, unless you pass --keep-going. While a run is waiting for a decision, no new run starts.

SELECTION is a list of names (a,b), patterns (prod-*) and labels from the inventory (env=prod, env=prod&region=eu). A
leading ! excludes clusters (!prod-eu).`,
  flags: {
    ...fleetFlags,
    input: inputFlags.input,
    ...startFlags,
  },
  positionals: { min: 1, max: 1 },
  async run(invocation) {
    const { positionals, flags, environment } = invocation
    const [runbook = ''] = positionals
    const request = fleetRequestOf(runbook, flags)
    const reason = flags.text('reason')
    return withConnection({ ...invocation, detaches: flags.on('detach') }, async (connection) => {
      const { startFleet } = await import('../../client/start-fleet.ts')
      const memo = { by: currentUser(environment), ...(reason !== undefined && { reason }) }
      return afterStart(connection, await startFleet(connection, request, memo), invocation)
    })
  },
}

export function fleetRequestOf(runbook: string, flags: Flags): FleetRequest {
  const clusters = flags.texts('clusters')
  if (clusters.length === 0)
    throw new UsageError(
      "--clusters is required. Examples: --clusters prod-eu,prod-us, --clusters 'prod-*', --clusters env=prod.",
    )
  const inputs = readInputs(flags.texts('input'), undefined)
  if (inputs['cluster'] !== undefined)
    throw new UsageError('Select the clusters with --clusters instead of the input "cluster".')
  const [canary, soak] = [flags.text('canary'), flags.text('soak')]
  if (soak !== undefined) parseDurationFlag('--soak', soak)
  const atOnce = integerOf('--at-once', flags.text('at-once') ?? '1', 1, 99)
  return {
    runbook,
    clusters,
    inputs,
    atOnce,
    ...defined({ canary, soak }),
    ...(flags.on('keep-going') && { keepGoing: true }),
  }
}
