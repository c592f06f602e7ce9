import { z } from 'zod'
import { memberStopped } from '../../../../dsl/inventory/cluster-model.ts'
import { allOf } from '../../../common/answer.ts'
import { ActionError } from '../../../common/failure.ts'
import { memberOn } from '../../../common/look-up.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { defineAction, type Precondition } from '../../../engine/action/action.ts'
import { findBandwidth } from '../../backup/snapshots/bandwidth.ts'
import { loginReadable } from '../../backup/snapshots/etcdctl-access.ts'
import { keepSnapshot } from '../../backup/snapshots/keep-snapshot.ts'
import { backupSource, canTakeOn, recipientsValid } from '../../backup/take/preconditions.ts'
import { tagOf, takeSnapshot } from '../../backup/snapshots/snapshot.ts'
import { findBackups } from '../../backup/snapshots/store.ts'
import { stoppedLocation } from '../../backup/snapshots/destinations.ts'
import type { EndpointStatus } from '../../access/client/answers.ts'
import { compareHashes } from '../../access/client/compare-hashes.ts'
import { asEtcdError, EtcdError } from '../../access/client/errors.ts'
import { endpointOn } from '../../backup/history/served.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { isRejection } from '../../quorum/status/serving.ts'
import { examineSilent } from '../../quorum/status/silent-member.ts'
import { stopMember } from '../../operations/service/actions.ts'
import { jobStorable, onHosts, serviceManagerRight } from '../../operations/service/preconditions.ts'

const sourcesUsable: Precondition<{ readonly cluster: string; readonly hosts: readonly string[] }> = {
  name: backupSource.name,
  requires: 'The leader of each cluster that is serving has etcdctl and enough free space for a snapshot.',
  inputs: ['cluster', 'hosts'],
  check: async ({ cluster, hosts }, context) => {
    const serving = await waitForAll(hosts.map((host) => readServing(etcdHost({ cluster, host }, context))))
    return allOf(
      await Promise.all(sourcesAmong(serving.flat()).map(({ host }) => canTakeOn(host, host.name))),
    )
  },
}

export const serviceStopServing = defineAction({
  name: 'service.stopServing',
  title: 'back up and stop every cluster on the hosts',
  doc: "Stops etcd on several hosts, whether they run a healthy cluster, an unhealthy one or several. The quorum guard does not apply. Instead, it first takes a verified snapshot of each cluster that is serving, and of each follower whose data may differ from its leader's, and stops nothing if that fails. The snapshots are encrypted like backups. They stay in backups/stopped in the host's work directory, where no recovery chooses them by itself and pruning does not remove them.",
  effect: 'disrupt',
  needs: ['api', 'host', 'process'],
  service: 'stops',
  needsNoMajority: true,
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster that the hosts belong to'),
    hosts: z.array(z.string()).min(1).describe('The hosts to stop etcd on'),
  }),
  output: z.strictObject({ backups: z.array(z.string()).describe('The snapshots, as HOST:PATH') }),
  example: { cluster: 'demo', hosts: ['host-1', 'host-2', 'host-3'] },
  timeoutMs: 2 * 60 * 60_000,
  preconditions: [
    recipientsValid,
    loginReadable,
    sourcesUsable,
    ...[serviceManagerRight, jobStorable].map(onHosts),
  ],
  harm: () => ({ kind: 'outage' }),
  predict: ({ hosts }, model) => hosts.reduce(memberStopped, model),
  run: async ({ cluster, hosts: names }, context) => {
    // The snapshots' jobs must not have the same keys as those of the stops.
    const saving = { ...context, step: `${context.step}/backup` }
    const hosts = names.map((host) => etcdHost({ cluster, host }, saving))
    const readSaved = async () => {
      const { backups } = await findBackups(context, cluster, hosts.map(placeOn))
      return backups.filter(({ manifest, present }) => present && manifest.run === context.run.id)
    }
    const [saved, serving] = await Promise.all([
      readSaved(),
      waitForAll(hosts.map((host) => readServing(host))),
    ])
    const all = serving.flat()
    const sources = sourcesAmong(all)
    const differing = await waitForAll(sources.map((source) => findDiffering(source, all)))
    const unsaved = [...new Set([...sources, ...differing.flat()])].filter(
      ({ host }) => !saved.some((one) => one.host === host.name),
    )
    await waitForAll(unsaved.map(save))
    await waitForAll(names.map((host) => stopMember({ cluster, host, alone: true }, context)))
    return { backups: (await readSaved()).map(({ host, path }) => `${host}:${path}`) }
  },
})

const placeOn = ({ remote }: EtcdHost) => stoppedLocation(remote)

interface Serving {
  readonly host: EtcdHost
  readonly status: EndpointStatus
}

/** Returns the host's etcd if it is serving. Throws if it may be serving but cannot be backed up. */
async function readServing(host: EtcdHost, retries = 2): Promise<readonly Serving[]> {
  const { name, context } = host
  const status = await endpointOn(host).status({ signal: context.signal }).catch(asEtcdError)
  if (!(status instanceof EtcdError)) {
    // A cluster with a CORRUPT alarm serves no keys. Source: etcd, `applierV3Corrupt`.
    const isCorrupt = status.alarms.some(({ kind }) => kind === 'CORRUPT')
    return status.leader === '0' || status.isLearner || isCorrupt ? [] : [{ host, status }]
  }
  if (status.code === 'noLeader') return []
  if (!isRejection(status) && (await examineSilent(host, { member: 'etcd', host: name })).state !== 'alive')
    return []
  // A member that is being restarted accepts connections for a moment.
  if (retries > 0) return readServing(host, retries - 1)
  throw new ActionError(`etcd on ${name} cannot be backed up, so nothing was stopped: ${status.message}`)
}

/** Returns every leader, even if several have the same IDs, and the followers whose leader is on another host. */
function sourcesAmong(all: readonly Serving[]): readonly Serving[] {
  const leaders = all.filter(({ status }) => status.leader === status.memberId)
  return [...leaders, ...all.filter((one) => !leaders.some((leader) => follows(one, leader)))]
}

const follows = ({ status }: Serving, { status: leader }: Serving): boolean =>
  status.leader === leader.memberId && status.clusterId === leader.clusterId

/**
 * Returns the followers that are not proven to have the leader's data. Members that started empty keep their own writes
 * when they follow an old member, because Raft takes entries with equal indexes and terms to be equal.
 */
async function findDiffering(leader: Serving, all: readonly Serving[]): Promise<readonly Serving[]> {
  const followers = all.filter((one) => one !== leader && follows(one, leader))
  if (followers.length === 0) return []
  const { name, cluster, context } = leader.host
  const holders = [leader, ...followers].map(({ host }) => ({ member: host.name, host: host.name }))
  const { outcome, byMember } = await compareHashes(context.cluster(cluster.name), holders, {
    signal: context.signal,
  })
  const hash = outcome === 'unknown' ? undefined : byMember[name]
  return followers.filter(({ host }) => hash === undefined || byMember[host.name] !== hash)
}

async function save({ host, status }: Serving): Promise<void> {
  const { name, cluster, context } = host
  const { clusterId, memberId, version, dbSizeBytes } = status
  const place = placeOn(host)
  const bytesPerSecond = await findBandwidth(context, cluster)
  const asked = {
    ...place,
    cluster,
    from: name,
    tag: tagOf(context),
    dbSizeBytes,
    bytesPerSecond,
    mayLag: true,
  }
  const taken = await takeSnapshot(context, asked)
  const source = { clusterId, memberId, version, member: memberOn(cluster, name) ?? name }
  await keepSnapshot(host, [place], { from: name, taken, bytesPerSecond, source, memberHosts: [] })
}
