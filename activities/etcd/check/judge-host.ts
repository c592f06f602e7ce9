import { comparable } from '../../../dsl/util/address.ts'
import { clientUrl, type Cluster, type EtcdLayout, peerUrl } from '../../../dsl/inventory/inventory.ts'
import type { DataDirectories } from '../host/data-directories.ts'
import type { Inspection } from '../inspect/inspection.ts'
import { judgeLog } from '../config/log-place.ts'
import { type Mounts, pathSeen } from '../config/mounts.ts'
import type { HostFacts } from '../host/facts.ts'
import type { ServiceFacts } from '../managers/proof.ts'
import { memberOn } from '../../common/look-up.ts'
import { explain, found } from '../messages/explain.ts'
import type { Finding } from '../messages/finding.ts'
import type { ofInventory } from '../messages/inventory.ts'
import { type FenceState, serviceManager } from '../managers/manager.ts'

/** A finding about the inventory, with the expected and the observed state. */
export interface Difference extends Finding {
  /** The host or cluster, such as `h1` or `demo`. */
  readonly where: string
  /** The state that the inventory describes. */
  readonly expected: string
  readonly seen: string
  /** The operator's next step; "" if `seen` already describes that step. */
  readonly hint: string
}

/** The host or cluster that a difference is about. */
export type DifferenceSubject = { readonly host: string } | { readonly cluster: string }

type Compared = readonly [expected: string, seen: string, hint?: string]

export function difference(
  code: keyof typeof ofInventory,
  about: DifferenceSubject,
  ...[expected, seen, hint = '']: Compared
): Difference {
  const [host, cluster] = 'host' in about ? [about.host, ''] : ['', about.cluster]
  const at = new Date().toISOString()
  const finding = explain(found(code, { host, expected, seen, hint }), { cluster, timeOf: () => at })
  return { ...finding, where: host || cluster, expected, seen, hint }
}

export interface CheckedHost {
  readonly host: string
  readonly cluster: Cluster
  readonly layout: EtcdLayout
  readonly seen: Inspection
  readonly facts: HostFacts
  /** Absent if the service manager does not respond, which is reported separately. */
  readonly service?: ServiceFacts
  /** Absent if unknown. */
  readonly fence?: FenceState
  readonly dirs: DataDirectories
  /** The version that the service will start; "" if unknown. */
  readonly nextVersion: string
  /** True if the host kills jobs when the SSH connection closes. */
  readonly jobsEnd: boolean
  readonly config: ReadonlyMap<string, string> | undefined
  /** Host directories that etcd sees under a different path. */
  readonly mounts?: Mounts
}

/** Returns the differences between one host and the inventory. */
export function judgeHost(host: CheckedHost): readonly Difference[] {
  const member = memberOn(host.cluster, host.host)
  const coded = (code: keyof typeof ofInventory, all: readonly Found[]) =>
    all.flatMap((one) =>
      one ? { ...difference(code, { host: host.host }, ...one), member: member ?? '' } : [],
    )
  return [
    ...coded('inventory-host-differs', ofAnyHost(host)),
    ...(member === undefined
      ? coded('inventory-spare-in-use', ofSpare(host))
      : [
          ...coded('inventory-member-differs', ofMember(host, member)),
          ...coded('inventory-setting-differs', ofConfig(host, member)),
        ]),
  ]
}

/** A difference without its host, or false if there is none. */
type Found = Compared | false

function ofAnyHost({ layout, facts, jobsEnd, dirs }: CheckedHost): readonly Found[] {
  const { binDir } = layout
  const isInstalled = !bringsPrograms(layout)
  const missing = (['etcd', 'etcdctl'] as const).filter((name) => isInstalled && facts[name] === undefined)
  return [
    facts.workDir !== 'writable' && ['a writable work directory', 'it is not writable', 'Fix "workDir".'],
    dirs.inPlace?.unreadable !== undefined && [
      `${layout.dataDir} to be readable`,
      `it cannot be read: ${dirs.inPlace.unreadable}`,
    ],
    jobsEnd && [
      'jobs to keep running if the SSH connection drops',
      'logind would kill them (KillUserProcesses)',
      'Set ssh.sudo, or add the user to KillExcludeUsers in /etc/systemd/logind.conf.',
    ],
    ...missing.map((name): Found => [
      `${binDir}/${name}`,
      'the binary is missing or does not run',
      'Install it, or fix "binDir".',
    ]),
  ]
}

const bringsPrograms = ({ service }: EtcdLayout): boolean =>
  serviceManager(service).needsProgramsBrought === true

const askInspect = ({ name }: Cluster): string =>
  `quorate run etcd-inspect -c ${name} shows the cause and what to run next.`

function ofSpare({
  cluster,
  layout,
  service,
  fence,
  seen,
  dirs: { inPlace },
}: CheckedHost): readonly Found[] {
  const hint = seen.members.some(({ id }) => id === inPlace?.identity?.memberId)
    ? `A move may have been interrupted: ${askInspect(cluster)}`
    : 'A spare must be empty. If a member runs here, add it under `members`.'
  const whose = inPlace?.identity ? ` of member ${inPlace.identity.memberId}` : ''
  return [
    inPlace?.empty === false &&
      inPlace.unreadable === undefined && [`nothing at ${layout.dataDir}`, `a data directory${whose}`, hint],
    service !== undefined && service.service !== 'stopped' && ['no etcd', 'etcd is running', hint],
    fence === 'damaged' && [
      'a fence that prevents etcd from starting',
      'the fence is empty or incomplete',
      `Rewrite it: quorate run etcd-fence-returned -c ${cluster.name}`,
    ],
  ]
}

function ofMember(hostSeen: CheckedHost, member: string): readonly Found[] {
  const { cluster, layout, service, fence, dirs, seen, nextVersion } = hostSeen
  const notByHand = `Do not start it manually, because its data may be stale: ${askInspect(cluster)}`
  const view = seen.byName[member]
  const identity = dirs.inPlace?.identity
  const running = view?.version ?? ''
  return [
    service !== undefined &&
      service.service !== 'running' && [
        `${member} to be running`,
        `its service is ${service.service}`,
        service.service === 'restarting' ? `etcd keeps crashing: ${askInspect(cluster)}` : notByHand,
      ],
    (fence === 'up' || fence === 'damaged') && [
      `${member} to start at boot`,
      fence === 'up' ? 'etcd is fenced on this host' : 'this host has a damaged fence',
      service?.service === 'running'
        ? 'Remove the fence (service.enable) once you are sure that it is safe to run etcd with this data.'
        : notByHand,
    ],
    !dirs.inPlace && [
      `the data of ${member} at ${layout.dataDir}`,
      'no such directory',
      dirs.aside.length > 0 ? notByHand : 'Fix "dataDir".',
    ],
    identity !== undefined &&
      view !== undefined &&
      view.id !== '' &&
      identity.memberId !== view.id && [
        `data of ${member} (${view.id})`,
        `data of member ${identity.memberId}`,
        'Fix `members` in the inventory.',
      ],
    !bringsPrograms(layout) &&
      running !== '' &&
      nextVersion !== '' &&
      nextVersion !== running && [
        `etcd ${running}, the running version`,
        `etcd ${nextVersion} will run after the next restart`,
        'Reinstall the running version, or restart etcd.',
      ],
  ]
}

function ofConfig({ host, layout, config, mounts }: CheckedHost, member: string): readonly Found[] {
  const { path } = layout.config
  if (config === undefined) return [[`etcd's configuration in ${path}`, 'no such file', 'Fix "config.path".']]
  const wanted = {
    name: member,
    'data-dir': pathSeen(mounts, layout.dataDir),
    'advertise-client-urls': clientUrl(layout),
    'initial-advertise-peer-urls': peerUrl(layout),
  }
  const ofSettings = Object.entries(wanted).map(([flag, value]): Found => {
    const seen = config.get(flag)
    const urls = flag.endsWith('-urls') ? comparable(seen ?? '').split(',') : []
    if (seen === value || urls.includes(value)) return false
    return [`${flag} ${value} in ${path}`, seen ?? 'not set', 'Fix the inventory or the file.']
  })
  const log = judgeLog({ host, layout, settings: config, mounts })
  return [
    ...ofSettings,
    log !== '' && ['the log at the configured location', 'it is in a different location', log],
  ]
}
