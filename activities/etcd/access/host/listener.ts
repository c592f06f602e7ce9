import { bracketed } from '../../../../dsl/util/address.ts'
import { ActionError } from '../../../common/failure.ts'
import type { Exited } from '../../../host/ssh/remote-host.ts'
import { until } from '../../../common/until.ts'
import { type Port, probePorts } from '../../../host/inspect/ports.ts'
import { redactedEnd } from '../../../common/redact/secrets.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import type { EtcdHost } from './etcd-host.ts'

/** The start of the names of a step's marker files. Each attempt has its own, so that it ends only its own listener. */
const markersOf = ({ name, remote, context }: EtcdHost): string =>
  `${remote.workDir}/listening-${jobKey(context, name).replace(/[^A-Za-z0-9._-]/g, '_')}+`

/** Ends the listeners of earlier attempts at this step. One stays open if its worker hangs or loses power. */
export async function endEarlierListeners(host: EtcdHost): Promise<void> {
  if (host.context.isRepeated)
    await host.remote.exec({ argv: ['sh', '-c', endScript, 'sh', markersOf(host)], privileged: true })
}

/**
 * Runs `use` while a temporary listener is open on a host's port, so that `use` can test whether other hosts can reach
 * the port. The listener is etcd's TCP gateway, which is always installed and needs no data. It runs for at most 30 s.
 * Throws `ActionError` if it cannot listen on the port.
 */
export async function whileListening<Value>(host: EtcdHost, at: Port, use: () => Promise<Value>) {
  await endEarlierListeners(host)
  const mark = `${markersOf(host)}${Date.now()}`
  const listener = host.remote.exec({
    argv: ['sh', '-c', listenScript, 'sh', `${host.layout.binDir}/etcd`, endpointOf(at), mark],
    timeoutMs: 45_000,
    privileged: true,
  })
  try {
    await untilOpen(host, at, listener)
    return await use()
  } finally {
    await host.remote.exec({ argv: ['rm', '-f', mark], privileged: true })
    await listener.catch(() => undefined)
  }
}

const endpointOf = ({ address, port }: Port): string => `${bracketed(address)}:${port}`

async function untilOpen({ remote: host, context }: EtcdHost, at: Port, listener: Promise<Exited>) {
  const where = `${endpointOf(at)} on ${host.name}`
  const ended = listener.then(({ stdout, stderr }) => {
    throw new ActionError(
      `Cannot listen on ${where}: ${redactedEnd(stderr || stdout, 400) || 'the listener exited immediately'}.`,
    )
  })
  const open = until(async () => ((await probePorts(host, [at]))[0] === 'closed' ? undefined : true), {
    timeoutMs: 10_000,
    everyMs: 50,
    signal: context.signal,
    overdue: () => new ActionError(`The test listener on ${where} did not start within 10 s.`),
  })
  await Promise.race([open, ended])
}

/**
 * Listens until the marker file is deleted, for at most 30 s. Arguments: etcd, address, marker file. The script keeps
 * printing empty lines, so that it fails if the worker dies. The gateway forwards to port 0, where nothing can listen.
 */
const listenScript = String.raw`
mkdir -p "$(dirname "$3")" && : >"$3" || exit 1
"$1" gateway start --listen-addr="$2" --endpoints=127.0.0.1:0 </dev/null >/dev/null 2>"$3.log" &
pid=$!
trap 'kill "$pid" 2>/dev/null; wait; rm -f "$3" "$3.log"' EXIT
trap 'exit 1' HUP INT TERM PIPE
n=0
while [ -e "$3" ] && kill -0 "$pid" 2>/dev/null && [ "$n" -lt 600 ]; do echo || exit 1; sleep 0.05; n=$((n + 1)); done
kill -0 "$pid" 2>/dev/null || { cat "$3.log" >&2; exit 1; }
`

/** Deletes the marker files, and waits up to 5 s for the listeners to delete their logs, which they do last. */
const endScript = `
n=0
for log in "$1"*.log; do
  rm -f "\${log%.log}"
  while [ -e "$log" ] && [ "$n" -lt 100 ]; do
    sleep 0.05
    n=$((n + 1))
  done
  rm -f "$log"
done
`
