import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { serviceManager } from './manager.ts'

/** Returns the path of the note, a file on the host that records which run fenced etcd. */
const noteOf = ({ workDir }: Pick<RemoteHost, 'workDir'>, { dataDir }: EtcdLayout): string =>
  `${workDir}/fenced${dataDir.replaceAll('/', '_')}`

/** Builds the command that sets or removes the fence and writes or removes the note. */
export function fencing(
  host: RemoteHost,
  layout: EtcdLayout,
  to: 'enable' | 'disable',
  run: string,
): readonly string[] {
  const words = [noteOf(host, layout), to === 'disable' ? run : '']
  return ['sh', '-c', script, 'fence', ...words, ...serviceManager(layout.service)[to]]
}

/** Returns the ID of the run that fenced etcd on a host, and when it did so (such as 20260301T140530Z, or ""). */
export async function readFenceNote(
  host: RemoteHost,
  layout: EtcdLayout,
): Promise<{ readonly run: string; readonly at: string } | undefined> {
  const read = 'head -n 1 "$1" && date -u -r "$1" +%Y%m%dT%H%M%SZ'
  const argv = ['sh', '-c', read, 'fence', noteOf(host, layout)]
  const [run = '', at = ''] = (await host.exec({ reads: true, argv, privileged: true })).stdout.split('\n')
  return run === '' ? undefined : { run, at }
}

/** Arguments: note path, run ID or "", command. Succeeds even if the note cannot be written; only the fence matters. */
const script = String.raw`
note=$1 run=$2
shift 2
"$@" || exit
if [ -n "$run" ]; then (umask 022; echo "$run" >"$note") 2>/dev/null; else rm -f "$note"; fi
exit 0
`
