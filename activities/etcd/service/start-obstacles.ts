import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../action/action.ts'
import { attempt } from '../../common/failure.ts'
import { layoutOn } from '../../common/look-up.ts'
import { notBindable } from '../../host/look/bindable.ts'
import { settingsIn } from '../config/config-file.ts'
import { plannedConfig } from '../config/config-plan.ts'
import { initialClusterText } from '../config/member-settings.ts'
import { peerUrlsFor } from '../config/member-urls.ts'
import { configWritable } from '../config/preconditions.ts'
import { nextStartFindings } from './next-start.ts'
import { findingText, type StartFindingKind } from './start-finding.ts'

interface Asked {
  readonly member: string
  /** The host whose configuration is the model. */
  readonly from: string
  readonly to: string
  readonly canListen: boolean
  /** Findings that are reported elsewhere, or that the run removes. */
  readonly ignored: readonly StartFindingKind[]
}

/** Returns the reasons why etcd would not start on a host with its planned configuration, one sentence each. */
export async function startObstacles(
  cluster: Cluster,
  { member, from, to, canListen, ignored }: Asked,
  context: ActionContext,
): Promise<readonly string[]> {
  const layout = layoutOn(cluster, to)
  const planned = await attempt(async () => {
    const initialCluster = initialClusterText({
      [member]: await peerUrlsFor(context, cluster, { from, host: to }),
    })
    return plannedConfig(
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
    canListen ? notBindable(context.host(to), layout.binDir, addresses) : [],
    nextStartFindings(context, where, { config: { text, member } }),
    configWritable.check(where, context),
  ])
  // The run lifts the fence and brings the data. The configuration may be the unit or the start script itself.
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
        `etcd on ${to} cannot listen on ${address} (${why}). Correct the listen URLs in ${layout.config.path} there or on ${from}.`,
    ),
  ]
}

const listenFlags = [
  'listen-peer-urls',
  'listen-client-urls',
  'listen-client-http-urls',
  'listen-metrics-urls',
]
