import { type QuorumVerdict, unasked } from '../../quorum/guards/quorum-lost.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { attempt } from '../../../common/failure.ts'
import { problemsOf } from '../../../common/problems.ts'
import { checkCertificateFiles } from '../../config/files/certificates.ts'
import { readSettings } from '../../config/files/settings-on-host.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { checkNextStart } from '../start/next-start.ts'
import { findingText } from '../start/start-finding.ts'
import { readMatchOutlook } from '../../config/binaries/match.ts'
import type { ObservedHost } from './observation.ts'

/**
 * Finds what a spare lacks that no run would supply. Runs take a member as the model for missing binaries and a missing
 * configuration, so the spare is compared with a member.
 */
export async function examineSpare(
  target: EtcdHost,
  spare: ObservedHost,
  hosts: readonly ObservedHost[],
): Promise<ObservedHost> {
  const { setup, member, leftOut, failed } = spare
  if (member !== '' || leftOut || !setup?.hasBinaries || failed?.service || failed?.settings) return spare
  const [lacksEtcd, lacksConfig] = [spare.version === '', !setup.config?.size]
  if (!lacksEtcd && !lacksConfig) return spare
  const unchecked = (why: string) => ({
    ...spare,
    unknown: [...spare.unknown, `Could not check the spare ${spare.host}: ${why}`],
  })
  const from = hosts.find(
    (host) => host.member !== '' && host.version !== '' && host.setup?.config?.size,
  )?.host
  if (from === undefined) return unchecked('no member could be read for comparison.')
  const { cluster, context } = target
  const [outlook, others] = await Promise.all([
    lacksEtcd ? readMatchOutlook(context, { cluster: cluster.name, host: spare.host, from }) : undefined,
    attempt(async () =>
      lacksConfig ? findMissingPrerequisites(target, etcdHost({ cluster, host: from }, context)) : [],
    ),
  ])
  if ('why' in others) return unchecked(others.why)
  if (outlook?.answer.is === 'unknown')
    return { ...unchecked(outlook.answer.why), spareProblems: others.value }
  return { ...spare, spareProblems: problemsOf(outlook?.answer, others.value) }
}

async function findMissingPrerequisites(to: EtcdHost, from: EtcdHost): Promise<readonly string[]> {
  const { cluster, context } = to
  const model = (await readSettings(from.remote, from.layout)) ?? new Map<string, string>()
  const [certificates, findings] = await Promise.all([
    checkCertificateFiles(cluster, { to, own: undefined, from, model }, (name) => context.host(name)),
    checkNextStart(context, { cluster: cluster.name, host: to.name }),
  ])
  const lasting = findings.filter(
    ({ kind, severity }) => severity === 'breaks' && (kind === 'service' || kind === 'closed'),
  )
  return [...certificates, ...lasting.map(findingText)]
}

/** Withdraws the verdict that quorum is lost if the cluster has a leader on a spare, as after a move by hand. */
export async function withSpares(
  { context, cluster }: ClusterScope,
  verdict: QuorumVerdict,
  hosts: readonly ObservedHost[],
): Promise<QuorumVerdict> {
  if (!verdict.recoverable) return verdict
  const ids = hosts.flatMap(({ member, clusterId }) => (member !== '' && clusterId) || [])
  const running = hosts.filter(
    ({ member, leftOut, service }) => member === '' && !leftOut && service === 'running',
  )
  const led = await Promise.all(
    running.map(async ({ host }) => {
      const status = await ifAnswered(
        context.cluster(cluster.name).endpoint(host).status({ signal: context.signal }),
      )
      return status && status.leader !== '0' && (ids.length === 0 || ids.includes(status.clusterId))
        ? host
        : []
    }),
  )
  const names = led.flat().join(', ')
  if (names === '') return verdict
  return unasked(
    verdict.voters,
    `etcd on ${names} has a leader, but the inventory lists that host as a spare. If a member was moved or added there, correct the inventory. Otherwise stop etcd there.`,
  )
}
