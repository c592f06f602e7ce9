import { bracketed } from '../../../dsl/util/address.ts'
import { ActionError } from '../../common/failure.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { until } from '../../common/until.ts'
import { type Port, probePorts } from '../../host/inspect/ports.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'

interface Listening {
  readonly host: RemoteHost
  readonly at: Port
  readonly binDir: string
  /** Distinguishes the listeners of different runs. */
  readonly key: string
  readonly signal: AbortSignal
}

/**
 * Runs `use` while a temporary listener is open on a host's port, so that `use` can test whether other hosts can reach
 * the port. The listener is etcd's TCP gateway, which is always installed and needs no data. It runs for at most 30 s.
 * Throws `ActionError` if it cannot listen on the port.
 */
export async function whileListening<Value>(listening: Listening, use: () => Promise<Value>): Promise<Value> {
  const { host, at, binDir, key } = listening
  const mark = `${host.workDir}/listening-${key.replace(/[^A-Za-z0-9._-]/g, '_')}`
  const listener = host.exec({
    argv: ['sh', '-c', listenScript, 'sh', `${binDir}/etcd`, endpointOf(at), mark],
    timeoutMs: 45_000,
    privileged: true,
  })
  try {
    await untilOpen(listening, listener)
    return await use()
  } finally {
    await host.exec({ argv: ['rm', '-f', mark], privileged: true })
    await listener.catch(() => undefined)
  }
}

const endpointOf = ({ address, port }: Port): string => `${bracketed(address)}:${port}`

async function untilOpen(
  { host, at, signal }: Listening,
  listener: ReturnType<RemoteHost['exec']>,
): Promise<void> {
  const where = `${endpointOf(at)} on ${host.name}`
  const ended = listener.then(({ stdout, stderr }) => {
    throw new ActionError(
      `Cannot listen on ${where}: ${redactedEnd(stderr || stdout, 400) || 'the listener exited immediately'}.`,
    )
  })
  const open = until(async () => ((await probePorts(host, [at]))[0] === 'closed' ? undefined : true), {
    timeoutMs: 10_000,
    everyMs: 50,
    signal,
    overdue: () => new ActionError(`The test listener on ${where} did not start within 10 s.`),
  })
  await Promise.race([open, ended])
}

/**
 * Listens until the marker file is deleted, for at most 30 s. Arguments: etcd, address, marker file. The script keeps
 * printing empty lines, so that it fails if the worker dies. Otherwise the next attempt would find the port in use.
 * The gateway forwards to port 0, where nothing can listen.
 */
const listenScript = String.raw`
mkdir -p "$(dirname "$3")" && : >"$3" || exit 1
"$1" gateway start --listen-addr="$2" --endpoints=127.0.0.1:0 </dev/null >/dev/null 2>"$3.log" &
pid=$!
trap 'kill "$pid" 2>/dev/null; rm -f "$3" "$3.log"' EXIT
trap 'exit 1' HUP INT TERM PIPE
n=0
while [ -e "$3" ] && kill -0 "$pid" 2>/dev/null && [ "$n" -lt 600 ]; do echo || exit 1; sleep 0.05; n=$((n + 1)); done
kill -0 "$pid" 2>/dev/null || { cat "$3.log" >&2; exit 1; }
`
