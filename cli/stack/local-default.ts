import { existsSync } from 'node:fs'
import { Unreachable } from '../../client/errors.ts'
import type { Invocation, LocalWorkspace } from '../command.ts'
import { ownInventory } from '../files/inventory-file.ts'
import { findSignOnMachine } from './installation-signs.ts'
import { resolveLocalWorkspace } from './local-place.ts'

/**
 * How a command without `--local` uses the local servers and audit log: it `starts` something on the hosts, `follows`
 * runs, or `reads` the audit log.
 */
export type LocalUse = 'starts' | 'follows' | 'reads'

/** `advice` is for a command that then finds no server. */
export type LocalDefault = { readonly place: LocalWorkspace } | { readonly advice?: string }

const bypass = "To run without that installation's policy and audit log, add --local."

/**
 * Decides whether a command without `--local` runs locally. A forgotten setting must never bypass a team's policy and
 * audit log, so any sign of an installation rules it out. Throws `Unreachable` if only the hosts do. See "Where a run
 * executes" in docs/how-to/run.md.
 */
export async function chooseLocalDefault(
  invocation: Invocation,
  use: LocalUse,
  isPlan: boolean,
): Promise<LocalDefault> {
  const { environment, flags } = invocation
  const sign = await findSignOnMachine(environment)
  if (sign !== undefined)
    return use === 'starts' ? { advice: `The command did not run locally, because ${sign}. ${bypass}` } : {}
  const given = flags.text('inventory')
  const inventory = ownInventory(given, environment)
  if (given === undefined && !existsSync(inventory))
    return {
      advice: `To run without a server, you need an inventory, and ${inventory} does not exist. Write one with \`quorate inventory discover HOST\`, or name yours with --inventory FILE.`,
    }
  const place = resolveLocalWorkspace(inventory, environment)
  const isUsed = existsSync(place.directory)
  if (use === 'reads') return isUsed ? { place } : {}
  // Following local runs bypasses nothing. Without any, an empty list could pass for the team's.
  if (use === 'follows' && isUsed) return { place }
  const { findSignsOnHosts } = await import('./host-signs.ts')
  const signs = await findSignsOnHosts(place, clusterOf(invocation), environment)
  if (signs.kind === 'none') return { place }
  if (signs.kind === 'found')
    throw new Unreachable(
      `No Temporal server is configured, but ${signs.why}. Nothing was started.\nTo use that installation, set QUORATE_SETTINGS or TEMPORAL_ADDRESS. ${bypass}`,
    )
  if (use === 'follows' || isPlan || (await isReadOnly(invocation))) return { place }
  throw new Unreachable(
    `No Temporal server is configured, and ${signs.why}. Nothing was started. To run locally anyway, add --local.`,
  )
}

const clusterOf = ({ flags }: Invocation): string | undefined =>
  flags.text('cluster') ??
  flags
    .texts('input')
    .findLast((input) => input.startsWith('cluster='))
    ?.slice('cluster='.length)

async function isReadOnly({ positionals: [runbook], environment }: Invocation): Promise<boolean> {
  const { loadValidRunbook } = await import('../files/check-inputs.ts')
  return runbook !== undefined && (await loadValidRunbook(runbook, environment))?.program.effect === 'read'
}
