import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { attempt } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { findUnbindable } from '../../host/inspect/bindable.ts'
import { checkCertificateFiles } from '../config/certificates.ts'
import { settingsIn } from '../config/config-file.ts'
import { planConfig } from '../config/config-plan.ts'
import { initialClusterText } from '../config/member-settings.ts'
import { findPeerUrls } from '../config/member-urls.ts'
import { findMissingCertificates } from '../config/pod-certificates.ts'
import { configWritable } from '../config/preconditions.ts'
import { readSettings } from '../config/settings-on-host.ts'
import { checkNextStart } from './next-start.ts'
import { findingText, type StartFindingKind } from './start-finding.ts'

interface StartRequest {
  readonly member: string
  /** The host whose configuration is used as the template. */
  readonly from: string
  readonly to: string
  readonly canListen: boolean
  /** False if the etcd binary will only be installed on the host later. */
  readonly hasProgram: boolean
}

/** Returns the reasons why a member would fail to start on its new host, as sentences. */
export async function findStartObstacles(
  cluster: Cluster,
  asked: StartRequest,
  context: ActionContext,
): Promise<Record<'certificates' | 'configuration', readonly string[]>> {
  const placeOf = (name: string) => ({ name, layout: layoutOn(cluster, name) })
  const hostNamed = (name: string) => context.host(name)
  const [to, from] = [placeOf(asked.to), placeOf(asked.from)]
  const [own, settings] = await Promise.all(
    [to, from].map(({ name, layout }) => readSettings(hostNamed(name), layout)),
  )
  const areMade = await findMissingCertificates(cluster, to.name, own ?? settings ?? new Map(), hostNamed)
  const certificates = areMade
    ? []
    : await checkCertificateFiles({ cluster, to, own, model: { of: from, settings } }, hostNamed)
  const ignored = [
    ...(areMade || certificates.length > 0 ? (['certificate'] as const) : []),
    ...(asked.hasProgram ? [] : (['program', 'refused-setting'] as const)),
  ]
  return { certificates, configuration: await configurationObstacles(cluster, asked, ignored, context) }
}

/** Checks the planned configuration. `ignored` lists findings that are reported elsewhere or that the run fixes. */
async function configurationObstacles(
  cluster: Cluster,
  { member, from, to, canListen }: StartRequest,
  ignored: readonly StartFindingKind[],
  context: ActionContext,
): Promise<readonly string[]> {
  const layout = layoutOn(cluster, to)
  const planned = await attempt(async () => {
    const initialCluster = initialClusterText({
      [member]: await findPeerUrls(context, cluster, { from, host: to }),
    })
    return planConfig(
      cluster,
      { member, host: to, from, initialCluster, state: 'existing', settings: {} },
      context,
    )
  })
  if ('why' in planned) return [planned.why]
  const { format, text } = planned.value
  const settings = settingsIn(format, text)
  const urls = listenFlags.flatMap((flag) => settings.get(flag)?.split(',') ?? [])
  const addresses = urls.flatMap((url) => /^https?:\/\/(.*:\d+)$/.exec(url)?.[1] ?? [])
  const where = { cluster: cluster.name, host: to }
  const [unbound, findings, writable] = await Promise.all([
    canListen ? findUnbindable(context.host(to), layout.binDir, addresses) : [],
    checkNextStart(context, where, { config: { text, member } }),
    configWritable.check(where, context),
  ])
  // The run lifts the fence and supplies the data. The configuration may be the unit or the start script itself.
  const skipped = new Set([
    ...ignored,
    'fence',
    'permission',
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

const listenFlags = [
  'listen-peer-urls',
  'listen-client-urls',
  'listen-client-http-urls',
  'listen-metrics-urls',
]
