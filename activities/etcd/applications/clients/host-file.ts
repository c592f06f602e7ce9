import { posix } from 'node:path'
import type { ActionContext } from '../../../engine/action/action.ts'
import { ActionError } from '../../../common/failure.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { forgetJob } from '../../../host/ssh/forget-job.ts'
import type { RemoteCommand, RemoteHost } from '../../../host/ssh/remote-host.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { askScript } from '../../access/host/ask.ts'
import type { ChangeOnHost } from './outcome.ts'
import type { Edited } from '../../../../dsl/inventory/inventory-edit.ts'
import { removeArgv } from '../../../host/files/shell-functions.ts'
import { sha256Of } from '../../../common/sha256.ts'

/** Another program's configuration file on a host. */
export interface FilePlace {
  readonly host: string
  readonly path: string
  /**
   * Prefixes the names of copies with a dot. Needed for programs that read every file in a directory: a kubelet would
   * start a second API server from a copy of the manifest.
   */
  readonly hidden?: boolean
  /** Keeps the content out of the audit log. */
  readonly hasSecrets?: boolean
}

/**
 * Reads a file. `text` is undefined if there is none. `unloaded` is true if a run has written the file but not finished
 * the reload. Throws `ActionError` if it is unreadable or not UTF-8, since it could not be written back intact.
 */
export async function readHostFile(host: RemoteHost, place: Omit<FilePlace, 'host'>) {
  const { path } = place
  const { code, stdout, stderr } = await askScript(
    host,
    readScript,
    [path, stemOf(place)],
    place.hasSecrets ? { prints: 'data' } : {},
  )
  const [head = '', exists, owed] = /^([-+])([-+])\n/.exec(stdout) ?? []
  if (code !== 0 || head === '')
    throw new ActionError(
      `${path} on ${host.name} could not be read: ${stderr.trim() || 'the file is too large'}.`,
    )
  const text = stdout.slice(head.length)
  if (text.includes('\uFFFD')) throw new ActionError(`${path} on ${host.name} is not valid UTF-8.`)
  return { unloaded: owed === '+', text: exists === '+' ? text : undefined }
}

export interface FileEdit extends FilePlace {
  /** Returns the new content. Receives "" for a missing file. `note` is a sentence for the output. */
  readonly edit: (text: string) => Edited & { readonly note?: string | false }
  /** Creates the file if it is missing. Otherwise, a missing file is an error. */
  readonly create?: boolean
  /** The command that validates the new file, whose path is passed as the last argument. */
  readonly check?: readonly string[]
  /** The command that makes the program load the file. If it fails, the previous file is restored. */
  readonly reload?: readonly string[]
  /** For programs that reload the file automatically. The file counts as not loaded until `markLoaded` is called. */
  readonly loadsLater?: boolean
}

/**
 * Edits a file on a host and reloads the program that reads it. Does nothing if the file is already up to date and
 * loaded. Throws `ActionError` if the file cannot be edited, and propagates errors from `replaceHostFile`.
 */
export async function editHostFile(context: ActionContext, asked: FileEdit): Promise<ChangeOnHost> {
  const { host, path, create = false } = asked
  const { text, unloaded } = await readHostFile(context.host(host), asked)
  if (text === undefined && !create) throw new ActionError(missingFile(host, path))
  const edited = asked.edit(text ?? '')
  if (!edited.ok)
    throw new ActionError(
      `${path} on ${host} was not changed: ${edited.message}. Correct the file or the inventory, then retry.`,
    )
  const changed = edited.text !== (text ?? '')
  if (changed || unloaded) await replaceHostFile(context, asked, text ?? '', edited.text)
  const loaded =
    !changed && unloaded && 'The file was reloaded because an earlier attempt did not complete the reload.'
  return { host, path, changed, note: [loaded, edited.note].filter(Boolean).join(' ') }
}

export const missingFile = (host: string, path: string): string =>
  `${path} does not exist on ${host}. Correct or remove the entry under \`after\` in the inventory.`

/**
 * Replaces and reloads a file in one remote job. Validates the new file first and gives it the previous file's owner
 * and mode. Saves the previous file as `PATH.quorate-RUN` and restores it if the reload fails. Throws `ActionError`
 * with the output of the failed command.
 */
async function replaceHostFile(context: ActionContext, edit: FileEdit, former: string, text: string) {
  const { host: name, path, check = [], reload = [], loadsLater = false } = edit
  const kept = [path, stemOf(edit), context.run.key, loadsLater ? 'later' : 'now']
  const words = [...kept, String(check.length), ...check, ...reload]
  const argv = ['sh', '-c', replaceScript, 'replace', ...words]
  await change(context, name, [path, former, text], { argv, stdin: text })
  const now = await readHostFile(context.host(name), edit)
  if (now.text === text) return
  throw new ActionError(
    `${path} on ${name} was changed by another program right after Quorate wrote it. Stop that program, then retry.`,
  )
}

/** Records that the program has loaded the file. */
export async function markLoaded(context: ActionContext, place: FilePlace): Promise<void> {
  const argv = removeArgv(`${stemOf(place)}.quorate-unloaded`)
  await change(context, place.host, [place.path, 'loaded'], { argv })
}

/** Runs a job and discards its result. The file may change again before a retry, so a retry must rerun the job. */
async function change(context: ActionContext, name: string, parts: string[], command: RemoteCommand) {
  const host = context.host(name)
  const key = jobKey(context, sha256Of(JSON.stringify(parts)).slice(0, 12))
  await host.job(key, command, { signal: context.signal })
  await forgetJob(host, key)
}

/** Returns the common path prefix of the auxiliary files stored next to a file. */
function stemOf({ path, hidden = false }: Omit<FilePlace, 'host'>): string {
  return hidden ? posix.join(posix.dirname(path), `.${posix.basename(path)}`) : path
}

/**
 * Arguments: path, stem. The first output line is two flags: `+` if the file exists, and `+` if a reload is pending.
 */
const readScript = String.raw`
there=-; [ ! -e "$1" ] || there=+
owed=-; [ ! -e "$2.quorate-unloaded" ] || owed=+
echo "$there$owed"
[ "$there" = - ] || cat -- "$1"
`

const replaceScript = shellScript('etcd/applications/clients/replace-file.sh')
