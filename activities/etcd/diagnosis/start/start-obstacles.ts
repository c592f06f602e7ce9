import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { attempt } from '../../../common/failure.ts'
import { findUnbindable } from '../../access/host/bindable.ts'
import { checkCertificateFiles } from '../../config/files/certificates.ts'
import { settingsIn } from '../../config/files/config-file.ts'
import { planConfig } from '../../config/files/config-plan.ts'
import { initialClusterText } from '../../config/files/member-settings.ts'
import { findPeerUrls } from '../../config/files/member-urls.ts'
import { findMissingCertificates } from '../../config/files/pod-certificates.ts'
import { configWritable } from '../../config/files/preconditions.ts'
import { readSettings } from '../../config/files/settings-on-host.ts'
import { checkNextStart } from './next-start.ts'
import { findingText, type StartFindingKind } from './start-finding.ts'
import { listenFlags } from './judge-next-settings.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { savedHost, type SavedSettings } from '../../config/files/saved-settings.ts'

interface StartRequest {
  readonly member: string
  /** The host whose configuration is used as the template. */
  readonly from: string
  /** Settings from a backup, which replace that template. */
  readonly saved?: SavedSettings | undefined
  readonly to: string
  readonly canListen: boolean
  /** False if the etcd binary will only be installed on the host later. */
  readonly hasProgram: boolean
}

/** Returns the reasons why a member would fail to start on its new host. */
export async function findStartObstacles(
  cluster: Cluster,
  asked: StartRequest,
  context: ActionContext,
): Promise<Record<'certificates' | 'configuration', readonly string[]>> {
  const to = etcdHost({ cluster, host: asked.to }, context)
  const { saved } = asked
  const from = saved ? savedHost(saved, to) : etcdHost({ cluster, host: asked.from }, context)
  const [own, model = new Map<string, string>()] = await Promise.all([
    readSettings(to.remote, to.layout),
    saved ? new Map(Object.entries(saved.settings)) : readSettings(from.remote, from.layout),
  ])
  const areMade = await findMissingCertificates(to, own ?? model)
  const certificates = areMade
    ? []
    : await checkCertificateFiles(
        cluster,
        { to, own, from, model },
        (name) => (name === to.name ? to : from).remote,
      )
  const ignored = [
    ...(areMade || certificates.length > 0 ? (['certificate'] as const) : []),
    ...(asked.hasProgram ? [] : (['program', 'refused-setting'] as const)),
  ]
  return { certificates, configuration: await configurationObstacles(to, asked, ignored) }
}

/** Checks the planned configuration. `ignored` lists findings that are reported elsewhere or that the run fixes. */
async function configurationObstacles(
  { remote, layout, cluster, context }: EtcdHost,
  { member, from, saved, to, canListen }: StartRequest,
  ignored: readonly StartFindingKind[],
): Promise<readonly string[]> {
  const planned = await attempt(async () => {
    const peerUrls = await findPeerUrls(context, cluster, { from, host: to })
    const config = {
      member,
      host: to,
      from,
      saved,
      initialCluster: initialClusterText({ [member]: peerUrls }),
    }
    return planConfig(cluster, { ...config, state: 'existing', settings: {} }, context)
  })
  if ('why' in planned) return [planned.why]
  const { format, text } = planned.value
  const settings = settingsIn(format, text)
  const urls = listenFlags.flatMap((flag) => settings.get(flag)?.split(',') ?? [])
  const addresses = urls.flatMap((url) => /^https?:\/\/(.*:\d+)$/.exec(url)?.[1] ?? [])
  const where = { cluster: cluster.name, host: to }
  const [unbound, findings, writable] = await Promise.all([
    canListen ? findUnbindable(remote, layout.binDir, addresses) : [],
    checkNextStart(context, where, { config: { text, member } }),
    configWritable.check(where, context),
  ])
  // The run lifts the fence and supplies the data. The configuration may be the unit or the start script itself.
  const skipped = new Set([
    ...ignored,
    'fence',
    'permission',
    'log-deleted',
    ...(format === 'unit' || format === 'script' ? ['service', 'program'] : []),
  ])
  const counted = findings.filter(({ kind, severity }) => severity !== 'changes' && !skipped.has(kind))
  return [
    ...(writable.is === 'yes' ? [] : [writable.why]),
    ...counted.map(findingText),
    ...unbound.map(
      ({ address, why }) =>
        `etcd on ${to} cannot listen on ${address} (${why}). Correct the listen URLs in ${layout.config.path} on that host or on ${from}.`,
    ),
  ]
}
