import type { Service } from '../../../dsl/inventory/inventory.ts'
import { attempt } from '../../common/failure.ts'
import { containerScript } from '../host/container.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { manifestFunctions } from '../config/manifest-place.ts'
import { judgeLog, type LastStart, unknownExit } from './exit-cause.ts'

/** Tells from etcd's log how its latest start on a host ended. Never throws because of the host. */
export async function readLastStart(host: RemoteHost, service: Service): Promise<LastStart> {
  const log = await readLog(host, service)
  return 'why' in log ? unknownExit(log.why) : judgeLog(log.value)
}

/** Does the same for a file to which etcd writes its log itself. */
export async function readLastStartIn(host: RemoteHost, file: string): Promise<LastStart> {
  const log = await printLog(host, ['log', fileScript, file])
  return 'why' in log ? unknownExit(log.why) : judgeLog(log.value)
}

type LogText = { readonly value: string } | { readonly why: string }

/** A name, the script that prints the log, and its arguments. */
type LogSource = readonly [string, string, ...string[]]

/** Returns the end of etcd's log. With `minutes` it leaves out what is older, as far as the manager tells. */
export async function readLog(host: RemoteHost, service: Service, minutes?: number): Promise<LogText> {
  const source = sourceOf(service)
  if (!source) return { why: 'The inventory does not name its log (etcd.service.log).' }
  return printLog(host, source, minutes)
}

/**
 * Returns the time at which etcd lost its leader for good, in UTC; "" if its log does not tell. Raft logs each change
 * (`node.run` in etcd-io/raft, node.go). Only lines in JSON count, because the text format has no time zone.
 */
export async function readLeaderLoss(host: RemoteHost, service: Service): Promise<string> {
  const source = sourceOf(service)
  const log = source && (await printLog(host, source, undefined, lastLeaderChange))
  const ms = Date.parse(
    /"ts":"([^"]+)".* lost leader/.exec(log && 'value' in log ? log.value : '')?.[1] ?? '',
  )
  return Number.isNaN(ms) ? '' : new Date(ms).toISOString()
}

async function printLog(
  host: RemoteHost,
  [name, script, ...words]: LogSource,
  minutes?: number,
  { lines, filter } = logEnd,
): Promise<LogText> {
  const text = `minutes=$1 lines=${lines}; shift\nprint_log() {\n${script}\n}\n${filter}`
  const argv = ['sh', '-c', text, name, String(minutes ?? ''), ...words]
  // etcd logs the keys of slow requests.
  const read = await attempt(() => host.exec({ reads: true, argv, privileged: true, prints: 'data' }))
  if ('why' in read) return { why: `Its log could not be read: ${read.why}` }
  const { stdout, stderr } = read.value
  if (stdout.trim() !== '' || stderr.trim() === '') return { value: stdout }
  return { why: `Its log could not be read: ${whyFailed(read.value)}.` }
}

/** A crash prints the stacks of all goroutines. Only the frames of bbolt tell something about its cause. */
const shortened = String.raw`
print_log "$@" | cut -c 1-1000 |
  awk '/^go\.etcd\.io\/bbolt/ || !/^([ \t]|$|goroutine |created by |-- |[a-z][^ ]*\(.*\)$)/' | tail -n 400
`

const logEnd = { lines: 3000, filter: shortened }

/** A member without a leader writes some lines a second, so this goes back for hours. */
const lastLeaderChange = {
  lines: 100_000,
  filter: `print_log "$@" | grep -F 'raft.node: ' | tail -n 1 | cut -c 1-1000`,
}

function sourceOf(service: Service): LogSource | undefined {
  switch (service.manager) {
    case 'systemd':
      return ['journal', journalScript, service.unit]
    case 'docker':
      return ['docker-log', dockerScript, service.container]
    case 'static-pod':
      return ['pod-log', podScript, service.manifest]
    case 'script':
      return service.log === undefined ? undefined : ['log', fileScript, service.log]
    case 'supervise': {
      const usual = ['log/main/current', 'log/current'].map((path) => `${service.directory}/${path}`)
      return ['log', fileScript, service.log ?? '', ...usual]
    }
  }
}

const journalScript = String.raw`
journalctl --unit "$1" ${'$'}{minutes:+"--since=-$minutes min"} --lines="$lines" --output=cat --no-pager`

/** Only the container's state shows that the kernel killed etcd. */
const dockerScript = String.raw`${containerScript}
docker inspect --type container --format . "$(actual)" >/dev/null || return
docker logs ${'$'}{minutes:+--since "$minutes"m} --tail "$lines" "$(actual)" 2>&1
field "$(actual)" '{{if ne .State.Status "running"}}quorate: the container ended with ExitCode={{.State.ExitCode}}, OOMKilled={{.State.OOMKilled}}{{end}}'`

/** Source: kubernetes, pkg/kubelet/kuberuntime/helpers.go, `BuildContainerLogsDirectory`; the CRI's log format. */
const podScript = String.raw`${manifestFunctions}
pod=$(awk '/^metadata:/ { inside = 1; next } /^[^ ]/ { inside = 0 } inside && /^  name:/ { print $2; exit }' "$(starts_from)" 2>/dev/null)
find /var/log/pods/*_"${'$'}{pod:-etcd}"-*/ -name '*.log' ${'$'}{minutes:+-mmin "-$minutes"} -exec ls -rt {} + | tail -n 3 |
  while IFS= read -r file; do tail -n "$lines" "$file"; done | sed 's/^[^ ]* std[a-z]* [FP] //'`

const fileScript = String.raw`
for file; do
  [ ! -f "$file" ] || { tail -n "$lines" "$file"; return; }
done
echo "there is no file $file" >&2`
