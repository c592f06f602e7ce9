import type { EndpointStatus, EtcdMember } from '../../../activities/etcd/access/client/answers.ts'
import type { EtcdEndpoint } from '../../../activities/etcd/access/client/cluster.ts'
import { EtcdError, type Silence } from '../../../activities/etcd/access/client/errors.ts'
import type { Keyspace } from '../../../activities/etcd/access/client/keyspace.ts'
import { type EtcdPool, hostsOf } from '../../../activities/etcd/access/client/pool.ts'
import type { StoredKey } from '../../../activities/etcd/access/client/stored-key.ts'
import { nowMs } from '../clock.ts'
import {
  type Change,
  type Database,
  hashAt,
  idOf,
  type KeyEvent,
  keysAt,
  type Listed,
} from '../world/data.ts'
import { propose, serves, settle, takeLead } from '../world/raft.ts'
import {
  answersSsh,
  clientUrlOf,
  hostAt,
  hostNamed,
  peerUrlOf,
  type Process,
  processesOf,
} from '../world/world.ts'
import { outsideModel, remembered, stage } from './stand-in.ts'

/** The typed etcd client, answered by the world. */

export const databaseBytes = 24_576

const failure = (host: string, words: string, more: { grpcCode?: number; silence?: Silence } = {}) =>
  new EtcdError({ call: 'A call', host, url: clientUrlOf(host), words, ...more })

/** Returns the process on a host, or throws like the real client, which asks the host why its member is silent. */
function connect(name: string): Process {
  const host = hostNamed(stage.world, name)
  const { process, isOn, obstacles } = host
  if (isOn && !obstacles.has('no-worker') && process?.state === 'ready') return process
  const silence = !answersSsh(host) ? 'unknown' : process ? 'frozen' : 'refused'
  throw failure(name, process ? 'Deadline exceeded' : 'connect failed', {
    grpcCode: process ? 4 : 14,
    silence,
  })
}

const isLearner = ({ data }: Process) =>
  data.database.members.some((one) => one.id === data.memberId && one.isLearner)

function connectToVoter(host: string): Process {
  const process = connect(host)
  if (isLearner(process)) throw failure(host, 'etcdserver: rpc not supported for learner')
  return process
}

function connectToQuorum(host: string): Process {
  const process = connectToVoter(host)
  if (!serves(process))
    throw failure(host, `etcdserver: ${process.leader ? 'request timed out' : 'no leader'}`)
  return process
}

function submit(host: string, change: Change): Database {
  const { leader, data } = connectToQuorum(host)
  const isCommitted = leader !== undefined && propose(stage.world, leader, change)
  settle(stage.world)
  if (!isCommitted) throw failure(host, 'etcdserver: request timed out')
  return data.database
}

function requireRevision(host: string, database: Database, revision: number): number {
  if (revision > database.revision) throw failure(host, 'mvcc: required revision is a future revision')
  if (revision > 0 && revision < database.compacted)
    throw failure(host, 'mvcc: required revision has been compacted')
  return revision || database.revision
}

export const memberOf = ({ id, name, peerHost, clientHost, isLearner: learns }: Listed): EtcdMember => ({
  id,
  name,
  peerUrls: [peerUrlOf(peerHost)],
  clientUrls: clientHost ? [clientUrlOf(clientHost)] : [],
  isLearner: learns,
})

export const storageVersionOf = (version: string, { clusterVersion }: Database): string =>
  version < '3.6' ? '' : clusterVersion

function statusOf(process: Process): EndpointStatus {
  const { data, leader, version } = process
  return {
    clusterId: data.clusterId,
    memberId: data.memberId,
    revision: data.database.revision,
    version,
    storageVersion: storageVersionOf(version, data.database),
    leader: leader?.data.memberId ?? '0',
    raftIndex: data.commit,
    raftTerm: data.term,
    appliedIndex: data.commit,
    dbSizeBytes: databaseBytes,
    dbInUseBytes: databaseBytes,
    dbQuotaBytes: 2 ** 31,
    errors: leader ? [] : ['etcdserver: no leader'],
    alarms: [],
    isLearner: isLearner(process),
    downgradeTo: undefined,
  }
}

const storedKeyOf = ({ key, value = '', revision }: KeyEvent): StoredKey => ({
  key: Buffer.from(key),
  value: Buffer.from(value),
  createRevision: revision,
  modRevision: revision,
  version: 1,
  lease: '0',
})

function readKey(host: string, { data: { database } }: Process, key: Uint8Array, revision = 0) {
  const found = keysAt(database, requireRevision(host, database, revision)).get(Buffer.from(key).toString())
  return found && storedKeyOf(found)
}

/** Completes an object with methods that end the story. */
const partial = <Whole extends object>(name: string, known: Partial<Whole>): Whole =>
  Object.setPrototypeOf(
    known,
    new Proxy(
      {},
      { get: (_, key) => (key === 'then' ? undefined : () => outsideModel(`${name}.${String(key)}`)) },
    ),
  )

const keyspaceOn = (host: string) =>
  partial<Keyspace>('Keyspace', {
    now: async () => statusOf(connectToQuorum(host)),
    get: async (key, revision) => readKey(host, connectToQuorum(host), key, revision),
    async *list({ key: from, range_end: to = from }, revision) {
      for (const event of keysAt(connectToQuorum(host).data.database, revision || Infinity).values())
        if (event.key >= from.toString() && (to[0] === 0 || event.key < to.toString()))
          yield storedKeyOf(event)
    },
  })

function changeMember(host: string, change: Change & { readonly id: string }): readonly EtcdMember[] {
  if (!connectToQuorum(host).data.database.members.some(({ id }) => id === change.id))
    throw failure(host, 'etcdserver: member not found')
  return submit(host, change).members.map(memberOf)
}

const createEndpoint = (host: string) =>
  partial<EtcdEndpoint>('EtcdEndpoint', {
    host,
    url: clientUrlOf(host),
    status: async () => statusOf(connect(host)),
    clusterVersion: async () =>
      hostNamed(stage.world, host).process?.data.database.clusterVersion || undefined,
    async members(linearizable) {
      const { data } = (linearizable ? connectToQuorum : connectToVoter)(host)
      return {
        clusterId: data.clusterId,
        answeredBy: data.memberId,
        members: data.database.members.map(memberOf),
      }
    },
    readThroughQuorum: async () => ({ revision: connectToQuorum(host).data.database.revision }),
    key: async (key, revision, { serializable } = {}) =>
      readKey(host, (serializable ? connect : connectToQuorum)(host), key, revision),
    async count(_prefix, revision = 0) {
      const { database } = connectToQuorum(host).data
      return {
        keys: keysAt(database, requireRevision(host, database, revision)).size,
        revision: database.revision,
      }
    },
    async hash(revision) {
      const { database } = connectToVoter(host).data
      const hashRevision = requireRevision(host, database, revision)
      return { hash: hashAt(database, hashRevision), hashRevision, compactRevision: database.compacted }
    },
    put: async (key, value) => submit(host, { kind: 'put', key: String(key), value: String(value) }),
    remove: async (key) => submit(host, { kind: 'delete', key: String(key) }),
    keyspace: () => keyspaceOn(host),
    usesAuth: async () => false,
    alarms: async () => [],
    async addMember([url = ''], learns) {
      const peerHost = hostAt(url)
      if (connectToQuorum(host).data.database.members.some((one) => one.peerHost === peerHost))
        throw failure(host, 'etcdserver: Peer URLs already exists')
      const member = {
        id: idOf(url, ++stage.world.serial),
        name: '',
        peerHost,
        clientHost: '',
        isLearner: learns,
      }
      return { added: memberOf(member), members: submit(host, { kind: 'add', member }).members.map(memberOf) }
    },
    removeMember: async (id) => changeMember(host, { kind: 'remove', id }),
    updateMember: async (id, [url = '']) => changeMember(host, { kind: 'update', id, peerHost: hostAt(url) }),
    promoteMember: async (id) => changeMember(host, { kind: 'promote', id }),
    async moveLeader(id) {
      const leader = connectToQuorum(host)
      if (leader.leader !== leader) throw failure(host, 'etcdserver: not leader')
      const members = processesOf(stage.world).filter((one) => one.leader === leader)
      const next = members.find((one) => one.data.memberId === id && serves(one))
      if (!next) throw failure(host, 'etcdserver: request timed out')
      takeLead(stage.world, next, members.toSpliced(members.indexOf(next), 1))
      settle(stage.world)
    },
  })

const endpoints = new Map<string, EtcdEndpoint>()

export const simulatedPool: EtcdPool = {
  cluster: (cluster) => ({
    name: cluster.name,
    hosts: hostsOf(cluster),
    endpoint: (host) => remembered(endpoints, host, () => createEndpoint(host)),
    async get(host) {
      const { data, startedMs } = connect(host)
      return `etcd_server_id{server_id="${data.memberId}"} 1\nprocess_start_time_seconds ${startedMs / 1000}\n`
    },
    readDate: async () => nowMs(),
  }),
  close() {},
}
