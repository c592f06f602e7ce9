import {
  AlarmAction,
  AlarmType,
  DowngradeAction,
  type IAlarmRequest,
  type IAuthenticateRequest,
  type IRangeRequest,
} from 'etcd3'
import { type AllTimeouts, timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import {
  addedAnswer,
  type Alarm,
  alarmsAnswer,
  hashAnswer,
  membershipAnswer,
  revisionAnswer,
  snapshotPart,
  statusAnswer,
} from './answers.ts'
import type { CallOptions, Channel, ChannelCall } from './channel.ts'
import type { ChangeObserver, EtcdEndpoint, ScanOptions } from './cluster.ts'
import { etcdErrorOf } from './errors.ts'
import { keyspaceOver, rangeOf } from './keyspace.ts'
import { typedClients } from './typed-clients.ts'
import { rangeAnswer } from './stored-key.ts'

interface EndpointConfig {
  readonly host: string
  readonly url: string
  readonly channel: Channel
  readonly clusterVersion: EtcdEndpoint['clusterVersion']
  readonly cacheDatabase?: (bytes: number, signal: AbortSignal | undefined) => Promise<void>
  readonly observe?: ChangeObserver | undefined
  readonly timeouts?: AllTimeouts
}

/**
 * A member applies no write while it hashes, and reads pages that are not cached one at a time. Reading a large
 * database beforehand is sequential and blocks nothing.
 * Source: etcd 3.6, `hashByRev` in server/storage/mvcc/kvstore.go; bbolt, `MADV_RANDOM` in bolt_unix.go.
 */
const leastCachedBytes = 32 * 2 ** 20

/** Creates a member's client on top of a channel. */
export function etcdEndpoint(config: EndpointConfig): EtcdEndpoint {
  const { host, url, channel, clusterVersion, timeouts = timeoutsOf() } = config
  const read = (options?: CallOptions, timeoutMs?: number) => {
    const patient = (options?.timeoutMs ?? timeoutMs) === undefined
    const call = { timeoutMs: timeoutMs ?? timeouts.read, patient, ...options }
    return typedClients((method, request) => channel.call(method, request, call))
  }
  // Assume a slow disk that reads 50 MB per second.
  const scan = ({ dbSizeBytes = 0, ...options }: ScanOptions = {}) =>
    read(options, timeouts.patient + Math.round(dbSizeBytes / 50_000))
  const change = (options?: CallOptions, timeoutMs = timeouts.write) =>
    typedClients((method, request) => sendRecorded(config, method, request, { timeoutMs, ...options }))
  return {
    host,
    url,
    route: () => channel.route(),
    clusterVersion,
    status: async (options) => statusAnswer.parse(await read(options).maintenance.status()),
    members: async (linearizable, options) =>
      membershipAnswer.parse(await read(options).cluster.memberList({ linearizable })),
    readThroughQuorum: async (options) => revisionAnswer.parse(await read(options).kv.range(missingKey)),
    key: async (key, revision = 0, { serializable = false, ...options } = {}) => {
      const request = { key: Buffer.from(key), limit: 1, revision, serializable }
      return rangeAnswer.parse(await read(options).kv.range(request)).kvs[0]
    },
    count: async (prefix, revision = 0, options) => {
      const request = { ...rangeOf(prefix), revision, count_only: true }
      const { count, header } = rangeAnswer.parse(await scan(options).kv.range(request))
      return { keys: count, revision: header.revision }
    },
    put: async (key, value, options) =>
      revisionAnswer.parse(
        await change(options).kv.put({ key: Buffer.from(key), value: Buffer.from(value) }),
      ),
    remove: async (key, options) =>
      revisionAnswer.parse(await change(options).kv.deleteRange({ key: Buffer.from(key) })),
    keyspace: (signal, serializable) =>
      keyspaceOver(
        channel,
        (method, request, shown) =>
          sendRecorded(config, method, request, { timeoutMs: timeouts.bulk, signal }, shown),
        signal,
        timeouts,
        serializable,
      ),
    usesAuth: (options) => refusesLogin(read(options).auth.authenticate(invalidLogin)),
    alarms: async (options) =>
      alarmsAnswer.parse(await read(options).maintenance.alarm({ action: AlarmAction.Get })),
    async hash(revision, options = {}) {
      const { dbSizeBytes = 0, signal } = options
      if (dbSizeBytes >= leastCachedBytes) await config.cacheDatabase?.(dbSizeBytes, signal)
      return hashAnswer.parse(await scan(options).maintenance.hashKV({ revision }))
    },
    async *snapshot(options) {
      const answers = channel.stream('Snapshot', {}, { timeoutMs: 3_600_000, ...options })
      for await (const answer of answers) yield snapshotPart.parse(answer).blob
    },
    addMember: async (peerUrls, isLearner, options) =>
      addedAnswer.parse(await change(options).cluster.memberAdd({ peerURLs: [...peerUrls], isLearner })),
    removeMember: async (id, options) =>
      membersIn(await change(options).cluster.memberRemove({ ID: decimal(id) })),
    updateMember: async (id, peerUrls, options) =>
      membersIn(await change(options).cluster.memberUpdate({ ID: decimal(id), peerURLs: [...peerUrls] })),
    promoteMember: async (id, options) =>
      membersIn(await change(options).cluster.memberPromote({ ID: decimal(id) })),
    moveLeader: async (toId, options) => {
      await change(options).maintenance.moveLeader({ targetID: decimal(toId) })
    },
    disarm: async (alarm, options) => {
      await change(options).maintenance.alarm(disarming(alarm))
    },
    compact: async (revision, options) => {
      await change(options, timeouts.bulk).kv.compact({ revision, physical: true })
    },
    lengthenLog: async (options) => {
      await read(options, timeouts.write).maintenance.alarm(
        disarming({ memberId: unusedId, kind: 'NOSPACE' }),
      )
    },
    defragment: async (options) => {
      await change(options).maintenance.defragment()
    },
    downgrade: async (action, version, options) => {
      const { maintenance } = (action === 'validate' ? read : change)(options, timeouts.write)
      await maintenance.downgrade({ action: downgradeActions[action], version })
    },
  }
}

const membersIn = (response: unknown) => membershipAnswer.parse(response).members

/**
 * Used to detect whether authentication is enabled. `AuthStatus` requires a user before 3.7 and does not exist in 3.4.
 */
const invalidLogin: IAuthenticateRequest = { name: '', password: '' }

/** Returns false if the login fails because authentication is disabled (etcd, `ErrAuthNotEnabled`). */
async function refusesLogin(login: Promise<unknown>): Promise<boolean> {
  const failure = await etcdErrorOf(login)
  if (failure?.code === 'authNotEnabled') return false
  if (failure && failure.code !== 'wrongPassword') throw failure
  return true
}

/** Sends a change, notifying the observer before and after. */
async function sendRecorded(
  { host, channel, observe }: EndpointConfig,
  call: string,
  request: object,
  options: ChannelCall,
  shown = request,
): Promise<unknown> {
  const onEnd = await observe?.({ host, call, request: shown })
  const startMs = performance.now()
  const elapsedMs = (): number => Math.round(performance.now() - startMs)
  let response: unknown
  try {
    response = await channel.call(call, request, options)
  } catch (error) {
    await onEnd?.({ ms: elapsedMs(), error })
    throw error
  }
  await onEnd?.({ ms: elapsedMs() })
  return response
}

/** A key that no client writes: a single zero byte. All that matters is that the quorum responds. */
const missingKey: IRangeRequest = { key: Buffer.from([0]), limit: 1, count_only: true }

/** An ID that belongs to no member and therefore has no alarm. */
const unusedId = '1'

const alarmTypes = {
  NONE: AlarmType.None,
  NOSPACE: AlarmType.Nospace,
  CORRUPT: AlarmType.Corrupt,
  UNKNOWN: AlarmType.None,
}

const downgradeActions = {
  validate: DowngradeAction.Validate,
  enable: DowngradeAction.Enable,
  cancel: DowngradeAction.Cancel,
}

export function disarming({ memberId, kind }: Alarm): IAlarmRequest {
  return { action: AlarmAction.Deactivate, memberID: decimal(memberId), alarm: alarmTypes[kind] }
}

function decimal(hexId: string): string {
  return BigInt(`0x${hexId}`).toString()
}
