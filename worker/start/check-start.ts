import { digestOf } from '../../audit/record/chain.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { LoadedRun } from '../../workflows/contract/run-api.ts'
import type { Channels } from '../notifications/channels.ts'
import { checkNames } from './check-names.ts'
import { chooseLock } from './choose-lock.ts'
import { findUnavailable } from './check-available.ts'

interface StartOptions {
  readonly catalogue: Catalogue
  readonly inventory: Inventory
  readonly channels: () => Promise<Channels>
}

/** Chooses the lock for a run without a cluster, and validates the names in any run's steps. Throws `InputError`. */
export async function checkStart(
  loaded: Pick<LoadedRun, 'program' | 'inputs' | 'by' | 'inventory' | 'warnings'>,
  id: string,
  { catalogue, inventory, channels: readChannels }: StartOptions,
): Promise<Pick<LoadedRun, 'lock' | 'refusal' | 'warnings'>> {
  const { program, inputs, by, inventory: read = {} } = loaded
  // Omit `run.startedAt`, so that values that depend on it are treated as unknown.
  const run = { program, given: { inputs, inventory: read, run: { id, runbook: program.name, by } } }
  const lock = await chooseLock(run, inventory)
  const channels = await readChannels().then(Object.keys, () => [])
  const names = await checkNames(run, lock, { catalogue, inventory, channels })
  const refusal = await findUnavailable(run, catalogue, inventory)
  const checked = {
    ...names,
    ...(refusal && { refusal }),
    warnings: [...(loaded.warnings ?? []), ...(names.warnings ?? [])],
  }
  if (lock === undefined) return checked
  const entries = (lock.hosts ?? []).map((host) => inventory.hosts[host])
  return { lock: { ...lock, digest: digestOf({ lock, inputs, read, entries }) }, ...checked }
}
