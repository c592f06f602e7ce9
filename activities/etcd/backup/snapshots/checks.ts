import { z } from 'zod'
import { own } from '../../../../dsl/util/json.ts'
import { attempt } from '../../../common/failure.ts'
import { sha256Of } from '../../../common/sha256.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import { type BackupLocation, backupLocations } from './destinations.ts'
import { type DestinationContext, filesAt, pathIn } from './files.ts'

/** The result of checking one file. It is stored with the backups, so that every reader knows it. */
export const checkRecord = z.object({
  quorate: z.literal('check/1'),
  cluster: z.string(),
  /** The snapshot or segment, relative to the destination's directory. */
  file: z.string(),
  /** The destination of that file, if the record could not be stored there. */
  elsewhere: z.object({ host: z.string(), directory: z.string() }).optional(),
  /** `damaged`: this copy differs from what was written. `failed`: a drill rejected the data of all copies. */
  result: z.enum(['sound', 'damaged', 'failed', 'missing']),
  why: z.string(),
  at: z.string(),
  /** For a missing snapshot: what it contained. */
  held: z.object({ clusterId: z.string(), revision: z.int(), takenAt: z.string() }).optional(),
})

export type CheckRecord = z.output<typeof checkRecord>

export interface StoredCheck extends BackupLocation {
  readonly name: string
  readonly record: CheckRecord
}

/** Without an inventory, or in a plan, nothing is recorded. */
export type CheckingContext = DestinationContext & Partial<Pick<ActionContext, 'inventory' | 'isReadOnly'>>

/** Identifies the copy that a record is about, as HOST:PATH. */
export function checkedCopy({ record: { file, elsewhere }, ...place }: StoredCheck): string {
  const { host, directory } = elsewhere ?? place
  return `${host}:${pathIn(directory, file)}`
}

/** Returns the records of damage, by HOST:PATH. */
export function damagedCopies(
  checks: readonly StoredCheck[] = [],
): ReadonlyMap<string, readonly StoredCheck[]> {
  const damaged = new Map<string, StoredCheck[]>()
  for (const check of checks.filter(({ record }) => record.result === 'damaged'))
    damaged.set(checkedCopy(check), [...(damaged.get(checkedCopy(check)) ?? []), check])
  return damaged
}

/**
 * Records a defect in the file's destination, or else in the first other one that can be written.
 * Never throws on host errors.
 */
export async function recordDefect(
  context: CheckingContext,
  place: BackupLocation,
  found: Pick<CheckRecord, 'cluster' | 'file' | 'result' | 'why' | 'held'>,
): Promise<'recorded' | 'skipped' | 'unwritable'> {
  const cluster = own(context.inventory?.clusters ?? {}, found.cluster)
  if (!cluster || context.isReadOnly) return 'skipped'
  const isHere = ({ host, directory }: BackupLocation) => host === place.host && directory === place.directory
  const all = backupLocations(cluster, context)
  // A file that an operator has named is not one of the cluster's backups.
  if (!all.some(isHere)) return 'skipped'
  const isReadOnly = ({ host, directory }: BackupLocation) =>
    cluster.backup?.places.some((one) => one.readOnly && one.host === host && one.directory === directory)
  const { host, directory } = place
  const name = `${plainName(found.cluster)}-${sha256Of([host, found.file, found.result].join()).slice(0, 10)}.check`
  for (const to of [place, ...all.filter((one) => !isHere(one))].filter((one) => !isReadOnly(one))) {
    const record = {
      ...found,
      why: found.why.slice(0, 1000),
      ...(to !== place && { elsewhere: { host, directory } }),
    }
    if (await storeCheck(context, { ...to, name }, record)) return 'recorded'
  }
  return 'unwritable'
}

/** Withdraws defects after a later check has passed. They are overwritten, because object lock forbids a deletion. */
export async function withdrawDefects(
  context: CheckingContext,
  checks: readonly StoredCheck[],
): Promise<void> {
  for (const { record, ...where } of context.isReadOnly ? [] : checks)
    await storeCheck(context, where, { ...record, result: 'sound', why: '' })
}

async function storeCheck(
  context: CheckingContext,
  { host, directory, name }: Omit<StoredCheck, 'record'>,
  found: Omit<CheckRecord, 'quorate' | 'at'>,
): Promise<boolean> {
  const text = JSON.stringify({ quorate: 'check/1', ...found, at: new Date().toISOString() })
  const put = () =>
    filesAt(context, found.cluster, host).put(pathIn(directory, name), Buffer.from(`${text}\n`))
  return 'value' in (await attempt(put))
}
