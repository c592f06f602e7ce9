import { logOf } from '../../access/host/names.ts'
import { readIdentity } from '../../access/host/wal-head.ts'
import { addressInProc, type Port } from '../../../host/inspect/ports.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** An etcd process on a host, as `/proc` shows it. */
export type StartedEtcd = Readonly<ReturnType<typeof processIn>>

export function startProbeArguments({ clientPort, peerPort, ...place }: EtcdLayout): readonly string[] {
  return [place.dataDir, logOf(place), ...[clientPort, peerPort].map(hexPort)]
}

const hexPort = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0')

/** Parses the output of start.sh: the process using the expected data directory, or else those on etcd's ports. */
export function startedIn(output: string): readonly StartedEtcd[] {
  return output
    .split('\n')
    .filter((line) => line.startsWith('quorate-etcd\t'))
    .map(processIn)
}

function processIn(line: string) {
  const [, fresh, network, database = '', log = '', listens = '', head = ''] = line.split('\t')
  return {
    /** True if this start created the process. */
    fresh: fresh === 'yes',
    /** True if the process has its own network namespace, as in a container. Its ports then differ from the host's. */
    ownNetwork: network === 'own',
    /** The path of the open database, as the process sees it; "" for the database in the expected data directory. */
    database,
    /** The path of the open WAL, as the process sees it; "" for the expected one, and `undefined` if no WAL is open. */
    log: log === '-' ? undefined : log,
    listens: listens.split(' ').filter(Boolean).map(listenerIn),
    /** The ID of the member that owns the WAL, lower-case hex. Only known for the expected WAL. */
    memberId: readIdentity(Buffer.from(head, 'hex'))?.memberId,
  }
}

/** Parses a listener in the notation of `/proc/net/tcp`: `0100007F:094B` is 127.0.0.1:2379. */
export function listenerIn(text: string): Port {
  const [words = '', port = ''] = text.split(':')
  return { address: addressInProc(words), port: Number.parseInt(port, 16) }
}

/** Returns the marker that start.sh printed for the end of etcd's log before the start. */
export const logMarkIn = (output: string): string | undefined => /^quorate-mark (.*)$/m.exec(output)?.[1]

/** Returns true if start.sh found that etcd did not write to the data directory. A normal start always writes. */
export const isUntouched = (output: string): boolean => /^quorate-untouched$/m.test(output)
