import { randomBytes } from 'node:crypto'
import { PassThrough } from 'node:stream'
import { timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import { shellScript } from '../../common/shell-script.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { connectFrom, pipeTo } from '../../host/ssh/streams.ts'
import { readLogin } from '../backup/etcdctl-access.ts'
import { hostFiles, readWhole } from '../backup/files.ts'
import { type SnapshotFacts, snapshotFacts } from '../backup/snapshot-script.ts'
import { type Channel, openChannel } from '../client/channel.ts'
import type { EtcdEndpoint } from '../client/cluster.ts'
import { etcdEndpoint, disarming } from '../client/endpoint.ts'
import { EtcdError } from '../client/errors.ts'
import { layoutOn } from '../client/look-up.ts'
import { tokenKeeper, withToken } from '../client/token.ts'
import type { MemberDialer } from '../client/way.ts'
import { receivedDirectory } from './received-copies.ts'
import type { Alarm } from '../client/answers.ts'
import { AlarmAction } from 'etcd3'
import { memberOn } from '../../common/look-up.ts'
import { clientUrl } from '../../../dsl/etcd/layout.ts'

/** A temporary etcd started from a snapshot. It is not a cluster member, so changes to it are not audited. */
export interface ScratchEtcd {
  readonly endpoint: EtcdEndpoint
  /** A time before etcd started. */
  readonly startedMs: number
  /** True if the data has authentication enabled and etcd rejects the inventory's user or password. */
  refusesLogin(): Promise<boolean>
  /** Saves a snapshot to `result` and stops etcd. */
  save(): Promise<SnapshotFacts>
  /** Stops etcd, and flushes the data directory if it is a member's. */
  stop(): Promise<void>
  raise(alarm: Alarm): Promise<void>
}

export interface ScratchRequest {
  readonly cluster: Cluster
  readonly host: string
  /** Path of an unpacked snapshot on that host, or the data directory of a stopped single-member cluster. */
  readonly path: string
  readonly result?: string
  /** Raises the revision of a snapshot, and marks all earlier revisions as compacted. */
  readonly bump?: number
}

export const scratchLimitMs = 4 * 60 * 60_000

/** Starts etcd on a host's loopback and connects over SSH. etcd stops when the call, connection or worker ends. */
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
  const own = path === layout.dataDir ? [clientUrl(layout), layout.walDir ?? ''] : ['', '']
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
  const input = new PassThrough()
  input.write(`${await readLogin(cluster)}\n`)
  let [printed, onReady] = ['', (_line: readonly string[]): void => undefined]
  const ready = new Promise<readonly string[]>((resolve) => (onReady = resolve))
  const onStdout = (chunk: Buffer): void => {
    const line = /^ready (\S+) (.*)\n/m.exec((printed += chunk.toString()))
    if (line) onReady(line.slice(1))
  }
  const argv = ['sh', '-c', script, 'scratch', ...words]
  const running = pipeTo(host, 'commands for a temporary etcd', argv, () => input, context.signal, onStdout)
  const ended = running.then(({ code, stderr }) => {
    if (code !== 0)
      throw new ActionError(`The temporary etcd on ${name} failed: ${redactedEnd(stderr.trim(), 600)}`)
    return []
  })
  let channel: Channel | undefined
  try {
    const [url = '', keys = ''] = await Promise.race([ready, ended])
    const opened = (channel = await channelTo(context, cluster, host, { url, keys }))
    const timeouts = timeoutsOf(cluster)
    return await use({
      endpoint: etcdEndpoint({ host: name, url, channel, clusterVersion: async () => undefined, timeouts }),
      async refusesLogin() {
        const login = keeperOf(cluster)?.renew(opened, undefined, { timeoutMs: timeouts.patient })
        const refusal = await login?.catch((error: unknown) => error)
        return refusal instanceof EtcdError && refusal.code === 'wrongPassword'
      },
      startedMs,
      async raise(alarm) {
        await opened.call(
          'Alarm',
          { ...disarming(alarm), action: AlarmAction.Activate },
          { timeoutMs: timeouts.write },
        )
      },
      async stop() {
        input.end()
        await ended
      },
      async save() {
        input.end('save\n')
        await ended
        return snapshotFacts(printed.split('\n'), name)
      },
    })
  } finally {
    channel?.close()
    input.end()
    await ended.catch(() => undefined)
  }
}

const keeperOf = ({ name, auth }: Cluster) => auth && tokenKeeper(name, auth, () => [])

/** Opens a channel to the temporary etcd. With `keys`, server and client share one certificate, issued to `root`. */
async function channelTo(
  { signal }: ActionContext,
  cluster: Cluster,
  host: RemoteHost,
  { url, keys }: Readonly<Record<'url' | 'keys', string>>,
): Promise<Channel> {
  const port = Number(new URL(url).port)
  const connect: MemberDialer['connect'] = async () => {
    const reached = await connectFrom(host, { address: '127.0.0.1', port }, 15_000)
    return 'why' in reached ? { silence: reached.silence, fromHost: reached.why } : reached
  }
  const target = { host: host.name, way: { connect, connectFromHost: connect, noteAnswer: () => undefined } }
  if (keys === '') {
    const [channel, keeper] = [openChannel({ ...target, url }), keeperOf(cluster)]
    return keeper ? withToken(channel, keeper) : channel
  }
  const read = (file: string) => readWhole(hostFiles(host, signal), `${keys}/${file}`, 65_536)
  const [cert, key] = await Promise.all([read('crt'), read('key')])
  const material = { ca: cert, cert, key }
  return openChannel({ ...target, url: `https://root:${port}`, tls: async () => material })
}

const script = shellScript('etcd/restore/scratch.sh')
