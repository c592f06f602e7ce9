import { basename, dirname } from 'node:path/posix'
import { Readable } from 'node:stream'
import { clientUrl, type EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { atMost } from '../../common/at-most.ts'
import type { EtcdctlAccess } from '../backup/etcdctl-access.ts'
import { ActionError } from '../../common/failure.ts'
import { EtcdError } from '../client/errors.ts'
import type { EtcdEndpoint } from '../client/cluster.ts'
import { shellScript } from '../../common/shell-script.ts'
import { readTextOnHost } from '../../host/inspect/text-on-host.ts'
import { isBrokenOff, retryOverBreaks, SshHost } from '../../host/ssh/hosts.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'

/** The database within a data directory. */
export const databaseFile = 'member/snap/db'

interface Route {
  readonly from: RemoteHost
  /** The data directory of the member. */
  readonly fromPath: string
  readonly to: RemoteHost
  /** The directory of the copy. */
  readonly toPath: string
}

/** The running member, as the worker and as the host of the copy ask it. */
export interface Member {
  readonly endpoint: EtcdEndpoint
  /** Undefined if the host of the copy cannot ask it. */
  readonly access: EtcdctlAccess | undefined
  readonly layout: EtcdLayout
  /** The directory of etcd's programs on the host of the copy. */
  readonly binDir: string
  /** 0 for no limit. */
  readonly bytesPerSecond: number
  /** A file on the host of the copy that also gets the snapshot, or "". */
  readonly kept: string
}

/**
 * Lets a running member send its database for a copy of its data directory, as for a backup. etcd brings the database up
 * to date from the log at its next start, as after a crash, so after the stop of the member only the log must be copied.
 * The host of the copy asks the member itself if it can, or else the worker does. Returns a function that puts the
 * database into the copy, or undefined if the member sends none.
 * Source: etcd 3.4 to 3.7, `RecoverSnapshotBackend` and `applyEntryNormal` in etcdserver.
 */
export async function receiveDatabase(
  member: Member,
  route: Route,
  signal: AbortSignal,
): Promise<(() => Promise<void>) | undefined> {
  const { from, to, toPath } = route
  to.refuseTransfer?.(`a snapshot of the database, which the member on ${from.name} sends`)
  if (!(to instanceof SshHost))
    throw new TypeError('Databases can only be sent to hosts made by createHosts.')
  const snapshots = await raftSnapshots(route)
  const received = `${dirname(toPath)}/.${basename(toPath).replace(/^\./, '')}.db`
  const isWhole =
    (await save(member, route, received)) ||
    (await retryOverBreaks(signal, () => receive(member, to, received, signal)))
  return isWhole ? () => place(route, received, snapshots) : undefined
}

/** Returns false if the host of the copy cannot save the database. */
async function save(
  { access, layout, binDir, bytesPerSecond, kept }: Member,
  { to }: Route,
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
  })
  return saved.then(
    ({ code }) => code === 0,
    (error: unknown) => {
      if (isBrokenOff(error)) return false
      throw error
    },
  )
}

async function receive(
  { endpoint, bytesPerSecond, kept }: Member,
  to: SshHost,
  file: string,
  signal: AbortSignal,
): Promise<boolean> {
  const argv = ['sh', '-c', receiveScript, 'database', file, kept]
  const failures: unknown[] = []
  const stdin = Readable.from(atMost(bytesPerSecond, endpoint.snapshot({ signal })), { objectMode: false })
  stdin.on('error', (error) => failures.push(error))
  const { code, stderr } = await to.send(argv, { stdin, signal }).catch((error: unknown) => {
    if (failures[0] instanceof EtcdError) return { code: INCOMPLETE, stderr: '' }
    throw error
  })
  if (code === 0) return true
  if (code === INCOMPLETE || failures.length > 0) return false
  throw new ActionError(`${file} on ${to.name} could not be written: ${redactedEnd(stderr, 500)}`)
}

async function place({ to, ...route }: Route, received: string, snapshots: string): Promise<void> {
  const words = [received, `${route.toPath}/${databaseFile}`, noteOf({ to, ...route }), snapshots]
  const argv = ['sh', '-c', placeScript, 'database', ...words]
  const { code, stderr } = await to.exec({ argv, privileged: true })
  if (code !== 0)
    throw new ActionError(
      `The database could not be put into ${route.toPath} on ${to.name}: ${stderr.trim()}`,
    )
}

/**
 * Returns true if the database that a copy has can be brought up to date from the log of the stopped member. etcd needs
 * the entries since its last raft snapshot for that, and the database must be newer than that snapshot.
 */
export async function hasDatabase(route: Route): Promise<boolean> {
  const [noted, snapshots] = await Promise.all([
    readTextOnHost(route.to, noteOf(route)),
    raftSnapshots(route),
  ])
  return noted !== undefined && noted.trim() === snapshots
}

const noteOf = ({ to, toPath }: Route): string => `${to.workDir}/database${toPath.replaceAll('/', '_')}`

/** Returns the names of the raft snapshots of a member, in one line. */
async function raftSnapshots({ from, fromPath }: Route): Promise<string> {
  const argv = ['sh', '-c', 'cd "$1" && ls | grep "[.]snap$" | tr "\\n" " "', 'sh', `${fromPath}/member/snap`]
  return (await from.exec({ reads: true, argv, privileged: true })).stdout.trim()
}

/** The exit code of `receiveScript` for a snapshot that does not end with its SHA-256. */
const INCOMPLETE = 85

const receiveScript = shellScript('etcd/data/receive-database.sh')

const saveScript = shellScript('etcd/data/save-database.sh')

/** Arguments: file, its place in the copy, note, text of the note. */
const placeScript = String.raw`
umask 077
rm -f "$3"
mkdir -p "$(dirname "$2")" && mv -f "$1" "$2" && printf '%s\n' "$4" >"$3"
`
