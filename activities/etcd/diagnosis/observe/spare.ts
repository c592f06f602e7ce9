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
