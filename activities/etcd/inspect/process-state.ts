import { oneLine } from '../../../dsl/util/text.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

/** A fault that keeps a running etcd from taking new clients. `why` has the cure. */
export interface ProcessFault {
  /** `full`: it has as many files open as it may, and still serves the clients that it has. */
  readonly kind: 'suspended' | 'full'
  readonly why: string
}

/** Returns the fault that the process with a data directory shows, or `undefined` if it shows none. */
export async function findProcessFault(host: RemoteHost, dataDir: string): Promise<ProcessFault | undefined> {
  const argv = ['sh', '-c', script, 'process', dataDir]
  return judgeProcess(host.name, (await host.exec({ reads: true, argv, privileged: true })).stdout)
}

export const findEtcd = shellScript('etcd/inspect/find-etcd.sh')

/** Prints the state of the process, the number of its open files, and their limit. Source: proc_pid_status(5). */
const script = String.raw`${findEtcd}
find_etcd "$1" || exit 0
set -- "$process"/fd/*
echo "$(awk '$1 == "State:" { print $2 }' "$process/status") $# $(awk '/^Max open files/ { print $4 }' "$process/limits")"
`

/** etcd keeps this many for itself. Source: etcd 3.4 to 3.7, `reservedInternalFDNum` in embed/etcd.go. */
const reservedFiles = 150

/** Pure. */
export function judgeProcess(host: string, output: string): ProcessFault | undefined {
  const [state, open, limit] = output.trim().split(' ')
  if (state === 'T' || state === 't')
    return {
      kind: 'suspended',
      why: `The process of etcd on ${host} is suspended. Find out who has done that, and resume it with kill -CONT.`,
    }
  if (!(Number(open) >= Number(limit) - reservedFiles)) return undefined
  return {
    kind: 'full',
    why: `etcd on ${host} has ${open} of ${limit} files open, and accepts no more clients. Raise that limit (LimitNOFILE in a unit) and restart etcd there, or end the connections that are not needed (ss -tn).`,
  }
}

/** Returns those of some files that were changed after the running etcd started. None if it does not run. */
export async function findChangedSinceStart(
  host: RemoteHost,
  dataDir: string,
  paths: readonly string[],
): Promise<readonly string[]> {
  const argv = ['sh', '-c', changedScript, 'changed', dataDir, ...paths]
  const { stdout } = await host.exec({ reads: true, argv, privileged: true })
  return paths.filter((path) => stdout.split('\n').includes(path))
}

/** The start of a process is counted in ticks since the boot. Source: field 22 in proc_pid_stat(5). */
const changedScript = String.raw`${findEtcd}
find_etcd "$1" || exit 0
shift
ticks=$(sed 's/.*) //' "$process/stat" | cut -d ' ' -f 20)
started=$(($(date +%s) - $(cut -d . -f 1 /proc/uptime) + ticks / $(getconf CLK_TCK 2>/dev/null || echo 100)))
for path; do [ "$(stat -Lc %Z "$path")" -le $((started + 2)) ] || printf '%s\n' "$path"; done
`

/** Returns a sentence if the running etcd has a proxy in its environment, or "". A proxy's URL may have a password. */
export async function findProxy(host: RemoteHost, dataDir: string): Promise<string> {
  const print = String.raw`tr '\0' '\n' <"$process/environ" | grep -iE '^(https?_proxy=.|no_proxy=)' | sed '/^[Hh]/s/=.*//'`
  const argv = ['sh', '-c', `${findEtcd}find_etcd "$1" && ${print}`, 'proxy', dataDir]
  const lines = (await host.exec({ reads: true, argv, privileged: true })).stdout.split('\n')
  const name = lines.find((line) => /^http/i.test(line))
  const exempt = oneLine(lines.find((line) => /^no/i.test(line)) ?? 'NO_PROXY', 200)
  return name === undefined
    ? ''
    : `etcd on ${host.name} has ${name} set, so it calls its peers through that proxy unless ${exempt} covers them.`
}
