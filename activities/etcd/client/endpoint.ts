// Quorate has its own etcd client because the package etcd3 (1.1.2) does not fit. It silently retries each call three
// times, so a `memberAdd` that timed out may be committed later. It sets no deadline and cannot call one chosen member.
// It also lacks the fields that etcd 3.6 added.
import type { z } from 'zod'
import {
  addedAnswer,
  alarmsAnswer,
  doneAnswer,
  hashAnswer,
  keysAnswer,
  membershipAnswer,
  rangeAnswer,
  snapshotPart,
  statusAnswer,
  writtenAnswer,
} from './answers.ts'
import type { Alarm } from './answers.ts'
import type { CallOptions, Channel } from './channel.ts'
import type { ChangeObserver, EtcdEndpoint } from './cluster.ts'
import { EtcdError } from './errors.ts'

interface EndpointConfig {
  readonly host: string
  readonly url: string
  readonly channel: Channel
  readonly clusterVersion: EtcdEndpoint['clusterVersion']
  readonly observe?: ChangeObserver
}

/** Creates a member's client on top of a channel. */
export function etcdEndpoint(seat: EndpointConfig): EtcdEndpoint {
  const ask = asker(seat)
  const change = changer(seat)
  return {
    host: seat.host,
    url: seat.url,
    route: () => seat.channel.route(),
    clusterVersion: seat.clusterVersion,
    status: (options) => ask('Status', {}, statusAnswer, options),
    members: (linearizable, options) => ask('MemberList', { linearizable }, membershipAnswer, options),
    readThroughQuorum: (options) => ask('Range', missingKey, rangeAnswer, options),
    key: async (key, revision = 0, options) =>
      (await ask('Range', { key, limit: 1, revision }, keysAnswer, options)).kvs[0],
    count: async (prefix, revision = 0, options) => {
      const request = { ...rangeOf(prefix), revision, count_only: true }
      const counted = await ask('Range', request, rangeAnswer, { timeoutMs: 10_000, ...options })
      return { keys: counted.count, revision: counted.revision }
    },
    put: (key, value, options) => change('Put', { key, value }, writtenAnswer, options),
    remove: (key, options) => change('DeleteRange', { key }, writtenAnswer, options),
    usesAuth: (options) => refusesLogin(() => ask('Authenticate', invalidLogin, doneAnswer, options)),
    alarms: (options) => ask('Alarm', { action: 0 }, alarmsAnswer, options),
    hash: (revision, options) => ask('HashKV', { revision }, hashAnswer, { timeoutMs: 10_000, ...options }),
    async *snapshot(options) {
      const answers = seat.channel.stream('Snapshot', {}, { timeoutMs: 3_600_000, ...options })
      for await (const answer of answers) yield snapshotPart.parse(answer).blob
    },
    addMember: (peerURLs, isLearner, options) =>
      change('MemberAdd', { peerURLs, isLearner }, addedAnswer, options),
    removeMember: async (id, options) =>
      (await change('MemberRemove', { ID: decimal(id) }, membershipAnswer, options)).members,
    updateMember: async (id, peerURLs, options) =>
      (await change('MemberUpdate', { ID: decimal(id), peerURLs }, membershipAnswer, options)).members,
    promoteMember: async (id, options) =>
      (await change('MemberPromote', { ID: decimal(id) }, membershipAnswer, options)).members,
    moveLeader: async (toId, options) => {
      await change('MoveLeader', { targetID: decimal(toId) }, doneAnswer, options)
    },
    disarm: async (alarm, options) => {
      await change('Alarm', disarming(alarm), alarmsAnswer, options)
    },
    compact: async (revision, options) => {
      await change('Compact', { revision, physical: true }, doneAnswer, { timeoutMs: 30_000, ...options })
    },
    lengthenLog: async (options) => {
      await ask('Alarm', disarming({ memberId: unusedId, kind: 'NOSPACE' }), alarmsAnswer, {
        timeoutMs: changeTimeoutMs,
        ...options,
      })
    },
    defragment: async (options) => {
      await change('Defragment', {}, doneAnswer, options)
    },
    downgrade: async (action, version, options) => {
      const request = { action: downgradeNumber[action], version }
      await (action === 'validate' ? ask : change)('Downgrade', request, doneAnswer, {
        timeoutMs: changeTimeoutMs,
        ...options,
      })
    },
  }
}

/** Detects authentication. The call `AuthStatus` would need a user before 3.7, and is missing in 3.4. */
const invalidLogin = { name: '', password: '' }

/** Returns false if the login fails because authentication is disabled (etcd, `ErrAuthNotEnabled`). */
async function refusesLogin(logIn: () => Promise<unknown>): Promise<boolean> {
  try {
    await logIn()
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error
    if (error.words.includes('authentication is not enabled')) return false
    if (error.code !== 'wrongPassword') throw error
  }
  return true
}

const defaultTimeoutMs = 2000
/** Changes take longer than reads, because a quorum of the members writes them to disk. */
const changeTimeoutMs = 7000

function asker({ channel }: EndpointConfig) {
  return async <Answer extends z.ZodType>(
    method: string,
    request: object,
    answer: Answer,
    options?: CallOptions,
  ): Promise<z.output<Answer>> =>
    answer.parse(await channel.call(method, request, { timeoutMs: defaultTimeoutMs, ...options }))
}

function changer(seat: EndpointConfig) {
  const ask = asker(seat)
  return async <Answer extends z.ZodType>(
    call: string,
    request: object,
    answer: Answer,
    options?: CallOptions,
  ) => {
    const onEnd = await seat.observe?.({ host: seat.host, call, request })
    const startMs = performance.now()
    const elapsedMs = (): number => Math.round(performance.now() - startMs)
    let answered: z.output<Answer>
    try {
      answered = await ask(call, request, answer, { timeoutMs: changeTimeoutMs, ...options })
    } catch (error) {
      await onEnd?.({ ms: elapsedMs(), error })
      throw error
    }
    await onEnd?.({ ms: elapsedMs() })
    return answered
  }
}

/** A key that no client writes: one zero byte. Only the fact that the quorum answers matters. */
const missingKey = { key: Buffer.from([0]), limit: 1, count_only: true }

/** Returns the range of all keys with a prefix. It ends at the prefix with its last byte incremented. */
function rangeOf(prefix: Uint8Array) {
  const last = prefix.findLastIndex((byte) => byte < 0xff)
  const end = Buffer.from(prefix.subarray(0, last + 1))
  if (last >= 0) end[last] = (end[last] ?? 0) + 1
  const all = Buffer.from([0])
  return { key: prefix.length === 0 ? all : prefix, range_end: last < 0 ? all : end }
}

/** An ID that no member has, so it has no alarm. */
const unusedId = '1'

const alarmNumber = { NONE: 0, NOSPACE: 1, CORRUPT: 2, UNKNOWN: 0 } as const

const downgradeNumber = { validate: 0, enable: 1, cancel: 2 } as const

function disarming({ memberId, kind }: Alarm) {
  return { action: 2, memberID: decimal(memberId), alarm: alarmNumber[kind] }
}

function decimal(hexId: string): string {
  return BigInt(`0x${hexId}`).toString()
}
