import { readOutput } from '../../access/host/ask.ts'
import { basename, dirname } from 'node:path/posix'
import { Readable } from 'node:stream'
import { atMost } from '../../../common/at-most.ts'
import type { EtcdctlAccess } from '../../backup/snapshots/etcdctl-access.ts'
import { reportSaved } from '../../backup/snapshots/snapshot.ts'
import { ActionError } from '../../../common/failure.ts'
import { EtcdError } from '../../access/client/errors.ts'
import type { EtcdEndpoint } from '../../access/client/cluster.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { readTextOnHost } from '../../../host/inspect/text-on-host.ts'
import { isConnectionDropped, retryOnDisconnect, SshHost } from '../../../host/ssh/hosts.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { redactedEnd } from '../../../common/redact/secrets.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'
import { clientUrl, type EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** The database within a data directory. */
export const databaseFile = 'member/snap/db'

export interface CopyEnds {
  readonly from: RemoteHost
  /** The data directory of the member. */
  readonly fromPath: string
  readonly to: RemoteHost
  /** The directory of the copy. */
  readonly toPath: string
}

/** The running member, and how the worker and the target host connect to it. */
export interface Member {
  readonly endpoint: EtcdEndpoint
  /** Undefined if the target host cannot query the member. */
  readonly access: EtcdctlAccess | undefined
  readonly layout: EtcdLayout
  /** The directory of the etcd binaries on the target host. */
  readonly binDir: string
  /** 0 for no limit. */
  readonly bytesPerSecond: number
  /** A file on the target host that also receives the snapshot, or "". */
  readonly kept: string
  /** Called with the number of bytes received so far. */
  readonly onProgress: (bytes: number) => void
}

/**
 * Fetches a running member's database as a snapshot, for use in a copy of the member's data directory. At its next
 * start, etcd brings the database up to date from the WAL, as it does after a crash, so only the WAL has to be copied
 * once the member has stopped. The target host queries the member directly if it can; otherwise the worker does.
 * Returns a function that moves the database into the copy, or undefined if the member sent no snapshot.
 * Source: etcd 3.4 to 3.7, `RecoverSnapshotBackend` and `applyEntryNormal` in etcdserver.
 */
export async function receiveDatabase(
  member: Member,
  route: CopyEnds,
  signal: AbortSignal,
): Promise<(() => Promise<void>) | undefined> {
  const { from, to, toPath } = route
  to.refuseTransfer?.(`a database snapshot from the member on ${from.name}`)
  if (!(to instanceof SshHost))
    throw new TypeError('Databases can only be sent to hosts created by createHosts.')
  const snapshots = await raftSnapshots(route)
  const received = `${dirname(toPath)}/.${basename(toPath).replace(/^\./, '')}.db`
  const isWhole =
    (await save(member, route, received)) ||
    (await retryOnDisconnect(signal, () => receive(member, to, received, signal)))
  return isWhole ? () => place(route, received, snapshots) : undefined
}

/** Has the target host fetch the database directly. Returns false if it cannot. */
async function save(
  { access, layout, binDir, bytesPerSecond, kept, onProgress }: Member,
  { to }: CopyEnds,
  file: string,
): Promise<boolean> {
  const address = layout.clientAddress ?? layout.address
  if (!access) return false
  const member = [clientUrl(layout), address, String(layout.clientPort)]
  const words = [binDir, ...member, file, kept, String(bytesPerSecond), ...access.flags]
  const saved = to.exec({
    argv: ['sh', '-c', saveScript, 'database', ...words],
    stdin: `${access.login}\n`,
    privileged: true,
    timeoutMs: 4 * 60 * 60_000,
    onStdout: (chunk) => reportSaved(chunk.toString(), onProgress),
  })
  return saved.then(
    ({ code }) => code === 0,
    (error: unknown) => {
      if (isConnectionDropped(error)) return false
      throw error
    },
  )
}

async function receive(
  { endpoint, bytesPerSecond, kept, onProgress }: Member,
  to: SshHost,
  file: string,
  signal: AbortSignal,
): Promise<boolean> {
  const argv = ['sh', '-c', receiveScript, 'database', file, kept]
  const failures: unknown[] = []
  async function* chunks() {
    let bytes = 0
    for await (const chunk of atMost(bytesPerSecond, endpoint.snapshot({ signal }))) {
      onProgress((bytes += chunk.length))
      yield chunk
    }
  }
  const stdin = Readable.from(chunks(), { objectMode: false })
  stdin.on('error', (error) => failures.push(error))
  const { code, stderr } = await to.send(argv, { stdin, signal }).catch((error: unknown) => {
    if (failures[0] instanceof EtcdError) return { code: INCOMPLETE, stderr: '' }
    throw error
  })
  if (code === 0) return true
  if (code === INCOMPLETE || failures.length > 0) return false
  throw new ActionError(`Could not write ${file} on ${to.name}: ${redactedEnd(stderr, 500)}`)
}

async function place({ to, ...route }: CopyEnds, received: string, snapshots: string): Promise<void> {
  const words = [received, `${route.toPath}/${databaseFile}`, noteOf({ to, ...route }), snapshots]
  const argv = ['sh', '-c', placeScript, 'database', ...words]
  const { code, stderr } = await to.exec({ argv, privileged: true })
  if (code !== 0)
    throw new ActionError(`Could not move the database into ${route.toPath} on ${to.name}: ${stderr.trim()}`)
}

/**
 * Returns true if the database in a copy can be brought up to date from the stopped member's WAL. For that, etcd needs
 * the entries since its last raft snapshot, and the database must be newer than that snapshot.
 */
export async function hasDatabase(route: CopyEnds): Promise<boolean> {
  const [noted, snapshots] = await Promise.all([
    readTextOnHost(route.to, noteOf(route)),
    raftSnapshots(route),
  ])
  return noted !== undefined && noted.trim() === snapshots
}

const noteOf = ({ to, toPath }: CopyEnds): string => `${to.workDir}/database${toPath.replaceAll('/', '_')}`

/** Returns the names of a member's raft snapshots on one line. */
async function raftSnapshots({ from, fromPath }: CopyEnds): Promise<string> {
  const directory = `${fromPath}/member/snap`
  const names = await readOutput(from, directory, '[ ! -e "$1" ] || ls -- "$1/"', [directory])
  return names
    .split('\n')
    .filter((name) => name.endsWith('.snap'))
    .join(' ')
}

/** The exit code of `receiveScript` for a snapshot that does not end with its SHA-256. */
const INCOMPLETE = 85

const receiveScript = shellScript('etcd/operations/data/receive-database.sh')

const saveScript = shellScript('etcd/operations/data/save-database.sh')

/** Arguments: the file, its path in the copy, the note file and the note's text. */
const placeScript = String.raw`${durableFunctions}
umask 077
remove_entry "$3" && make_directory "$(dirname "$2")" && commit "$1" "$2" && printf '%s\n' "$4" | write_whole "$3"
`
