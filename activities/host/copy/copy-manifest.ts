import { createHash } from 'node:crypto'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { shellScript, inShell } from '../../common/shell-script.ts'

/** Thrown if a directory is unsuitable as the source or destination of a copy. Nothing was changed. */
export class UnfitDirectory extends ActionError {}

/** The size of the blocks that are compared and copied. */
export const blockBytes = 4 * 1024 * 1024

/** A marker file that flags a destination as incomplete, from the first pass until the copy is verified. */
export const incomingMark = '.quorate-incoming'

export interface ManifestEntry {
  readonly kind: 'file' | 'directory'
  /** Relative to the root. The root itself is `.`. */
  readonly path: string
  /** Permission bits. */
  readonly mode: number
  /** `USER:GROUP`, as names if the host can resolve them. */
  readonly owner: string
  readonly sizeBytes: number
  /** The hash of each block, in hex. Empty until `withHashes` adds them. */
  readonly hashes: readonly string[]
}

export interface CopyManifest {
  /** `incoming` means an unfinished copy created by Quorate. */
  readonly state: 'absent' | 'incoming' | 'plain'
  /** True if the directory was listed as root. */
  readonly asRoot: boolean
  /** The entries by path. */
  readonly entries: ReadonlyMap<string, ManifestEntry>
}

const script = shellScript('host/copy/list-directory.sh')

export const manifestArgv = (root: string): readonly string[] =>
  inShell('manifest', script, root, incomingMark)

/**
 * Parses the script's output. `where` identifies the host and directory in errors. Throws `UnfitDirectory` if the
 * directory cannot be copied (symlinks, devices, control characters in names), and `ActionError` if the listing is
 * incomplete.
 */
export function parseManifest(text: string, where: string): CopyManifest {
  const lines = text.split('\n')
  if (lines.includes('absent')) return { state: 'absent', asRoot: isRoot(lines), entries: new Map() }
  refuseOddities(lines, where)
  if (lines.at(-2) !== 'end') throw new ActionError(`The listing of ${where} is incomplete. Retry.`)
  return {
    state: lines.includes('incoming') ? 'incoming' : 'plain',
    asRoot: isRoot(lines),
    entries: new Map(lines.flatMap(parseEntry).map((entry) => [entry.path, entry])),
  }
}

/** Lists an etcd directory, which is assumed to have few files. Throws the same errors as `parseManifest`. */
export async function listForCopy(host: RemoteHost, root: string): Promise<CopyManifest> {
  const where = `${root} on ${host.name}`
  const exited = await host.exec({ argv: manifestArgv(root), reads: true, privileged: true })
  if (exited.code !== 0) throw new ActionError(`Could not list ${where}: ${whyFailed(exited)}.`)
  return parseManifest(exited.stdout, where)
}

/** Returns the manifest if it can be the source of a copy; otherwise throws `UnfitDirectory`. */
export function requireSource(manifest: CopyManifest, where: string): CopyManifest {
  if (manifest.state === 'absent') throw new UnfitDirectory(`Cannot copy ${where}: it does not exist.`)
  if (manifest.state === 'incoming') throw new UnfitDirectory(`${where} is itself an incomplete copy.`)
  return manifest
}

export const sizeOf = ({ entries }: CopyManifest): number =>
  [...entries.values()].reduce((total, { sizeBytes }) => total + sizeBytes, 0)

/** Adds block hashes to the entries, by path. */
export function withHashes(
  manifest: CopyManifest,
  hashes: ReadonlyMap<string, readonly string[]>,
): CopyManifest {
  const entries = [...manifest.entries.values()].map(
    (entry) => [entry.path, { ...entry, hashes: hashes.get(entry.path) ?? [] }] as const,
  )
  return { ...manifest, entries: new Map(entries) }
}

/** Makes a copy skip the content of the given files by listing them as empty. Omits files the destination lacks. */
export function withoutContent(
  manifest: CopyManifest,
  paths: readonly string[],
  destination: CopyManifest,
): CopyManifest {
  const entries = new Map(manifest.entries)
  for (const path of paths) {
    const entry = entries.get(path)
    if (!destination.entries.has(path)) entries.delete(path)
    else if (entry) entries.set(path, { ...entry, sizeBytes: 0 })
  }
  return { ...manifest, entries }
}

/** Returns a single digest of names, modes, sizes and hashes. Ignores owners and times. */
export function manifestDigest({ entries }: CopyManifest): string {
  const hash = createHash('sha256')
  for (const path of [...entries.keys()].toSorted()) {
    const entry = entries.get(path)
    if (entry !== undefined)
      hash.update(`${JSON.stringify([path, entry.kind, entry.mode, entry.sizeBytes, entry.hashes])}\n`)
  }
  return hash.digest('hex')
}

const isRoot = (lines: readonly string[]): boolean => lines[0] === 'user 0'

function refuseOddities(lines: readonly string[], where: string): void {
  if (lines.includes('other')) throw new UnfitDirectory(`${where} is not a directory.`)
  const unreadable = lines.find((line) => line.startsWith('unreadable '))
  if (unreadable !== undefined) {
    throw new UnfitDirectory(
      `Could not read all of ${where}: ${unreadable.slice('unreadable '.length)}. ` +
        'Log in as its owner or as root, or set ssh.sudo in the inventory.',
    )
  }
  const odd = lines.find((line) => line.startsWith('odd '))
  if (odd !== undefined) {
    throw new UnfitDirectory(
      `${where} contains ${odd.slice('odd '.length)}, which is neither a file nor a directory. If it is a symlink ` +
        "to the write-ahead log, use etcd's wal-dir setting instead.",
    )
  }
  const hostile = lines.find((line) => line.startsWith('hostile ') || line.includes('\ufffd'))
  if (hostile !== undefined) {
    throw new UnfitDirectory(
      `${where} contains a file name with control characters or invalid UTF-8 (${hostile.replace(/^hostile /, '')}). ` +
        'etcd did not create this file. Find out where it came from.',
    )
  }
}

/** Parses a line of `ls -ld`. In the C locale the date has three fields. */
function parseEntry(line: string): readonly ManifestEntry[] {
  const found = /^([d-])(\S+) +\d+ +(\S+) +(\S+) +(\d+) +\S+ +\S+ +\S+ \.(?:\/(.+))?$/.exec(line)
  if (found === null) return []
  const [, kind, mode = '', user, group, size, path = '.'] = found
  return [
    {
      kind: kind === 'd' ? 'directory' : 'file',
      path,
      mode: permissionBits(`${kind}${mode}`),
      owner: `${user}:${group}`,
      sizeBytes: kind === 'd' ? 0 : Number(size),
      hashes: [],
    },
  ]
}

/** Parses the mode that `ls -l` prints, such as `drwxr-x---`, with the setuid, setgid and sticky bits. */
export function permissionBits(text: string): number {
  const bits = Array.from(text.slice(1, 10), (letter) => (/[rwxst]/.test(letter) ? 1 : 0))
  const plain = bits.reduce<number>((sum, bit) => sum * 2 + bit, 0)
  const special =
    (/[sS]/.test(text.charAt(3)) ? 4 : 0) +
    (/[sS]/.test(text.charAt(6)) ? 2 : 0) +
    (/[tT]/.test(text.charAt(9)) ? 1 : 0)
  return special * 0o1000 + plain
}
