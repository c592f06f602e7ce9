import type { RemoteHost } from '../ssh/remote-host.ts'

/**
 * Returns the addresses (`IP:PORT`) that a host cannot listen on, with the reason. Starts etcd's TCP gateway on each
 * address, because it listens as etcd does and has no data. All gateways run until the last one was tried, so that
 * addresses that exclude each other are found too.
 */
export async function findUnbindable(
  host: RemoteHost,
  binDir: string,
  addresses: readonly string[],
): Promise<readonly { readonly address: string; readonly why: string }[]> {
  const argv = ['sh', '-c', script, 'sh', `${binDir}/etcd`, ...new Set(addresses)]
  const { stdout } = await host.exec({ reads: true, argv, privileged: true, timeoutMs: 20_000 })
  return stdout.split('\n').flatMap((line) => {
    const [, address, why] = /^(\S+) (.*)$/.exec(line) ?? []
    return address === undefined || why === undefined ? [] : [{ address, why }]
  })
}

/** Arguments: etcd, addresses. Prints `ADDRESS REASON` for each address that fails. */
const script = String.raw`
etcd=$1; shift
pids=
trap '[ -z "$pids" ] || kill $pids 2>/dev/null' EXIT
trap 'exit 1' HUP INT TERM
for address; do
  said=$({ "$etcd" gateway start --listen-addr="$address" --endpoints=127.0.0.1:1 </dev/null 2>&1 & echo "pid $!"; } |
    sed '/ready to proxy/q')
  pids="$pids $(printf '%s\n' "$said" | sed -n 's/^pid //p')"
  case $said in *'ready to proxy'*) ;; *) printf '%s %s\n' "$address" "$(printf '%s\n' "$said" | grep -v '^pid ' | tail -n 1)" ;; esac
done
`
