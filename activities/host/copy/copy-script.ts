import { incomingMark } from './copy-manifest.ts'
import type { Operation, BlockRange } from './copy-plan.ts'
import { shellScript, inShell } from '../../common/shell-script.ts'
import { durableFunctions } from '../files/shell-functions.ts'

/**
 * Builds the commands used by a copy. The scripts use only tools common to Linux, busybox and macOS.
 *
 * Files on the destination in WORKDIR/transfers/ID/ (mode 0700), with one ID per target directory:
 *   token       `TOKEN KEY` of the current pass; a receiver with a different token must not write
 *   receive     the receiver, the only program that the transfer's key may run
 *   root        the path of the target directory
 *   files       file names, one per line; senders refer to a file by its line number and cannot choose a path
 *   receiver.*  `PID STAMP` of each receiver that may still write
 * On the source, WORKDIR/transfers/sID/ exists only while sending. It contains the key, the destination's host key and
 * the ranges. Next to that directory is either sID.link, the SSH control socket that later passes reuse, or
 * sID.unreached, which records why the connection failed.
 */

const receiver = shellScript('host/copy/receive.sh')

const open = shellScript('host/copy/open-pass.sh')

/** Flushes a directory to disk. Argument: ROOT. */
const flush = `${durableFunctions}flush_tree "$1"`

/** Flushes a verified copy, then removes its incomplete marker and the working directories. Arguments: ROOT DIR… */
const finish = `${flush} || exit 1
remove_entry "$1/${incomingMark}" || exit 1
shift
remove_entry "$@"`

const hangUpFunction = shellScript('host/copy/hang-up-function.sh')

/** Closes the source's connection and removes its working directories. Arguments: DIR NEEDED… */
const leave = `${hangUpFunction}
id=\${1##*/}
! cd "\${1%/*}" 2>/dev/null || hang_up "$id"
shift
rm -rf "$@"`

export const openArgv = (dir: string, root: string, token: string, key: string): readonly string[] =>
  inShell('open', open, dir, root, token, key, receiver, incomingMark)

/** Builds the stdin for `open`. */
export function openInput(files: readonly string[], operations: readonly Operation[]): string {
  return [
    ...files,
    '',
    ...operations.flatMap((operation) => [operationLine(operation), operation.path]),
    '',
  ].join('\n')
}

export const flushArgv = (root: string): readonly string[] => inShell('flush', flush, root)

export const finishArgv = (root: string, needed: readonly string[]): readonly string[] =>
  inShell('finish', finish, root, ...needed)

export const leaveArgv = (dir: string, needed: readonly string[]): readonly string[] =>
  inShell('leave', leave, dir, ...needed)

/** Returns the receiver's argv without its last argument, the request. */
export const receiveArgv = (dir: string, token: string): readonly string[] => [
  'sh',
  `${dir}/receive`,
  dir,
  token,
]

const read = `${shellScript('host/copy/read-range-function.sh')}read_range "$@"`

export const readArgv = (
  root: string,
  { path, block, count }: BlockRange,
  bytesPerSecond: number,
): readonly string[] => inShell('read', read, `${root}/${path}`, block, count, bytesPerSecond)

/** Builds the stdin for `send`. File numbers are line numbers in the destination's `files`. */
export function sendInput(
  privateKey: string,
  knownHosts: readonly string[],
  files: readonly string[],
  ranges: readonly BlockRange[],
): string {
  const numbers = new Map(files.map((path, index) => [path, index + 1]))
  const rangeLines = ranges.flatMap(({ path, block, count, bytes }) => [
    `${numbers.get(path)} ${block} ${count} ${bytes}`,
    path,
  ])
  return ['= key', privateKey.trim(), '= known_hosts', ...knownHosts, '= ranges', ...rangeLines, ''].join(
    '\n',
  )
}

function operationLine(operation: Operation): string {
  switch (operation.kind) {
    case 'remove':
    case 'directory':
      return operation.kind
    case 'zeros':
      return `zeros ${operation.block} ${operation.count}`
    case 'size':
      return `size ${operation.sizeBytes}`
    case 'mode':
      return `mode ${operation.mode.toString(8).padStart(4, '0')}`
    case 'owner':
      return `owner ${operation.owner}`
  }
}
