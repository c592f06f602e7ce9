// Quorate keeps its copies of a data directory on the same file system, so that a rename puts them in place. They lie
// beside the directory (`DIR.quorate-…`), or inside it (`DIR/.quorate-…`) if the directory itself cannot be renamed.
// The same holds for a write-ahead log outside of the data directory.
import type { RunIdentity } from '../../../workflows/contract/ports.ts'
import { type Answer, no, yes } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import { placeFunctions } from '../inspect/place-functions.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { type DataPlace, logApart, stagingSuffix } from './names.ts'
import { plainName } from './shell-functions.ts'

type Run = Pick<RunIdentity, 'key'>

/** The start of an expression for `find .` that leaves out what `is_data` leaves out. */
export const skipNonData = String.raw`\( -path ./lost+found -o -path './.quorate*' \) -prune -o`

/** A directory for data, and the one for its log if that is outside of the data, else "". */
export interface DataPlaces {
  readonly data: string
  readonly log: string
}

/** Returns where a run builds a new data directory on a host. */
export async function findStaging(host: RemoteHost, place: DataPlace, run: Run): Promise<DataPlaces> {
  const [data = '', log = ''] = await pathsOn(
    host,
    'printf "%s\\n" "$(stem_of "$2")$1"',
    stagingSuffix(run),
    [place.dataDir, logApart(place) ?? ''],
  )
  return { data, log }
}

/** Returns the name for `scratch_of`. */
export const scratchName = (purpose: string, run: Run): string => plainName(`${purpose}-${run.key}`)

/** Returns the path of a run's temporary directory on the file system of the data. */
export async function findScratch(
  host: RemoteHost,
  { dataDir }: DataPlace,
  purpose: string,
  run: Run,
): Promise<string> {
  const [path = ''] = await pathsOn(host, 'scratch_of "$2" "$1"', scratchName(purpose, run), [dataDir])
  return path
}

/**
 * Tells whether etcd can create a new log, as a member does at its first start. It deletes the log's directory with all
 * that is in it, and renames `DIR.tmp` to it. Source: etcd 3.6, `Create` and `renameWAL` in server/storage/wal/wal.go.
 */
export async function canCreateLog(host: RemoteHost, place: DataPlace): Promise<Answer> {
  if (place.walDir === undefined) return yes
  const script = '[ -L "$2" ] || { [ -d "$2" ] && is_mount "$2"; } && echo fixed || echo free'
  const [state] = await pathsOn(host, script, '', [place.walDir])
  if (state === 'free') return yes
  return no(
    `${place.walDir} on ${host.name} is a mount point or a symbolic link, and a new member must replace that directory to create its log. Use a directory below it, such as ${place.walDir}/wal, as walDir in the inventory and as etcd's wal-dir.`,
  )
}

/** Runs a command for each directory that is not "", with `word` as `$1` and the directory as `$2`. Returns the lines. */
async function pathsOn(
  host: RemoteHost,
  command: string,
  word: string,
  directories: readonly string[],
): Promise<readonly string[]> {
  const script = `${placeFunctions}tell() { ${command}; }
word=$1; shift
for directory; do tell "$word" "$directory" || exit 1; done`
  const asked = directories.filter((directory) => directory !== '')
  const argv = ['sh', '-c', script, 'places', word, ...asked]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  const lines = exited.stdout.split('\n').filter(Boolean)
  if (exited.code === 0 && lines.length === asked.length) return lines
  throw new ActionError(`${asked.join(' and ')} on ${host.name} could not be read: ${whyFailed(exited)}.`)
}
