import { durableFunctions } from '../../../host/files/shell-functions.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { type FenceState, readFenceState, serviceManager } from './manager.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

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

export interface Fence {
  readonly state: FenceState
  /** The ID of the run that set the fence, or "". */
  readonly run: string
  /** When that run set it, such as 20260301T140530Z, or "". */
  readonly at: string
}

/**
 * Reads the fence on a host. The `script` manager cannot tell whether etcd is fenced, so its state comes from the note.
 * If a power failure emptied the note, it may also have taken what the `disable` command wrote.
 */
export async function readFence(host: RemoteHost, layout: EtcdLayout): Promise<Fence> {
  const read = 'head -n 1 "$1" && date -u -r "$1" +%Y%m%dT%H%M%SZ'
  const argv = ['sh', '-c', read, 'fence', noteOf(host, layout)]
  const [known, note] = await Promise.all([
    readFenceState(host, layout.service),
    host.exec({ reads: true, argv, privileged: true }),
  ])
  const [, run = '', at = ''] = /^([^\0\n]+)\n(.*)\n/.exec(note.stdout) ?? []
  return { state: known ?? (run !== '' ? 'up' : note.code === 0 ? 'damaged' : 'down'), run, at }
}

/** True if a run fenced the host and something else removed the fence, because `service.enable` removes the note too. */
export const isFenceRemoved = ({ state, run }: Fence): boolean => state === 'down' && run !== ''

/** Arguments: note path, run ID or "", command. Succeeds even if the note cannot be written; only the fence matters. */
const script = String.raw`${durableFunctions}
note=$1 run=$2
shift 2
"$@" || exit
if [ -n "$run" ]; then (umask 022; echo "$run" | write_whole "$note") 2>/dev/null; else remove_entry "$note"; fi
exit 0
`
