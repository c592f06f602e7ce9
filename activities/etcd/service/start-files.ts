import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { notMountedFunction } from '../../host/inspect/not-mounted.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'

/** A certificate or key that a setting names, with its path on the host. */
export interface TlsFile {
  readonly flag: string
  readonly path: string
}

export interface SeenTlsFile extends TlsFile {
  /** `otherKey`: the key does not belong to its certificate. */
  readonly state: 'missing' | 'unreadable' | 'otherKey' | 'readable'
  /** The directory on its path that etcd's user cannot enter, or "". */
  readonly behind: string
  /** The certificates in the file. Keys never leave the host. */
  readonly pem: string
}

export interface StartFiles {
  readonly tls: readonly SeenTlsFile[]
  /** The first part of the data that etcd's user cannot write to, or "". */
  readonly unwritable: string
  /** The directory above the data that etcd's user cannot enter, or "". */
  readonly dataBehind: string
  /** A mount point above the data that should be mounted and is not, or "". */
  readonly notMounted: string
  /** True if a running etcd writes to a log that is no longer on the disk. */
  readonly logDeleted: boolean
  /** True if the data directory in the settings is the one in the inventory, also through a link. */
  readonly sameData: boolean
  readonly sameLog: boolean
  readonly unknownUser: boolean
}

interface StartFilesRequest {
  readonly tls: readonly TlsFile[]
  /** Options of `setpriv` for etcd's user, a user of the host as `NAME:GROUP`, or "" for the user of the command. */
  readonly user: string
  /** The directories in the settings, with their paths on the host. */
  readonly dataDir: string
  readonly walDir: string
}

/** Examines the files that etcd opens at its start, as etcd's user where the host allows that. */
export async function readStartFiles(
  host: RemoteHost,
  layout: EtcdLayout,
  asked: StartFilesRequest,
): Promise<StartFiles> {
  const { tls, user, dataDir, walDir } = asked
  const certificateOf = (flag: string) =>
    tls.find((file) => flag.endsWith('key-file') && file.flag === flag.replace('key-file', 'cert-file'))
  const files = tls.flatMap(({ flag, path }) => [path, certificateOf(flag)?.path ?? ''])
  const log = layout.walDir ?? `${layout.dataDir}/member/wal`
  const argv = ['sh', '-c', script, 'files', user, layout.dataDir, dataDir, log, walDir, ...files]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code !== 0)
    throw new ActionError(`The files of etcd on ${host.name} could not be read: ${whyFailed(exited)}.`)
  const [head = '', ...parts] = exited.stdout.split(/^file /m)
  return {
    tls: tls.map((file, index) => {
      const [, state, behind = '', pem = ''] = /^(\w+) ?([^\n]*)\n(.*)$/s.exec(parts[index] ?? '') ?? []
      const known = (['missing', 'unreadable', 'otherKey'] as const).find((each) => each === state)
      return { ...file, state: known ?? 'readable', behind, pem }
    }),
    unwritable: /^unwritable (.*)$/m.exec(head)?.[1] ?? '',
    dataBehind: /^behind (.*)$/m.exec(head)?.[1] ?? '',
    notMounted: /^not mounted (.*)$/m.exec(head)?.[1] ?? '',
    logDeleted: /^log deleted$/m.test(head),
    sameData: /^same data$/m.test(head),
    sameLog: /^same log$/m.test(head),
    unknownUser: /^no user$/m.test(head),
  }
}

/**
 * Arguments: user; data directory in the inventory and in the settings; the same for the log; then each file with the
 * certificate that it is the key of, or "".
 * Source: etcd 3.4 to 3.7, `bootstrapClusterWithWAL` (`IsDirWriteable`), and `TLSInfo.baseConfig` in pkg/transport.
 */
const script = String.raw`${notMountedFunction}
user=$1 data=$2 log=$4
{ [ "$2" = "$3" ] || [ "$2" -ef "$3" ]; } && echo 'same data'
{ [ "$4" = "$5" ] || [ "$4" -ef "$5" ]; } && echo 'same log'
echo "not mounted $(not_mounted "$data" "$log")"
shift 5
case $user in
  '' | --*) ;;
  *)
    name=${'$'}{user%%:*} group=${'$'}{user#*:}
    if id "$name" >/dev/null 2>&1; then user="--reuid=$name --regid=${'$'}{group:-$(id -g "$name")} --init-groups"
    else user=; case $name in *[!0-9]*) echo 'no user' ;; esac; fi ;;
esac
[ -n "$user" ] && [ "$(id -u)" -eq 0 ] && setpriv $user true 2>/dev/null || user=
may() { if [ -n "$user" ]; then setpriv $user test "$@"; else test "$@"; fi; }
closed_above() {
  closed=
  for at in "$(readlink -f "$1")" "$1"; do
    while at=${'$'}{at%/*} && [ "${'$'}{at#/}" != "$at" ]; do [ ! -e "$at" ] || may -x "$at" || closed=$at; done
  done
  echo "$closed"
}
for newest in "$log"/*.wal; do :; done
[ -e "$newest" ] || for process in /proc/[0-9]*; do
  { read -r name <"$process/comm"; } 2>/dev/null && [ "$name" = etcd ] || continue
  ! ls -l "$process/fd" 2>/dev/null | grep -F " $(readlink -m "$log")/" | grep -q '\.wal (deleted)$' || echo 'log deleted'
done
for path in "$data" "$data/member" "$data/member/snap" "$data/member/snap/db" "$log" "$newest"; do
  [ -e "$data/member" ] && [ -e "$path" ] && ! may -w "$path" && { echo "unwritable $path"; break; }
done
for path in "$data" "$log"; do
  case $path in "$data"/*) continue ;; esac
  above=${'$'}{path%/*}
  while [ -n "$above" ] && [ ! -e "$above" ]; do above=${'$'}{above%/*}; done
  may -x "$above/" && { [ ! -L "$path" ] || may -e "$path/"; } || { echo "behind $(closed_above "$path")"; break; }
done
fits() {
  [ -n "$2" ] && cert=$(openssl x509 -in "$2" -noout -pubkey 2>/dev/null) &&
    key=$(openssl pkey -in "$1" -passin pass: -pubout 2>/dev/null </dev/null) || return 0
  [ "$cert" = "$key" ]
}
while [ "$#" -gt 0 ]; do
  if [ ! -e "$1" ]; then echo 'file missing'
  elif ! may -r "$1"; then echo "file unreadable $(closed_above "$1")"
  elif ! fits "$1" "$2"; then echo 'file otherKey'
  else
    echo 'file readable'
    sed -n '/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p' "$1" | head -n 1000; echo
  fi
  shift 2
done
exit 0
`
