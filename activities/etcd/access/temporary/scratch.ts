import { randomBytes } from 'node:crypto'
import { PassThrough } from 'node:stream'
import { type AllTimeouts, timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../../common/failure.ts'
import { redactedEnd } from '../../../common/redact/secrets.ts'
import { shellScript } from '../../../common/shell-script.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { connectFrom, pipeTo } from '../../../host/ssh/streams.ts'
import { type SnapshotFacts, snapshotFacts } from '../database/snapshot-script.ts'
import { type Channel, openChannel } from '../client/channel.ts'
import type { EtcdEndpoint } from '../client/cluster.ts'
import { etcdEndpoint, disarming } from '../client/endpoint.ts'
import { EtcdError } from '../client/errors.ts'
import { isTransient } from '../client/repeat.ts'
import { layoutOn } from '../client/look-up.ts'
import { tokenKeeper } from '../client/token.ts'
import type { MemberDialer } from '../client/way.ts'
import type { Alarm } from '../client/answers.ts'
import { AlarmAction } from 'etcd3'
import { memberOn } from '../../../common/look-up.ts'
import { type AddedLog, readAddedLog } from './added-log.ts'
import {
  certificateLines,
  createOneTimeCertificate,
  type OneTimeCertificate,
} from './one-time-certificate.ts'
import { type GrantedLeases, readGrantedLeases } from './granted-leases.ts'
import { leaseChannel } from './lease-channel.ts'
import { patientChannel } from './patient-channel.ts'
import { discardedAdvice, inPlaceAdvice, whyUnproven } from './proof.ts'
import { findScratch, receivedDirectory } from '../host/places.ts'
import { clientUrl, type EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** A temporary etcd started from a snapshot. It is not a cluster member, so changes to it are not audited. */
export interface ScratchEtcd {
  readonly endpoint: EtcdEndpoint
  /** A time before etcd started. */
  readonly startedMs: number
  /** True if the data has authentication enabled and etcd rejects the inventory's user or password. */
  refusesLogin(): Promise<boolean>
  /** Stops etcd, and saves a snapshot to `result` if nobody else has written to it. */
  save(): Promise<SnapshotFacts>
  /** Stops etcd, and flushes the data directory if it is a member's. */
  stop(): Promise<void>
  raise(alarm: Alarm): Promise<void>
  /** Returns the TTL that each lease was granted with; undefined if it has just expired. Renews the leases. */
  readLeases(): Promise<GrantedLeases>
}

export interface ScratchRequest {
  readonly cluster: Cluster
  readonly host: string
  /** Path of an unpacked snapshot on that host, or the data directory that `survivor.force` has changed in this run. */
  readonly path: string
  readonly result?: string
  /** Raises the revision of a snapshot, and marks all earlier revisions as compacted. */
  readonly bump?: number
}

export const scratchLimitMs = 4 * 60 * 60_000

/**
 * Starts etcd on a host's loopback and connects over SSH. etcd stops when the call, connection or worker ends. Throws
 * `ActionError` instead of returning a result if anyone else has written to it.
 */
export async function withScratchEtcd<Result>(
  context: ActionContext,
  { cluster, host: name, path, result = '', bump }: ScratchRequest,
  use: (scratch: ScratchEtcd) => Promise<Result>,
): Promise<Result> {
  const [host, layout, startedMs] = [context.host(name), layoutOn(cluster, name), Date.now()]
  // The etcd from an earlier attempt may still be cleaning up.
  const work = `${receivedDirectory(host, context)}.scratch/${randomBytes(6).toString('hex')}`
  // The resulting snapshot must list a member of the cluster.
  const member = memberOn(cluster, name) ?? Object.keys(cluster.members)[0] ?? ''
  const isInPlace = path === layout.dataDir
  const own = isInPlace ? [clientUrl(layout), layout.walDir ?? ''] : ['', '']
  const words = [
    layout.binDir,
    `${work}.pid`,
    String(scratchLimitMs / 1000),
    path,
    work,
    member,
    result,
    ...own,
    String(bump ?? ''),
  ]
  const { logs, next } = isInPlace
    ? await originOfMember(context, host, layout)
    : { logs: { log: `${work}/data/member/wal`, source: '' }, next: discardedAdvice }
  const certificate = await createOneTimeCertificate()
  const input = new PassThrough()
  input.write(certificateLines(certificate))
  let [printed, onOutput] = ['', (): void => undefined]
  const onStdout = (chunk: Buffer): void => {
    printed += chunk.toString()
    onOutput()
  }
  const argv = ['sh', '-c', script, 'scratch', ...words]
  const running = pipeTo(host, 'commands for a temporary etcd', argv, () => input, context.signal, onStdout)
  const ended = running.then(({ code, stderr }) => {
    if (code !== 0)
      throw new ActionError(`The temporary etcd on ${name} failed: ${redactedEnd(stderr.trim(), 600)}`)
    return ''
  })
  /** Waits for a line of the script, and returns what follows its first word. */
  const lineWith = (word: 'ready' | 'stopped') => {
    const found = new Promise<string>((resolve) => {
      onOutput = () => {
        const line = new RegExp(`^${word} ?(.*)\n`, 'm').exec(printed)
        if (line) resolve(line[1] ?? '')
      }
    })
    return Promise.race([found, ended])
  }
  let channel: Channel | undefined
  try {
    const url = await lineWith('ready')
    const [sent, tag, timeouts] = [new Map<string, number>(), context.run.key, timeoutsOf(cluster)]
    const opened = (channel = patientChannel(
      channelTo(host, url, certificate, timeouts, context.signal),
      sent,
      tag,
      timeouts,
    ))
    const endpoint = etcdEndpoint({
      host: name,
      url,
      channel,
      clusterVersion: async () => undefined,
      timeouts,
    })
    const options = { signal: context.signal, timeoutMs: timeouts.patient }
    const readIndex = async () => (await endpoint.status(options)).raftIndex
    const earlier = { index: isInPlace ? await readIndex() : 0, kinds: earlierKinds, tag }
    /** Reads the log after `finish`, which may stop etcd. */
    const prove = async (finish?: () => Promise<unknown>) => {
      const [through, mayUseAuth] = await Promise.all([readIndex(), endpoint.usesAuth(options)])
      await finish?.()
      const log = await readAddedLog(host, logs, context.signal)
      const seconds = (Date.now() - startedMs) / 1000
      const why = whyUnproven(log, { through, sent, earlier, mayUseAuth, seconds }, name)
      if (why !== '') throw new ActionError(`${why} ${next}`)
    }
    const end = (lastLine = '') => {
      input.end(lastLine)
      return ended
    }
    const stop = async () => {
      if (input.writableEnded) return
      // A member's data is proven in its final state. The log of a snapshot is removed when its script ends.
      await prove(isInPlace ? end : undefined)
      if (!isInPlace) await end()
    }
    const outcome = await use({
      endpoint,
      async refusesLogin() {
        const keeper = cluster.auth && tokenKeeper(cluster.name, cluster.auth, () => [])
        const login = keeper?.renew(opened, undefined, options)
        const refusal = await login?.catch((error: unknown) => error)
        return refusal instanceof EtcdError && refusal.code === 'wrongPassword'
      },
      readLeases: () => readGrantedLeases(opened, endpoint.keyspace(context.signal), options),
      startedMs,
      stop,
      async raise(alarm) {
        await opened.call('Alarm', { ...disarming(alarm), action: AlarmAction.Activate }, options)
      },
      async save() {
        await prove(() => {
          input.write('save\n')
          return lineWith('stopped')
        })
        await end('keep\n')
        return snapshotFacts(printed.split('\n'), name)
      },
    })
    await stop()
    return outcome
  } finally {
    channel?.close()
    input.end()
    await ended.catch(() => undefined)
  }
}

/**
 * Like `withScratchEtcd`, for work that changes only a copy of a snapshot. Starts again from the snapshot, once, if etcd
 * has exited or stays unresponsive.
 */
export const withRestartedScratchEtcd: typeof withScratchEtcd = (context, request, use) =>
  withScratchEtcd(context, request, use).catch((error: unknown) => {
    if (!isTransient(error) || context.signal.aborted) throw error
    context.progress({ text: 'restarting the temporary etcd' })
    return withScratchEtcd(context, request, use)
  })

/**
 * What `survivor.force` and an interrupted `survivor.leases` can have sent, besides tagged transactions. The next
 * attempt revokes every lease that it finds.
 */
const earlierKinds = ['MemberUpdate', 'Alarm', 'Compact', 'LeaseGrant', 'LeaseRevoke'] as const

/** A member's log is compared with the copy that `survivor.force` kept, so that a retry sees earlier attempts too. */
export async function originOfMember({ run }: ActionContext, host: RemoteHost, layout: EtcdLayout) {
  const kept = await findScratch(host, layout, 'before-force', run)
  const logs: AddedLog = {
    log: layout.walDir ?? `${layout.dataDir}/member/wal`,
    source: `${kept}/member/wal`,
  }
  return { kept, logs, next: inPlaceAdvice(layout.dataDir, kept) }
}

function channelTo(
  host: RemoteHost,
  url: string,
  { cert, key }: OneTimeCertificate,
  timeouts: AllTimeouts,
  signal: AbortSignal,
): Channel {
  const port = Number(new URL(url).port)
  const connect: MemberDialer['connect'] = async () => {
    const reached = await connectFrom(host, { address: '127.0.0.1', port }, timeouts.bulk, 'refused')
    return 'why' in reached ? { silence: reached.silence, fromHost: reached.why } : reached
  }
  const way = { connect, connectFromHost: connect, noteAnswer: () => undefined }
  const material = { ca: Buffer.from(cert), cert: Buffer.from(cert), key: Buffer.from(key) }
  const target = { host: host.name, way, url }
  return leaseChannel(openChannel({ ...target, timeouts, tls: async () => material }), {
    ...target,
    material,
    signal,
  })
}

const script = shellScript('etcd/access/temporary/scratch.sh')
