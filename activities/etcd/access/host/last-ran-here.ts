import { z } from 'zod'
import type { RunIdentity } from '../../../../workflows/contract/ports.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { compareLogEnds, readDataDirectories, logEnd } from './data-directories.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { readTextOnHost } from '../../../host/inspect/text-on-host.ts'
import { type DataLayout, logOf } from './names.ts'
import type { Identity } from './wal-head.ts'
import { askScript } from './ask.ts'

/**
 * A file on a host that records that a run stopped the member there. It also records the state of the member's WAL.
 * This note lets the run restart the member with the same data, even if an unreachable host might have a copy. Without
 * the note, a failure of another host between the stop and the start would keep the member down and could cost quorum.
 */
interface Note extends Identity {
  readonly run: string
}

/** Returns the arguments of `note_stop` for the member whose data is in a directory. */
export function noteStopWords(host: RemoteHost, place: DataLayout, note: Note): readonly string[] {
  return [lastRanNote(host, place.dataDir), JSON.stringify(note).slice(0, -1), logOf(place)]
}

/** The shell functions `note_stop` and `log_state`. */
const noteStop = shellScript('etcd/access/host/stop-note-functions.sh')

/** Returns true if the run stopped the member on this host and its data has not changed since. */
export async function checkLastRanHere(
  host: RemoteHost,
  place: DataLayout,
  run: Pick<RunIdentity, 'key'>,
): Promise<boolean> {
  const text = await readTextOnHost(host, lastRanNote(host, place.dataDir))
  const noted = noteFormat.safeParse(tryParseJson(text ?? '')).data
  if (noted?.run !== run.key) return false
  const { inPlace } = await readDataDirectories(host, place)
  if (!inPlace?.identity || inPlace.open !== 'no') return false
  const { memberId, clusterId } = inPlace.identity
  if (memberId !== noted.memberId || clusterId !== noted.clusterId) return false
  if ('end' in noted) return compareLogEnds(await logEnd(host, inPlace.log), noted.end) === 0
  return (await askScript(host, `${noteStop}log_state "$1"`, [inPlace.log])).stdout.trim() === noted.log
}

/** Returns the path of the note. `dir.setAside` deletes the note when it renames the data that the note describes. */
export function lastRanNote({ workDir }: Pick<RemoteHost, 'workDir'>, dataDir: string): string {
  return `${workDir}/stopped${dataDir.replaceAll('/', '_')}`
}

const whose = { run: z.string(), memberId: z.string(), clusterId: z.string() }
const noteFormat = z.union([
  z.strictObject({ ...whose, log: z.string() }),
  // Earlier releases counted the bytes of the newest segment.
  z.strictObject({ ...whose, end: z.strictObject({ segment: z.string(), written: z.number() }) }),
])
