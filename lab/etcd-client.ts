import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import { Client, credentials, Metadata, type MethodDefinition, type ServiceError } from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'
import { z } from 'zod'

/** The result of a write. `unknown` means that it may or may not have taken effect. */
export type PutOutcome =
  | { readonly kind: 'acknowledged'; readonly revision: number }
  | { readonly kind: 'failed' | 'unknown'; readonly reason: string }

export interface KeySpaceHash {
  readonly hash: number
  /** Two hashes can be compared only if they have the same `revision` and `compactRevision`. */
  readonly revision: number
  readonly compactRevision: number
}

/**
 * A single-member client for measurements. It has no retries or failover, and every call has a timeout, so the true
 * outcome of each request is recorded.
 */
export type EtcdClient = ReturnType<typeof createEtcdClient>

export type LabMemberStatus = z.output<typeof StatusReply>
export type ListedMember = z.output<typeof Member>

/** PEM files for members with TLS. */
export interface EtcdTls {
  readonly ca: Buffer
  readonly cert: Buffer
  readonly key: Buffer
}

/** Creates a client for an endpoint `HOST:PORT`. It connects on the first call. */
export function createEtcdClient(endpoint: string, tls?: EtcdTls) {
  const secure = tls && credentials.createSsl(tls.ca, tls.key, tls.cert)
  const client = new Client(endpoint, secure ?? credentials.createInsecure(), {
    'grpc.enable_retries': 0,
    // Otherwise a new client shares the connection of an older one, which hangs after a host has lost its power.
    'grpc.use_local_subchannel_pool': 1,
    // Use short delays, because the client measures how soon a member recovers.
    'grpc.initial_reconnect_backoff_ms': 50,
    'grpc.max_reconnect_backoff_ms': 200,
    // TLS does not allow an IP address as the server name. All lab certificates are also valid for localhost.
    ...(secure && { 'grpc.ssl_target_name_override': 'localhost' }),
  })
  const ask = async <Reply>(
    method: MethodDefinition<object, object>,
    request: object,
    reply: z.ZodType<Reply>,
    timeoutMs = CALL_TIMEOUT_MS,
  ): Promise<Reply> => reply.parse(await call(client, method, request, timeoutMs))
  const { kv, maintenance, cluster } = methods
  return {
    endpoint,
    put: (key: string, value: string, timeoutMs: number): Promise<PutOutcome> =>
      ask(kv('Put'), { key: Buffer.from(key), value: Buffer.from(value) }, Headed, timeoutMs).then(
        ({ header }) => ({ kind: 'acknowledged', revision: header.revision }),
        outcomeOf,
      ),
    /** Writes up to 128 keys (etcd's limit) in one transaction. Throws on failure. */
    async putAll(entries: readonly (readonly [key: string, value: string])[]) {
      const success = entries.map(([key, value]) => ({
        request_put: { key: Buffer.from(key), value: Buffer.from(value) },
      }))
      await ask(kv('Txn'), { success }, Headed)
    },
    /**
     * Returns up to `limit` keys in order, starting at `from`, at a revision (0 for the latest). Each key has the
     * revision of its last modification.
     */
    async keys(from: string, limit: number, revision = 0) {
      const request = { key: fromKey(from), range_end: END_OF_ALL, limit, keys_only: true, revision }
      const { kvs, header } = await ask(kv('Range'), request, RangeReply, LONG_CALL_TIMEOUT_MS)
      return {
        keys: kvs.map(({ key, mod_revision }) => ({ key: key.toString(), revision: mod_revision })),
        revision: header.revision,
      }
    },
    async count() {
      const request = { key: fromKey(''), range_end: END_OF_ALL, count_only: true }
      return (await ask(kv('Range'), request, RangeReply)).count
    },
    /** Returns the hash at a revision (0 for this member's latest). */
    async hash(revision = 0): Promise<KeySpaceHash> {
      const reply = await ask(maintenance('HashKV'), { revision }, HashReply, LONG_CALL_TIMEOUT_MS)
      // Before 3.6, etcd does not report which revision it hashed, so use the requested revision or the latest.
      return {
        hash: reply.hash,
        revision: revision === 0 ? reply.header.revision : revision,
        compactRevision: reply.compact_revision,
      }
    },
    status: () => ask(maintenance('Status'), {}, StatusReply),
    /** Returns the membership agreed by the quorum, or this member's local view with `linearizable: false`. */
    members: (linearizable = true) => ask(cluster('MemberList'), { linearizable }, MembersReply),
    /** Returns the active alarms, such as `NOSPACE`. */
    async alarms() {
      const { alarms } = await ask(maintenance('Alarm'), {}, AlarmsReply)
      return alarms.map(({ memberID, alarm }) => ({ memberId: memberID, alarm }))
    },
    close: () => client.close(),
  }
}

const CALL_TIMEOUT_MS = 5_000
const LONG_CALL_TIMEOUT_MS = 30_000

/** The `range_end` for a range with no upper bound. */
const END_OF_ALL = Buffer.from([0])

const fromKey = (key: string): Buffer => (key === '' ? Buffer.from([0]) : Buffer.from(key))

const Count = z.string().transform(Number)
/** A member or cluster ID in hex. */
const Id = z.string().transform((decimal) => BigInt(decimal).toString(16))
const Header = z.object({ revision: Count, member_id: Id, cluster_id: Id })
const Headed = z.object({ header: Header })
const RangeReply = z.object({
  header: Header,
  count: Count,
  kvs: z.array(z.object({ key: z.instanceof(Buffer), mod_revision: Count })),
})
const HashReply = z.object({ header: Header, hash: z.number(), compact_revision: Count })
const StatusReply = z
  .object({ header: Header, leader: Id, version: z.string() })
  .transform(({ header, leader, version }) => ({
    memberId: header.member_id,
    clusterId: header.cluster_id,
    /** The leader as seen by this member. `0` if the member knows of no leader. */
    leader,
    version,
    revision: header.revision,
  }))

const Member = z
  .object({
    ID: Id,
    name: z.string(),
    peerURLs: z.array(z.string()),
    clientURLs: z.array(z.string()),
    isLearner: z.boolean().default(false),
  })
  .transform(({ ID, name, peerURLs, clientURLs, isLearner }) => ({
    id: ID,
    /** Empty before the member's first start. */
    name,
    peerUrls: peerURLs,
    clientUrls: clientURLs,
    learner: isLearner,
  }))
const MembersReply = z.object({ members: z.array(Member) }).transform(({ members }) => members)
const AlarmsReply = z.object({ alarms: z.array(z.object({ memberID: Id, alarm: z.string() })) })

const methods = loadMethods()

/** etcd's `Put` method, for clients that do not use the gRPC library. */
export const putMethod = {
  path: methods.kv('Put').path,
  request: (key: string, value: string): Buffer =>
    methods.kv('Put').requestSerialize({ key: Buffer.from(key), value: Buffer.from(value) }),
  revisionIn: (reply: Buffer): number =>
    Headed.parse(methods.kv('Put').responseDeserialize(reply)).header.revision,
}

/** Loads the methods from the proto file in the `etcd3` package. */
function loadMethods() {
  const path = createRequire(import.meta.url).resolve('etcd3/proto/rpc.proto')
  const definition = loadSync(path, {
    includeDirs: [dirname(path)],
    keepCase: true,
    longs: String,
    enums: String,
    defaults: true,
  })
  const of = (service: string) => (name: string) => {
    const methods = definition[`etcdserverpb.${service}`]
    if (methods === undefined || 'format' in methods) throw new Error(`${path} has no service ${service}`)
    const method = methods[name]
    if (method === undefined) throw new Error(`${path} has no ${service}.${name}`)
    return method
  }
  return { kv: of('KV'), maintenance: of('Maintenance'), cluster: of('Cluster') }
}

function call(
  client: Client,
  method: MethodDefinition<object, object>,
  request: object,
  timeoutMs: number,
): Promise<object | undefined> {
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      request,
      new Metadata(),
      { deadline: Date.now() + timeoutMs },
      (error, reply) => {
        if (error === null) resolve(reply)
        else reject(error)
      },
    )
  })
}

/** Classifies a write error. A write definitely had no effect only if it was never sent or etcd rejected it. */
function outcomeOf(error: ServiceError): PutOutcome {
  const reason = error.details || error.message
  const certain = /^No connection established|^etcdserver: (no leader|too many requests|mvcc)/.test(reason)
  return { kind: certain ? 'failed' : 'unknown', reason }
}
