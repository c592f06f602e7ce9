import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import type { ActionContext } from '../../engine/action/action.ts'
import { ActionError } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { putFile } from '../../host/files/put-file.ts'
import { forgetJob } from '../../host/ssh/forget-job.ts'
import type { RemoteCommand, RemoteHost } from '../../host/ssh/remote-host.ts'

/** A configuration file of another program on a host. */
export interface FilePlace {
  readonly host: string
  readonly path: string
  /**
   * Gives copies of the file names with a leading dot. That is for programs that read every file in a directory: a kubelet
   * would start a second API server from the copy of a manifest.
   */
  readonly hidden?: boolean
}

export interface HostFile {
  /** Missing if the file does not exist. */
  readonly text?: string
  /** True if a run has written the file but not finished the reload. */
  readonly unloaded: boolean
}

/** Reads a file. Throws `ActionError` if it cannot be read, or is not UTF-8 and could not be written back unchanged. */
export async function readHostFile(host: RemoteHost, place: Omit<FilePlace, 'host'>): Promise<HostFile> {
  const { path } = place
  const { code, stdout, stderr } = await host.exec({
    reads: true,
    argv: ['sh', '-c', readScript, 'sh', path, stemOf(place)],
    privileged: true,
  })
  const [head = '', exists, owed] = /^([-+])([-+])\n/.exec(stdout) ?? []
  if (code !== 0 || head === '')
    throw new ActionError(`${path} on ${host.name} could not be read: ${stderr.trim() || 'it is too long'}.`)
  const text = stdout.slice(head.length)
  if (text.includes('\uFFFD')) throw new ActionError(`${path} on ${host.name} is not text in UTF-8.`)
  return { unloaded: owed === '+', ...(exists === '+' && { text }) }
}

export interface Replacement extends FilePlace {
  readonly text: string
  /** The present text; "" for a missing file. */
  readonly former: string
  /** The command that checks the new file. It gets the path of that file as its last argument. */
  readonly check?: readonly string[]
  /** The command that makes the program load the file. If it fails, the former file is restored. */
  readonly reload?: readonly string[]
  /** For programs that load the file by themselves: it counts as not loaded until `markLoaded` is called. */
  readonly loadsLater?: boolean
}

/**
 * Replaces a file and has it loaded, as one remote job. Checks the new file first, and gives it the owner and mode of the
 * former one. Keeps the former file as `PATH.quorate-RUN`, and restores it if the reload fails. Throws `ActionError` with
 * the output of the failed command.
 */
export async function replaceHostFile(context: ActionContext, replacement: Replacement): Promise<void> {
  const { host: name, path, text, former, check = [], reload = [], loadsLater = false } = replacement
  const host = context.host(name)
  const kept = [path, stemOf(replacement), context.run.key, loadsLater ? 'later' : 'now']
  const words = [...kept, String(check.length), ...check, ...reload]
  const argv = ['sh', '-c', replaceScript, 'replace', ...words]
  await change(context, host, [path, former, text], { argv, stdin: text })
  const now = await readHostFile(host, replacement)
  if (now.text === text) return
  throw new ActionError(
    `${path} on ${name} was changed by another program right after Quorate wrote it. Stop that program, then retry.`,
  )
}

/** Notes that the program has loaded the file. */
export async function markLoaded(context: ActionContext, place: FilePlace): Promise<void> {
  const argv = ['rm', '-f', `${stemOf(place)}.quorate-unloaded`]
  await change(context, context.host(place.host), [place.path, 'loaded'], { argv })
}

/** Runs a job and forgets its success, because the file may change again before a retry, which then has to repeat the job. */
async function change(
  context: ActionContext,
  host: RemoteHost,
  parts: readonly string[],
  command: RemoteCommand,
): Promise<void> {
  const digest = createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 12)
  const key = jobKey(context, digest)
  await host.job(key, command, { signal: context.signal })
  await forgetJob(host, key)
}

/** Returns the start of the names of all files that are kept beside a file. */
function stemOf({ path, hidden = false }: Omit<FilePlace, 'host'>): string {
  return hidden ? posix.join(posix.dirname(path), `.${posix.basename(path)}`) : path
}

/** Arguments: path, stem. The first line has two signs: `+` if the file exists, and `+` if it is not loaded yet. */
const readScript = String.raw`
there=-; [ ! -e "$1" ] || there=+
owed=-; [ ! -e "$2.quorate-unloaded" ] || owed=+
echo "$there$owed"
[ "$there" = - ] || cat -- "$1"
`

/**
 * Arguments: path, stem, run, `now` or `later`, number of words in the check, the check, the reload. The file
 * `STEM.quorate-unloaded` exists from the replacement to the reload, so a retry after an interruption reloads as well.
 */
const replaceScript = `${putFile}${String.raw`
path=$1; stem=$2; kept=$2.quorate-$3; loaded=$4; words=$5; shift 5
new=$stem.quorate-new; mark=$stem.quorate-unloaded; before=$stem.quorate-before
mkdir -p "$(dirname "$path")" || exit 1
rm -f "$new"
if [ -e "$path" ]; then cp -p "$path" "$new" || exit 1; fi
cat >"$new" || exit 1
checked() (
  count=$1; shift
  [ "$count" -gt 0 ] || exit 0
  left=$(($# - count)); i=0
  while [ "$i" -lt "$count" ]; do word=$1; shift; set -- "$@" "$word"; i=$((i + 1)); done
  shift "$left"
  command -v "$1" >/dev/null 2>&1 || { echo "not checked: there is no $1"; exit 0; }
  "$@" "$new"
)
if ! checked "$words" "$@" >&2; then
  rm -f "$new"
  echo "the new $path is invalid, and nothing was changed" >&2
  exit 80
fi
shift "$words"
if [ ! -e "$kept" ] && [ ! -e "$kept.none" ]; then
  if [ -e "$path" ]; then cp -p "$path" "$kept.half" && mv "$kept.half" "$kept" || exit 1
  else : >"$kept.none" || exit 1; fi
fi
rm -f "$before"
if [ -e "$path" ]; then cp -p "$path" "$before" || exit 1; fi
: >"$mark" && put "$new" "$path" || exit 1
if [ "$#" -gt 0 ] && ! "$@" >&2; then
  if [ -e "$before" ]; then put "$before" "$path"; else rm -f "$path"; fi
  [ ! -e "$path" ] || "$@" >/dev/null 2>&1
  rm -f "$mark"
  echo "$1 failed with the new $path: the former one was put back" >&2
  exit 81
fi
rm -f "$before"
[ "$loaded" = later ] || rm -f "$mark"
`}`
