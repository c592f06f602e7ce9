import { blockBytes, incomingMark } from './copy-manifest.ts'
import type { Operation, BlockRange } from './copy-plan.ts'
import { stampFunction } from '../ssh/job-script.ts'
import { shellScript } from '../../common/shell-script.ts'

/**
 * The shell part of copies, in POSIX sh with tools that Linux, busybox and macOS share.
 *
 * Files on the destination in WORKDIR/transfers/ID/ (mode 0700), with one ID per target directory:
 *   token       `TOKEN KEY` of the current pass; a receiver with another token must not write
 *   receive     the receiver, the only program that the transfer's key may run
 *   root        the path of the target directory
 *   files       file names, one per line; senders refer to a file by its line number and cannot choose a path
 *   receiver.*  `PID STAMP` of each receiver that may still write
 * The source has WORKDIR/transfers/sID/ only while it sends. It contains the key, the destination's host key and the
 * ranges. Beside it is sID.link, the socket of its connection to the destination, which later passes use again.
 */

/** The block size of `dd`: the capacity of a pipe. */
const pieceBytes = 64 * 1024
const blockPieces = blockBytes / pieceBytes

/**
 * Writes blocks to a file. Arguments: DIR TOKEN REQUEST. REQUEST is `hello`, or `put FILE BLOCK` with the data on
 * stdin. It may begin with `as TOKEN`, because a connection keeps the token of the pass that opened it.
 */
const receiver = `
umask 077
LC_ALL=C
export LC_ALL
set -f
${stampFunction}
dir=$1 token=$2
set -- $3
[ "$1" != as ] || [ $# -lt 3 ] || { token=$2; shift 2; }
mine() {
  read -r now rest <"$dir/token" && [ "$now" = "$token" ] && return
  echo "a newer pass of this copy has started" >&2
  exit 77
}
mine
case $1 in
hello) echo "ready $token"; exit ;;
put) ;;
*) echo "only put and hello are allowed" >&2; exit 78 ;;
esac
case $2:$3 in
*[!0-9:]* | :* | *:) echo "put takes two numbers" >&2; exit 78 ;;
esac
read -r root <"$dir/root"
path=$(sed -n "$2p" "$dir/files")
[ -n "$path" ] || { echo "no file $2" >&2; exit 78; }
printf '%s %s\\n' "$$" "$(stamp $$)" >"$dir/receiver.$$"
mine
exec dd of="$root/$path" bs=${pieceBytes} seek=$(($3 * ${blockPieces})) conv=notrunc`

/**
 * Prepares the destination for a pass: kills old receivers, then runs the operations.
 * Arguments: DIR ROOT TOKEN KEY RECEIVER; stdin: files, an empty line, then two lines per operation, with its path
 * last.
 */
const open = `
umask 077
set -f
${stampFunction}
dir=$1 root=$2 token=$3
[ -d "$dir" ] || mkdir -p "$dir" || exit 1
printf '%s %s\\n' "$token" "$4" >"$dir/token.new" && mv "$dir/token.new" "$dir/token" || exit 1
set +f
for file in "$dir"/receiver.*; do
  [ -f "$file" ] || continue
  read -r pid mark <"$file"
  if [ "$(stamp "$pid")" = "$mark" ]; then
    kill -9 "$pid" 2>/dev/null
    tries=0
    while [ "$(stamp "$pid")" = "$mark" ] && [ "$tries" -lt 50 ]; do
      sleep 0.1 2>/dev/null || sleep 1
      tries=$((tries + 1))
    done
    [ "$(stamp "$pid")" != "$mark" ] || { echo "process $pid still writes" >&2; exit 1; }
  fi
  rm -f "$file"
done
set -f
printf '%s\\n' "$5" >"$dir/receive" && printf '%s\\n' "$root" >"$dir/root" || exit 1
while IFS= read -r path && [ -n "$path" ]; do
  printf '%s\\n' "$path"
done >"$dir/files"
[ -d "$root" ] || { (umask 022; mkdir -p "\${root%/*}/") && mkdir "$root"; } || exit 1
: >"$root/${incomingMark}" || exit 1
while read -r kind first second && IFS= read -r path; do
  case $kind in
  remove) rm -rf "$root/$path" ;;
  directory) [ -d "$root/$path" ] || mkdir "$root/$path" ;;
  zeros) dd if=/dev/zero of="$root/$path" bs=${blockBytes} seek="$first" count="$second" conv=notrunc 2>/dev/null ;;
  size) dd if=/dev/null of="$root/$path" bs=1 seek="$first" count=0 2>/dev/null ;;
  mode) chmod "$first" "$root/$path" ;;
  owner) chown "$first" "$root/$path" ;;
  esac || { echo "$kind $first $second of $root/$path failed" >&2; exit 1; }
done`

/** Flushes a directory to disk. Argument: ROOT. */
const flush = 'find "$1" -exec sync {} + 2>/dev/null || sync'

/** Removes the mark of a verified copy, and the directories that it needed. Arguments: ROOT DIR… */
const finish = `
rm -f "$1/${incomingMark}" || exit 1
shift
rm -rf "$@"`

/** The same, after all of the copy is on the disk. */
const flushAndFinish = `
${flush}
rm -f "$1/${incomingMark}" && { sync "$1" 2>/dev/null || sync; }
shift
rm -rf "$@"`

const hangUpFunction = shellScript('host/copy/hang-up-function.sh')

/** Closes the connection of the source, and removes the directories that it needed. Arguments: DIR NEEDED… */
const leave = `${hangUpFunction}
id=\${1##*/}
! cd "\${1%/*}" 2>/dev/null || hang_up
shift
rm -rf "$@"`

/**
 * Sends ranges over one SSH connection. After each range it prints the number of bytes sent so far. After a success the
 * connection stays open for two minutes, so that the last pass need not log in while the member is down. If it has
 * died, ssh opens another (`ControlMaster` in ssh_config(5)).
 * Arguments: DIR ROOT ADDRESS PORT USER TOKEN; stdin: sections `= key`, `= known_hosts` and `= ranges`.
 * Exit codes: 75 the source has no ssh or cannot reach the destination; 76 the destination did not accept a range.
 */
const send = `${hangUpFunction}
umask 077
dir=$1 root=$2 address=$3 port=$4 user=$5 token=$6
rm -rf "$dir"
id=\${dir##*/}
mkdir -p "$dir" && cd "\${dir%/*}" || exit 1
trap '[ $? -eq 0 ] || hang_up; rm -rf "$dir"' EXIT
trap 'exit 1' HUP INT TERM
while IFS= read -r line; do
  case $line in
  '= '*) part=$id/\${line#= }; : >"$part" ;;
  *) printf '%s\\n' "$line" >>"$part" ;;
  esac
done
command -v ssh >/dev/null 2>&1 || { echo "there is no ssh here" >&2; exit 75; }
link() {
  ssh -F /dev/null -i "$id/key" -p "$port" -l "$user" -o ControlPath="$id.link" -o ControlMaster=auto -o ControlPersist=120 \\
    -o BatchMode=yes -o IdentitiesOnly=yes -o IdentityAgent=none -o PreferredAuthentications=publickey \\
    -o StrictHostKeyChecking=yes -o UserKnownHostsFile="$id/known_hosts" -o GlobalKnownHostsFile=/dev/null \\
    -o ClearAllForwardings=yes -o ForwardAgent=no -o Compression=no -o LogLevel=ERROR \\
    -o ConnectTimeout=5 -o ServerAliveInterval=5 -o ServerAliveCountMax=3 \\
    -o Ciphers=aes128-gcm@openssh.com,aes256-gcm@openssh.com,chacha20-poly1305@openssh.com,aes256-ctr,aes128-ctr \\
    "$address" "as $token $1"
}
[ -S "$id.link" ] || case $(link hello </dev/null) in *"ready $token"*) ;; *) false ;; esac ||
  { echo "cannot log in to $user@$address:$port from here" >&2; exit 75; }
sent=0
while read -r file block count bytes && IFS= read -r path; do
  dd if="$root/$path" bs=${pieceBytes} skip=$((block * ${blockPieces})) count=$((count * ${blockPieces})) 2>/dev/null | link "put $file $block" || exit 76
  sent=$((sent + bytes))
  echo "$sent"
done <"$id/ranges"`

export const openArgv = (dir: string, root: string, token: string, key: string): readonly string[] => [
  ...inShell('open', open),
  dir,
  root,
  token,
  key,
  receiver,
]

/** Returns the stdin of `open`. */
export function openInput(files: readonly string[], operations: readonly Operation[]): string {
  return [
    ...files,
    '',
    ...operations.flatMap((operation) => [operationLine(operation), operation.path]),
    '',
  ].join('\n')
}

export const flushArgv = (root: string): readonly string[] => [...inShell('flush', flush), root]

export const finishArgv = (root: string, flushes: boolean, needed: readonly string[]): readonly string[] => [
  ...inShell('finish', flushes ? flushAndFinish : finish),
  root,
  ...needed,
]

export const leaveArgv = (dir: string, needed: readonly string[]): readonly string[] => [
  ...inShell('leave', leave),
  dir,
  ...needed,
]

/** Returns the argv of the receiver without its last argument, the request. */
export const receiveArgv = (dir: string, token: string): readonly string[] => [
  'sh',
  `${dir}/receive`,
  dir,
  token,
]

export const readArgv = (root: string, { path, block, count }: BlockRange): readonly string[] => [
  'dd',
  `if=${root}/${path}`,
  `bs=${pieceBytes}`,
  `skip=${block * blockPieces}`,
  `count=${count * blockPieces}`,
]

export interface SendRequest {
  readonly dir: string
  readonly root: string
  readonly address: string
  readonly port: number
  readonly user: string
  readonly token: string
}

export const sendArgv = ({ dir, root, address, port, user, token }: SendRequest): readonly string[] => [
  ...inShell('send', send),
  dir,
  root,
  address,
  `${port}`,
  user,
  token,
]

/** Returns the stdin of `send`. File numbers are line numbers of the destination's `files`. */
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

function inShell(name: string, script: string): readonly string[] {
  return ['sh', '-c', script, `quorate-${name}`]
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
