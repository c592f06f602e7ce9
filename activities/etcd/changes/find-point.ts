import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { parseDuration } from '../../../dsl/util/duration.ts'
import { parseMoment } from '../../../dsl/util/moment.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { attempt, InputError, RefusedError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { defineAction } from '../../engine/action/action.ts'
import type { PlaceContext } from '../backup/files.ts'
import { backupPlaces, findBackups, whyNotSound } from '../backup/store.ts'
import {
  findPoint,
  type FoundPoint,
  latest,
  noPoint,
  type PointTarget,
  restorePoint,
  snapshotsBefore,
} from './point.ts'

export const targetInputs = {
  time: z
    .string()
    .default('')
    .describe('A time with its zone, such as 2027-03-01T02:00:30Z, or a duration before now, such as 10m'),
  revision: z.int().min(0).default(0).describe('A revision; 0 for none'),
}

export const backupPoint = defineAction({
  name: 'backup.point',
  title: 'find the state in the backups',
  doc: 'Finds the latest state that the backups have at a time or a revision, or the latest of all. Reads the snapshot before it, and every piece of the continuous backup up to it. Refuses if a piece on the way to a time or a revision is missing, damaged or in conflict with another in all places. The latest state ends before such a piece.',
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    ...targetInputs,
    clusterId: z.string().default('').describe('Use only backups of this cluster ID'),
  }),
  output: restorePoint,
  example: { cluster: 'demo', time: '2027-03-01T02:00:30Z' },
  complete: (given) => ({ ...noPoint, ...given }),
  timeoutMs: 2 * 60 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async ({ cluster, clusterId, ...asked }, context) =>
    (await requirePoint(context, clusterNamed(context.inventory, cluster), targetOf(asked), clusterId)).point,
})

/** Throws `InputError`. */
export function targetOf({
  time,
  revision,
}: {
  readonly time: string
  readonly revision: number
}): PointTarget {
  if (time !== '' && revision > 0) throw new InputError('Name a time or a revision, not both.')
  if (time === '') return revision > 0 ? { ...latest, revision } : latest
  const agoMs = parseDuration(time)
  let timeMs: number
  try {
    timeMs = agoMs === undefined ? parseMoment(time) : Date.now() - agoMs
  } catch (error) {
    throw new InputError(messageOf(error))
  }
  if (timeMs > Date.now())
    throw new InputError(`${time} lies in the future. It is ${new Date().toISOString()} now: check the zone.`)
  return { ...latest, timeMs }
}

/** Returns the state for a target, with everything read. Throws `RefusedError` if the backups do not have it. */
export async function requirePoint(
  context: PlaceContext,
  cluster: Cluster,
  target: PointTarget,
  clusterId = '',
): Promise<FoundPoint> {
  const all = await findBackups(context, cluster.name, backupPlaces(cluster, context))
  const backups = all.backups.filter(({ manifest }) => ['', manifest.clusterId].includes(clusterId))
  const [silent, passed] = [[...all.silent], [...all.unknown]]
  for (const snapshot of snapshotsBefore(backups, target)) {
    if (silent.includes(snapshot.host)) continue
    const read = await attempt(() => whyNotSound(context, snapshot))
    if ('why' in read) silent.push(snapshot.host)
    const why = 'why' in read ? read.why : read.value && `A backup cannot be used: ${read.value}.`
    if (why === '')
      return judged(await findPoint(context, cluster, snapshot, { target, read: true, silent }), target)
    passed.push(why)
  }
  const oldest = snapshotsBefore(backups, latest).at(-1)?.manifest
  const what = oldest
    ? ` from before that. The oldest was taken at ${oldest.takenAt}, with revision ${oldest.revision}`
    : ''
  throw new RefusedError(
    [`${cluster.name} has no sound backup${target === latest ? '' : what}.`, ...passed].join(' '),
    { code: 'no-backup' },
  )
}

function judged(found: FoundPoint, target: PointTarget): FoundPoint {
  const { point, isShort } = found
  if (target === latest || (!isShort && [Infinity, point.revision].includes(target.revision))) return found
  throw new RefusedError(
    `The backups do not have that state. The nearest before it: ${point.text} For that one, name the revision ${point.revision}.`,
    { code: 'state-unavailable' },
  )
}
