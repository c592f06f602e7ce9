// Quorate stores copies of a data directory on the same file system so that a rename can move them into place. They are
// stored next to the directory (`DIR.quorate-…`), or inside it (`DIR/.quorate-…`) if the directory itself cannot be
// renamed. A write-ahead log outside the data directory is handled the same way.
import type { RunIdentity } from '../../../../workflows/contract/ports.ts'
import { type Answer, no, yes } from '../../../common/answer.ts'
import { ActionError } from '../../../common/failure.ts'
import { placeFunctions } from '../../../host/inspect/place-functions.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { type DataLayout, externalWalDir, stagingSuffix } from './names.ts'
import { plainName } from '../../../host/files/shell-functions.ts'

type Run = Pick<RunIdentity, 'key'>

/** A prefix for a `find .` expression that skips the same entries as `is_data`. */
export const skipNonData = String.raw`\( -path ./lost+found -o -path './.quorate*' \) -prune -o`

/** A data directory and its WAL directory. `log` is "" if the WAL is inside the data directory. */
export interface DataPaths {
  readonly data: string
  readonly log: string
}

/** Returns where a run builds a new data directory on a host. */
export async function findStaging(host: RemoteHost, place: DataLayout, run: Run): Promise<DataPaths> {
  const [data = '', log = ''] = await pathsOn(
    host,
    'printf "%s\\n" "$(stem_of "$2")$1"',
    stagingSuffix(run),
    [place.dataDir, externalWalDir(place) ?? ''],
  )
  return { data, log }
}

/** Returns the name for `scratch_of`. */
export const scratchName = (purpose: string, run: Run): string => plainName(`${purpose}-${run.key}`)

/** Returns the path of a run's temporary directory on the same file system as the data. */
export async function findScratch(
  host: RemoteHost,
  { dataDir }: DataLayout,
  purpose: string,
  run: Run,
): Promise<string> {
  const [path = ''] = await pathsOn(host, 'scratch_of "$2" "$1"', scratchName(purpose, run), [dataDir])
  return path
}

/**
 * Checks whether etcd can create a new WAL, as a member does on first start. etcd deletes the WAL directory and its
 * contents, then renames `DIR.tmp` into its place. Source: etcd 3.6, `Create` and `renameWAL` in
 * server/storage/wal/wal.go.
 */
export async function canCreateLog(host: RemoteHost, place: DataLayout): Promise<Answer> {
  if (place.walDir === undefined) return yes
  const script = '[ -L "$2" ] || { [ -d "$2" ] && is_mount "$2"; } && echo fixed || echo free'
  const [state] = await pathsOn(host, script, '', [place.walDir])
  if (state === 'free') return yes
  return no(
    `${place.walDir} on ${host.name} is a mount point or a symbolic link, but a new member must replace that directory to create its write-ahead log. Use a subdirectory, such as ${place.walDir}/wal, as walDir in the inventory and as etcd's wal-dir.`,
  )
}

/** Runs a command for each non-empty path, with `word` as `$1` and the path as `$2`. Returns the output lines. */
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
  throw new ActionError(`Could not read ${asked.join(' and ')} on ${host.name}: ${whyFailed(exited)}.`)
}

/**
 * Returns this run's subdirectory of a host's work directory. `snapshot.discard` removes it with all its files. The
 * path includes the host name because several inventory hosts can be the same machine.
 */
export function receivedDirectory(host: RemoteHost, { run }: { readonly run: RunIdentity }): string {
  return `${host.workDir}/restore/${plainName(`${run.key}.${host.name}`)}`
}
