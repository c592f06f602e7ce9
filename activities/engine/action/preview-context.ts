import type { PlannedChange } from '../../../workflows/contract/plan.ts'
import type { ElsewhereCall, WorkerFiles } from './action.ts'
import type { EtcdCluster, EtcdEndpoint } from '../../etcd/client/cluster.ts'
import type { Program } from '../../common/run-program.ts'
import { asJson } from '../../common/as-json.ts'
import { SshHost } from '../../host/ssh/hosts.ts'
import type { HttpRequest } from '../../common/http/client.ts'
import type { Command, Exited, RemoteHost } from '../../host/ssh/remote-host.ts'

/** The changes that an action would have made, in order. */
export interface ChangeRecord {
  readonly changes: PlannedChange[]
  /** Resolves at the first change. */
  readonly first: Promise<void>
  note(change: PlannedChange): void
}

/** Ends a preview that needs the result of a change, because a plan makes no changes. */
class Previewed extends Error {
  override readonly name = 'Previewed'
}

export function changeRecord(): ChangeRecord {
  const changes: PlannedChange[] = []
  let noted: () => void = () => undefined
  const first = new Promise<void>((resolve) => (noted = resolve))
  return {
    changes,
    first,
    note(change) {
      noted()
      if (changes.length < mostChanges) changes.push(change)
    },
  }
}

/** Limits the list for an action that repeats changes without end. */
const mostChanges = 60

function stop(record: ChangeRecord, change: PlannedChange): never {
  record.note(change)
  throw new Previewed('This would change something, and a plan changes nothing.')
}

/** Runs only commands marked `reads`. A job is noted and counts as successful, but its output is unknown. */
export function previewHost(host: RemoteHost, record: ChangeRecord): RemoteHost {
  const { name, address, workDir } = host
  const command = ({ argv: whole, shown: argv = whole, stdin = '', privileged }: Command): PlannedChange => ({
    kind: 'command',
    host: name,
    argv: privileged === true && host instanceof SshHost ? host.privilegedArgv(argv) : argv,
    stdinBytes: Buffer.byteLength(stdin),
  })
  return {
    name,
    address,
    workDir,
    readFrom: host,
    exec: async (asked) => (asked.reads === true ? host.exec(asked) : stop(record, command(asked))),
    job: async (_key, asked) => {
      record.note(command({ ...asked, privileged: true }))
      return notDone
    },
    refuseTransfer: (what) => stop(record, { kind: 'transfer', host: name, what }),
  }
}

const notDone: Exited = {
  code: 0,
  get stdout() {
    return unknownOutput()
  },
  get stderr() {
    return unknownOutput()
  },
}

function unknownOutput(): never {
  throw new Previewed('The output of a command is unknown before it runs.')
}

export function previewFiles(record: ChangeRecord): WorkerFiles {
  return {
    replace: async (path) => record.note({ kind: 'file', path }),
  }
}

export async function previewProgram({ argv, stdin = '' }: Program, record: ChangeRecord): Promise<never> {
  const stdinBytes = Buffer.byteLength(stdin)
  return stop(record, { kind: 'command', host: 'the machine of the worker', argv, stdinBytes })
}

export function previewElsewhere({ queue, activity, input }: ElsewhereCall, record: ChangeRecord): never {
  return stop(record, { kind: 'call', host: `task queue ${queue}`, call: activity, request: input })
}

/** Notes a request that would change something. Its headers can contain secrets. */
export async function previewHttp(
  { method, url, body = '' }: HttpRequest,
  record: ChangeRecord,
): Promise<never> {
  const { host, origin, pathname } = new URL(url)
  return stop(record, { kind: 'call', host, call: `${method} ${origin}${pathname}`, request: body })
}

/** Sends reads to the cluster, and notes changes instead of sending them. */
export function previewCluster(cluster: EtcdCluster, record: ChangeRecord): EtcdCluster {
  return {
    name: cluster.name,
    hosts: cluster.hosts,
    get: (host, url, options) => cluster.get(host, url, options),
    endpoint: (host) => previewEndpoint(cluster.endpoint(host), record),
  }
}

/** Lists every call explicitly, so that a new call cannot slip into a plan unchecked. */
function previewEndpoint(endpoint: EtcdEndpoint, record: ChangeRecord): EtcdEndpoint {
  const { host, url } = endpoint
  const changing =
    <Arguments extends readonly unknown[]>(
      call: string,
      request: (...given: Arguments) => object = () => ({}),
    ): ((...given: Arguments) => Promise<never>) =>
    async (...given) =>
      stop(record, { kind: 'call', host, call, request: asJson(request(...given)) })
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
  return {
    host,
    url,
    route: () => endpoint.route(),
    clusterVersion: (options) => endpoint.clusterVersion(options),
    status: (options) => endpoint.status(options),
    members: (linearizable, options) => endpoint.members(linearizable, options),
    readThroughQuorum: (options) => endpoint.readThroughQuorum(options),
    key: (key, revision, options) => endpoint.key(key, revision, options),
    count: (prefix, revision, options) => endpoint.count(prefix, revision, options),
    usesAuth: (options) => endpoint.usesAuth(options),
    alarms: (options) => endpoint.alarms(options),
    hash: (revision, options) => endpoint.hash(revision, options),
    snapshot: (options) => endpoint.snapshot(options),
    put: changing('KV.Put', (key: Uint8Array) => ({ key: text(key) })),
    remove: changing('KV.DeleteRange', (key: Uint8Array) => ({ key: text(key) })),
    addMember: changing('Cluster.MemberAdd', (peerUrls: readonly string[], learner: boolean) => ({
      peerUrls,
      learner,
    })),
    removeMember: changing('Cluster.MemberRemove', (id: string) => ({ id })),
    updateMember: changing('Cluster.MemberUpdate', (id: string, peerUrls: readonly string[]) => ({
      id,
      peerUrls,
    })),
    promoteMember: changing('Cluster.MemberPromote', (id: string) => ({ id })),
    moveLeader: changing('Maintenance.MoveLeader', (toId: string) => ({ toId })),
    disarm: changing('Maintenance.Alarm', (alarm: object) => ({ action: 'DEACTIVATE', ...alarm })),
    compact: changing('KV.Compact', (revision: number) => ({ revision })),
    lengthenLog: changing('Maintenance.Alarm', () => ({ action: 'DEACTIVATE' })),
    defragment: changing('Maintenance.Defragment'),
    downgrade: changing('Maintenance.Downgrade', (action: string, version: string) => ({ action, version })),
  }
}
