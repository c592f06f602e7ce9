import { ActionError } from '../../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { placeFunctions } from '../../../host/inspect/place-functions.ts'
import { diskFunctions } from '../../../host/inspect/disk.ts'
import { askScript } from './ask.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** Facts about a host that matter for running etcd there. */
export type HostFacts = Readonly<Awaited<ReturnType<typeof readHostFacts>>>

export async function readHostFacts(host: RemoteHost, { dataDir, binDir }: EtcdLayout) {
  const exited = await askScript(host, factsScript, [dataDir, binDir, host.workDir])
  const lines = exited.stdout.split('\n')
  const facts = new Map(
    lines.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
  )
  const system = facts.get('system')
  if (exited.code !== 0 || !system)
    throw new ActionError(`${host.name} could not be inspected: ${whyFailed(exited)}.`)
  const freeKiB = facts.get('freeKiB') ?? ''
  if (!/^\d+$/.test(freeKiB))
    throw new ActionError(
      `The free space for ${dataDir} on ${host.name} could not be read: ${whyFailed(exited)}.`,
    )
  const parent = facts.get('parent')
  const [etcd, etcdctl, etcdutl] = ['etcd', 'etcdctl', 'etcdutl'].map((name) => facts.get(name))
  return {
    /** For example `Linux x86_64`. */
    system,
    /** The versions of the binaries in `binDir`. Undefined if a binary cannot be run. */
    ...(etcd && { etcd }),
    ...(etcdctl && { etcdctl }),
    ...(etcdutl && { etcdutl }),
    /** The free space on the disk of the data directory. */
    freeBytes: Number(freeKiB) * 1024,
    /** The directory for new data: the data directory's parent, or the data directory if it cannot be renamed. */
    parent: parent === 'writable' || parent === 'readOnly' ? parent : 'absent',
    /** Quorate's work directory, or its nearest existing parent. */
    workDir: facts.get('workDir') === 'writable' ? 'writable' : 'readOnly',
  } as const
}

/** Returns the binaries that a host needs for an etcd version. Before 3.6, etcdctl can verify and restore snapshots. */
export const binariesNeededBy = (version = ''): readonly ('etcd' | 'etcdctl' | 'etcdutl')[] =>
  version === '' || /^3\.[0-5]\./.test(version) ? ['etcd', 'etcdctl'] : ['etcd', 'etcdctl', 'etcdutl']

/** Returns the size on disk of the data in a directory, in bytes. */
export async function readDiskUsage(host: RemoteHost, path: string): Promise<number> {
  const script = `${placeFunctions}ls "$1/." >/dev/null && data_kib "$1"`
  const exited = await askScript(host, script, [path], { timeoutMs: 60_000 })
  const kib = /^\d+/.exec(exited.stdout)?.[0]
  // Ignore the exit code: du reports an error for files that a running etcd deletes, but still counts the rest.
  if (kib !== undefined) return Number(kib) * 1024
  throw new ActionError(`The size of ${path} on ${host.name} could not be read: ${whyFailed(exited)}.`)
}

export interface ClockOffset {
  /** The host's time minus the worker's. */
  readonly ms: number
  /** The largest possible error of `ms`. */
  readonly withinMs: number
}

/** Compares a host's clock with the worker's. Returns the most precise of three measurements. */
export async function measureClockOffset(host: RemoteHost): Promise<ClockOffset> {
  const offsets = [await measureClock(host), await measureClock(host), await measureClock(host)]
  return offsets.reduce((best, offset) => (offset.withinMs < best.withinMs ? offset : best))
}

let measurements = 0

async function measureClock(host: RemoteHost): Promise<ClockOffset> {
  const beforeMs = Date.now()
  // A `date` without nanosecond support prints other text for `%N`. The unique name rules out a shared result.
  const argv = ['sh', '-c', 'date +%s.%N', `clock-${++measurements}`]
  const { stdout } = await host.exec({ reads: true, argv })
  const afterMs = Date.now()
  const [, seconds, nanos] = /^(\d+)\.(\d{9})?/.exec(stdout.trim()) ?? []
  if (seconds === undefined)
    throw new ActionError(`The clock on ${host.name} could not be read: ${stdout.trim()}.`)
  const theirs = Number(seconds) * 1000 + (nanos === undefined ? 500 : Number(nanos) / 1e6)
  const coarse = nanos === undefined ? 500 : 0
  return { ms: Math.round(theirs - (beforeMs + afterMs) / 2), withinMs: (afterMs - beforeMs) / 2 + coarse }
}

const factsScript = String.raw`${diskFunctions}${placeFunctions}
version() { "$1" $2 2>/dev/null </dev/null | sed -n 's/.*[Vv]ersion: *v\{0,1\}\([0-9][0-9.]*[^ ]*\).*/\1/p' | head -n 1; }
echo "system=$(uname -s) $(uname -m)"
echo "etcd=$(version "$2/etcd" --version)" &
echo "etcdctl=$(ETCDCTL_API=3 version "$2/etcdctl" version)" &
echo "etcdutl=$(version "$2/etcdutl" version)" &
parent=$(home_of "$1")
if [ ! -d "$parent" ]; then echo parent=absent; elif [ -w "$parent" ]; then echo parent=writable; else echo parent=readOnly; fi
echo "freeKiB=$(disk_of "$parent" | cut -d ' ' -f 2)"
if [ -w "$(existing "$3")" ]; then echo workDir=writable; else echo workDir=readOnly; fi
wait
`
