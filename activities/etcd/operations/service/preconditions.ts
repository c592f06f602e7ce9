import type { ActionContext, Precondition } from '../../../engine/action/action.ts'
import { allOf, type Answer, yes } from '../../../common/answer.ts'
import { checkAsPrecondition } from '../../../common/answer-of.ts'
import { attempt } from '../../../common/failure.ts'
import { memberOn } from '../../../common/look-up.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { canStoreJob } from '../../../host/inspect/work-directory.ts'
import { EtcdError } from '../../access/client/errors.ts'
import { asChanges } from '../../config/files/config-plan.ts'
import { readServiceFacts } from '../../access/managers/proof.ts'
import { refuseStaticPod } from '../../access/managers/static-pod.ts'
import { systemdUnitOf } from '../../access/managers/systemd.ts'
import { outsideUnit } from '../../diagnosis/start/judge-next-start.ts'
import { isStartSound, checkNextStart, findRunElsewhere } from '../../diagnosis/start/next-start.ts'
import type { StartFinding } from '../../diagnosis/start/start-finding.ts'
import { readStartSources } from '../../config/files/start-sources.ts'
import { etcdHost, type OnHost, type EtcdHost } from '../../access/host/etcd-host.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

export const serviceManagerRight: Precondition<OnHost> = {
  name: 'service-manager-right',
  requires:
    'If the kubelet runs etcd on the host, the inventory specifies the kubelet as the service manager.',
  inputs: ['cluster', 'host'],
  check: async (where, context) => {
    const { remote: host, layout } = etcdHost(where, context)
    return checkAsPrecondition(() => refuseStaticPod(host, layout))
  },
}

export const jobStorable: Precondition<OnHost> = {
  name: 'job-storable',
  requires: 'The work directory of the host is writable, and its disk is not full.',
  inputs: ['cluster', 'host'],
  failsEarly: true,
  check: (where, context) => canStoreJob(etcdHost(where, context).remote),
}

/** Turns a single-host precondition into one that checks several hosts. */
export function onHosts(
  precondition: Precondition<OnHost>,
): Precondition<{ readonly cluster: string; readonly hosts: readonly string[] }> {
  return {
    ...precondition,
    inputs: ['cluster', 'hosts'],
    check: async ({ cluster, hosts }, context) =>
      allOf(await waitForAll(hosts.map((host) => precondition.check({ cluster, host }, context)))),
  }
}

const changeTheFiles = [
  'etcd.config.set',
  'etcd.config.restore',
  'etcd.certificates.put',
  'etcd.certificates.restore',
  'etcd.binary.match',
  'etcd.binary.switch',
  'etcd.binary.restore',
]
const changeTheStart = [...changeTheFiles, 'etcd.config.write', 'service.enable']

const soundStart =
  "Nothing on the host would break the next start of etcd. The configuration does not contain force-new-cluster or any setting that etcd rejects. The configured name, directories and ports match the member's. No file is missing, unreadable or expired. etcd is not fenced, and its unit is neither masked nor changed."

type Part = 'service' | 'files' | 'rest'

/**
 * Classifies a finding by what can fix it. Writing a member's configuration does not fix the service or the files that
 * the configuration refers to, so both can be checked at the start of a run.
 */
function partOf({ kind, setting }: StartFinding, { config }: EtcdLayout): Part {
  if (config.format === 'unit' || config.format === 'script') return 'rest'
  if (kind === 'service' || (kind === 'force-new-cluster' && setting?.where !== config.path)) return 'service'
  // A static pod's certificates are generated when its manifest is written.
  if (kind === 'program' || (kind === 'certificate' && config.format !== 'manifest')) return 'files'
  return kind === 'refused-setting' && !/^(name|initial-.*|.*-urls)$/.test(setting?.flag ?? '')
    ? 'files'
    : 'rest'
}

const startsWith =
  (part: Part): Precondition<OnHost>['check'] =>
  async (where, context) => {
    const target = etcdHost(where, context)
    const findings = await checkNextStart(context, { cluster: where.cluster, host: where.host })
    const answer = isStartSound(findings.filter((finding) => partOf(finding, target.layout) === part))
    return answer.is === 'yes' || (await runsAlready(target)) ? yes : answer
  }

export const restartSound: Precondition<OnHost> = {
  name: 'next-start-sound',
  requires: soundStart,
  inputs: ['cluster', 'host'],
  establishedBy: changeTheStart,
  check: async (where, context) => isStartSound(await checkNextStart(context, where, { stops: true })),
}

/** Preconditions for starting etcd. */
export const startPreconditions: readonly Precondition<OnHost>[] = [
  serviceManagerRight,
  jobStorable,
  {
    name: 'service-installed',
    requires:
      'The service manager on the host can start etcd and does not add force-new-cluster to its configuration.',
    inputs: ['cluster', 'host'],
    check: startsWith('service'),
  },
  {
    name: 'start-files-sound',
    requires:
      'The etcd binary runs and accepts the configuration, and the certificates are readable and valid.',
    inputs: ['cluster', 'host'],
    establishedBy: changeTheFiles,
    check: startsWith('files'),
  },
  {
    ...restartSound,
    establishedBy: [...changeTheStart, 'dir.activate', 'dir.restore', 'dir.setAside'],
    check: startsWith('rest'),
  },
]

/**
 * Returns true if etcd is known to be running with its data. A start is then a no-op, as when undoing a failed stop.
 */
export async function runsAlready({ remote: host, layout }: EtcdHost): Promise<boolean> {
  const facts = await attempt(() => readServiceFacts(host, layout))
  return 'value' in facts && facts.value.service === 'running' && facts.value.dataDir === 'open'
}

interface Stop extends OnHost {
  readonly forGood: boolean
  readonly settings: Readonly<Record<string, string>>
  readonly newCertificates: boolean
}

/** Allows stopping a serving member only if it can restart. A member that is not serving can always be stopped. */
export const comesBack: Precondition<Stop> = {
  name: 'next-start-sound',
  requires: `${soundStart} This applies to a serving member that is not being stopped permanently. etcd must not be running outside its unit.`,
  inputs: ['cluster', 'host', 'forGood', 'settings', 'newCertificates'],
  establishedBy: changeTheStart,
  check: async (stop, context) => {
    const target = etcdHost(stop, context)
    const member = memberOn(target.cluster, stop.host)
    if (context.quorum === 'lost' || member === undefined) return runsInItsUnit(target)
    if (stop.forGood)
      return allOf(await Promise.all([runsInItsUnit(target), findRunElsewhere(target).then(isStartSound)]))
    const findings = await checkNextStart(context, stop, { stops: true, changes: asChanges(stop.settings) })
    const answer = isStartSound(
      findings.filter(({ kind }) => kind !== 'certificate' || !stop.newCertificates),
    )
    return answer.is === 'yes' || (await isSeenNotToServe(stop, context)) ? yes : answer
  },
}

export async function runsInItsUnit({ remote: host, layout }: EtcdHost): Promise<Answer> {
  const unit = systemdUnitOf(layout.service)
  if (unit === undefined) return yes
  const pid = (await readStartSources(host, layout)).running?.outsideUnit
  return pid === undefined ? yes : isStartSound([outsideUnit(host.name, unit, pid)])
}

async function isSeenNotToServe({ cluster, host }: OnHost, context: ActionContext): Promise<boolean> {
  try {
    return (await context.cluster(cluster).endpoint(host).status({ signal: context.signal })).leader === '0'
  } catch (error) {
    if (error instanceof EtcdError) return error.silence === 'refused' || error.silence === 'frozen'
    throw error
  }
}
