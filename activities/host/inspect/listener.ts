import { bracketed } from '../../../dsl/util/address.ts'
import { ActionError } from '../../common/failure.ts'
import type { RemoteHost } from '../ssh/remote-host.ts'
import { until } from '../../common/until.ts'
import { type Port, probePorts } from './ports.ts'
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
 * Runs `use` while a program listens on a port of a host, so that `use` can test if other hosts reach the port. The
 * program is etcd's TCP gateway, because it is always installed and has no data. It ends after 30 s at the latest.
 * Throws `ActionError` if nothing can listen on the port.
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
      `Nothing can listen on ${where}: ${redactedEnd(stderr || stdout, 400) || 'it ended at once'}.`,
    )
  })
  const open = until(async () => ((await probePorts(host, [at]))[0] === 'closed' ? undefined : true), {
    timeoutMs: 10_000,
    everyMs: 50,
    signal,
    overdue: () => new ActionError(`Nothing listened on ${where} within 10 s.`),
  })
  await Promise.race([open, ended])
}

/**
 * Listens until the mark file is deleted, for 30 s at most. Arguments: etcd, address, mark file. It prints empty lines, so
 * that it ends when the worker dies. The next try would otherwise find the port taken.
 */
const listenScript = String.raw`
mkdir -p "$(dirname "$3")" && : >"$3" || exit 1
"$1" gateway start --listen-addr="$2" --endpoints=127.0.0.1:1 </dev/null >/dev/null 2>"$3.log" &
pid=$!
trap 'kill "$pid" 2>/dev/null; rm -f "$3" "$3.log"' EXIT
trap 'exit 1' HUP INT TERM PIPE
n=0
while [ -e "$3" ] && kill -0 "$pid" 2>/dev/null && [ "$n" -lt 600 ]; do echo || exit 1; sleep 0.05; n=$((n + 1)); done
kill -0 "$pid" 2>/dev/null || { cat "$3.log" >&2; exit 1; }
`
