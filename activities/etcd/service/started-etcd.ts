import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { logOf } from '../../host/files/names.ts'
import { readIdentity } from '../host/wal-head.ts'

/** An etcd process on a host, as `/proc` shows it. */
export interface StartedEtcd {
  /** True if this start has created the process. */
  readonly fresh: boolean
  /** The path of the open database, as the process sees it; "" for the database in the expected data directory. */
  readonly database: string
  /** The path of the open log, as the process sees it; "" for the expected one, and `undefined` if no log is open. */
  readonly log: string | undefined
  readonly listens: readonly ListenAddress[]
  /** True if the process has its own network, as in a container. Its ports then differ from those of the host. */
  readonly ownNetwork: boolean
  /** The ID of the member that the log belongs to, lower-case hex. Known only for the expected log. */
  readonly memberId: string | undefined
}

export interface ListenAddress {
  readonly address: string
  readonly port: number
}

export function lookWords({ clientPort, peerPort, ...place }: EtcdLayout): readonly string[] {
  return [place.dataDir, logOf(place), ...[clientPort, peerPort].map(hexPort)]
}

const hexPort = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0')

/** Parses the output of `lookScript`: the process that uses the expected data directory, or else those on its ports. */
export function startedIn(output: string): readonly StartedEtcd[] {
  return output.split('\n').flatMap((line) => {
    const [mark, fresh, network, database = '', log = '', listens = '', head = ''] = line.split('\t')
    if (mark !== 'quorate-etcd') return []
    return {
      fresh: fresh === 'yes',
      ownNetwork: network === 'own',
      database,
      log: log === '-' ? undefined : log,
      listens: listens.split(' ').filter(Boolean).map(listenerIn),
      memberId: readIdentity(Buffer.from(head, 'hex'))?.memberId,
    }
  })
}

/**
 * Parses a listener in the notation of `/proc/net/tcp`: `0100007F:094B` is 127.0.0.1:2379. An IPv6 address has four
 * words.
 * Source: Linux, `get_tcp4_sock` and `get_tcp6_sock`: each word of an address in the byte order of the machine.
 */
export function listenerIn(text: string): ListenAddress {
  const [words = '', port = ''] = text.split(':')
  const bytes = (words.match(/.{8}/g) ?? []).flatMap((word) => [...Buffer.from(word, 'hex')].toReversed())
  const address =
    bytes.length === 4
      ? bytes.join('.')
      : (Buffer.from(bytes).toString('hex').match(/.{4}/g) ?? [])
          .map((group) => Number.parseInt(group, 16).toString(16))
          .join(':')
  return { address, port: Number.parseInt(port, 16) }
}

/** Marks the error of a start in which etcd did not write to the data directory. A normal start always does. */
export const untouched = 'etcd has not opened'

/**
 * Starts etcd and then searches for its process. Arguments: data directory, log directory, client and peer port in hex,
 * start command. Prints one line for each process, or nothing if the host does not show processes.
 *
 * etcd opens its ports first, then its database, then its log. Files are compared by device and inode, because their
 * paths differ in a container.
 * Source: etcd 3.4 to 3.7, `StartEtcd` in embed/etcd.go and `bootstrap` in etcdserver.
 */
export const lookScript = String.raw`
data=$1 log=$2 client=$3 peer=$4; shift 4
opened() { [ "$data" -nt /dev/stdin ] || echo "(${untouched} $data)"; }
"$@" || { code=$?; opened >&2; exit "$code"; }
[ -d /proc/self/fd ] || exit 0
began() { read -r stat <"/proc/$1/stat" || return; set -- ${'$'}{stat##*) }; echo "${'$'}{20}"; }
has() { for fd in "$1"/fd/*; do [ "$fd" -ef "$2" ] && return; done; return 1; }
files() { ls -l "$1/fd" 2>/dev/null | sed -n "s|.* -> $2|\1|p" | head -n "$3"; }
# The process' own, and those of others on ports like $2.
listeners() {
  files "$1" 'socket:\[\([0-9]*\)\]' 9999 | awk -v ports="$2" \
    'NR == FNR { own[$1]; next } $4 == "0A" && ($10 in own || $2 ~ ports) { printf "%s ", $2 }' \
    - "$1/net/tcp" "$1/net/tcp6" 2>/dev/null
}
tell() {
  fresh=no; [ "$(began "${'$'}{1#/proc/}")" -ge "$(began $$)" ] 2>/dev/null && fresh=yes
  net=host; [ "$1/ns/net" -ef /proc/self/ns/net ] || net=own
  printf 'quorate-etcd\t%s\t%s\t%s\t%s\t%s\t%s\n' "$fresh" "$net" "$2" "$3" "$4" "$5"
}
look() {
  own= others=
  newest=; for segment in "$log"/*.wal; do newest=$segment; done
  for process in /proc/[0-9]*; do
    { read -r name <"$process/comm"; } 2>/dev/null || continue
    case $name in etcd | etcd[!a-z]*) ;; *) continue ;; esac
    if has "$process" "$data/member/snap/db"; then own=$process; return; fi
    others="$others $process"
  done
}
tell_own() {
  if has "$own" "$newest"; then
    head=$(dd if="$newest" bs=1024 count=1 2>/dev/null | od -An -v -tx1 | tr -d ' \n')
    tell "$own" '' '' "$(listeners "$own" ":($client|$peer)$")" "$head"
  else
    elsewhere=$(files "$own" '\(.*\.wal\)' 1)
    [ -n "$elsewhere" ] || [ "$waited" -ge 25 ] || return
    tell "$own" '' "${'$'}{elsewhere:--}" "$(listeners "$own" ":($client|$peer)$")" ''
  fi
  exit 0
}
tell_others() {
  for process in $others; do
    database=$(files "$process" '\(.*/member/snap/db\)' 1)
    ports=$(listeners "$process" '^$')
    [ -n "$database" ] || continue
    case $ports in *:"$client "* | *:"$peer "*) tell "$process" "$database" - "$ports" ''; told=yes ;; esac
  done
}
waited=0 told=
while [ "$waited" -le 25 ] && [ -z "$told" ]; do
  look
  if [ -n "$own" ]; then tell_own; else tell_others; fi
  waited=$((waited + 1))
  sleep 0.2 2>/dev/null || sleep 1
done
[ -n "$told" ] || opened
exit 0
`
