import { oneLine } from '../../../../dsl/util/text.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { askScript } from '../../access/host/ask.ts'

/** A fault that prevents a running etcd from accepting new clients. `why` includes the remedy. */
export interface ProcessFault {
  /** `full`: etcd has reached its open file limit but still serves existing clients. */
  readonly kind: 'suspended' | 'full'
  readonly why: string
}

/** Returns the fault of the etcd process that uses a data directory, or `undefined` if it has none. */
export async function findProcessFault(host: RemoteHost, dataDir: string): Promise<ProcessFault | undefined> {
  return judgeProcess(host.name, (await askScript(host, script, [dataDir])).stdout)
}

const findEtcd = shellScript('etcd/quorum/status/find-etcd.sh')

/** Prints the process's state, open file count and open file limit. Source: proc_pid_status(5). */
const script = String.raw`${findEtcd}
find_etcd "$1" || exit 0
set -- "$process"/fd/*
echo "$(awk '$1 == "State:" { print $2 }' "$process/status") $# $(awk '/^Max open files/ { print $4 }' "$process/limits")"
`

/**
 * The number of file descriptors that etcd reserves for internal use. Source: etcd 3.4 to 3.7, `reservedInternalFDNum`
 * in embed/etcd.go.
 */
const reservedFiles = 150

export function judgeProcess(host: string, output: string): ProcessFault | undefined {
  const [state, open, limit] = output.trim().split(' ')
  const isSuspended = state === 'T' || state === 't'
  const isFull = Number(open) >= Number(limit) - reservedFiles
  const why = [
    isSuspended &&
      `The etcd process on ${host} is suspended. Find out who suspended it, then resume it with kill -CONT.`,
    isFull &&
      `etcd on ${host} has ${open} of ${limit} files open and is not accepting new clients. Raise the limit (LimitNOFILE in the systemd unit) and restart etcd, or close unneeded connections (ss -tn).`,
  ].filter(Boolean)
  return why.length === 0 ? undefined : { kind: isSuspended ? 'suspended' : 'full', why: why.join(' ') }
}

/** Returns the given files that changed after etcd started. The result is empty if etcd is not running. */
export async function findChangedSinceStart(
  host: RemoteHost,
  dataDir: string,
  paths: readonly string[],
): Promise<readonly string[]> {
  const { stdout } = await askScript(host, changedScript, [dataDir, ...paths])
  return paths.filter((path) => stdout.split('\n').includes(path))
}

/** A process's start time is measured in clock ticks since boot. Source: field 22 in proc_pid_stat(5). */
const changedScript = String.raw`${findEtcd}
find_etcd "$1" || exit 0
shift
ticks=$(sed 's/.*) //' "$process/stat" | cut -d ' ' -f 20)
started=$(($(date +%s) - $(cut -d . -f 1 /proc/uptime) + ticks / $(getconf CLK_TCK 2>/dev/null || echo 100)))
for path; do [ "$(stat -Lc %Z "$path")" -le $((started + 2)) ] || printf '%s\n' "$path"; done
`

/**
 * Returns a warning if the running etcd has a proxy in its environment, or "". Omits the URL, which may contain a
 * password.
 */
export async function findProxy(host: RemoteHost, dataDir: string): Promise<string> {
  const print = String.raw`tr '\0' '\n' <"$process/environ" | grep -iE '^(https?_proxy=.|no_proxy=)' | sed '/^[Hh]/s/=.*//'`
  const lines = (await askScript(host, `${findEtcd}find_etcd "$1" && ${print}`, [dataDir])).stdout.split('\n')
  const name = lines.find((line) => /^http/i.test(line))
  const exempt = oneLine(lines.find((line) => /^no/i.test(line)) ?? 'NO_PROXY', 200)
  return name === undefined
    ? ''
    : `etcd on ${host.name} has ${name} set, so it connects to its peers through that proxy unless ${exempt} covers them.`
}
