import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { readCertificateExpiries } from '../config/certificates.ts'
import { readSettings } from '../config/settings-on-host.ts'
import { ActionError, attempt } from '../../common/failure.ts'
import { measureClockOffset, readHostFacts } from '../host/facts.ts'
import { probePorts } from '../../host/inspect/ports.ts'
import { memberOn } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { unknownExit } from '../managers/exit-cause.ts'
import { readLastStart } from '../managers/last-start.ts'
import { readFenceNote } from '../managers/fence-note.ts'
import { isFenced, readServiceState } from '../managers/manager.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { readDisk } from '../../host/inspect/disk.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import type { Identity } from '../host/wal-head.ts'
import { logOf } from '../../host/files/names.ts'
import type { CertificateSeen, SurveyedHost, NetworkPath } from './survey-view.ts'

export interface HostSurvey {
  readonly seen: SurveyedHost
  readonly ways: readonly NetworkPath[]
  /** The checks that failed, one sentence each. */
  readonly unknown: readonly string[]
}

/** Checks one host. Never throws because of the host: failed checks are in `unknown`. */
export async function surveyHost(
  context: ActionContext,
  cluster: Cluster,
  name: string,
): Promise<HostSurvey> {
  const blank = blankHost(cluster, name)
  const host = context.host(name)
  const unknown: string[] = []
  const reached = await attempt(() => host.exec({ reads: true, argv: ['true'], timeoutMs: 15_000 }))
  if ('why' in reached) return { seen: { ...blank, why: reached.why }, ways: [], unknown }
  const layout = layoutOn(cluster, name)
  const check = async <Part extends object>(
    what: string,
    ask: () => Promise<Part>,
  ): Promise<Part | undefined> => {
    const answer = await attempt(ask)
    if ('value' in answer) return answer.value
    unknown.push(`${what} of ${name}: ${answer.why}`)
    return undefined
  }
  const [ways, ...parts] = await Promise.all([
    check('The network', () => waysFrom(host, cluster)),
    check('The service', () => serviceOf(host, layout)),
    check('The log', async () => ({ lastStart: await readLastStart(host, layout.service) })),
    check('The data', () => dataSeen(host, layout)),
    check('The database', async () => ({ databaseBytes: await databaseBytes(host, layout) })),
    check('The version', async () => ({ version: (await readHostFacts(host, layout)).etcd ?? '' })),
    check('The disk', () => diskSeen(host, layout)),
    check('The clock', () => clockSeen(host)),
    check('The certificates', () => certificatesOf(host, layout)),
  ])
  const seen = Object.assign({ ...blank, reachable: true }, ...parts)
  return { seen, ways: blank.leftOut ? [] : (ways ?? []), unknown }
}

/** Returns a host about which nothing is known yet. */
function blankHost(cluster: Cluster, host: string): SurveyedHost {
  return {
    host,
    member: memberOn(cluster, host) ?? '',
    leftOut: cluster.leftOut?.includes(host) === true,
    reachable: false,
    why: '',
    service: 'unknown',
    lastStart: unknownExit('Its log was not read.'),
    fenced: false,
    fencedBy: '',
    fencedAt: '',
    data: 'unknown',
    memberId: '',
    clusterId: '',
    databaseBytes: -1,
    copies: [],
    obstacles: [],
    version: '',
    freeBytes: -1,
    diskBytes: -1,
    logFreeBytes: -1,
    logDiskBytes: -1,
    clockOffsetMs: 0,
    clockWithinMs: -1,
    certificates: [],
  }
}

/** Scripts cannot tell whether etcd is fenced, so the note of the run that fenced it counts there. */
async function serviceOf(host: RemoteHost, layout: EtcdLayout) {
  const [service, isUp, note] = await Promise.all([
    readServiceState(host, layout),
    isFenced(host, layout.service),
    readFenceNote(host, layout),
  ])
  const fenced = isUp ?? (note !== undefined && service === 'stopped')
  return { service, fenced, ...(fenced && note && { fencedBy: note.run, fencedAt: note.at }) }
}

async function dataSeen(host: RemoteHost, layout: EtcdLayout) {
  const { inPlace, aside } = await readDataDirectories(host, layout)
  if (inPlace?.unreadable !== undefined) throw new ActionError(inPlace.unreadable)
  const data: SurveyedHost['data'] = inPlace === undefined || inPlace.empty ? 'none' : 'there'
  const copies = aside.map(({ path, identity }) => ({ path, ...idsOf(identity) }))
  return { data, ...idsOf(inPlace?.identity), copies }
}

const idsOf = (identity: Identity | undefined) => ({
  memberId: identity?.memberId ?? '',
  clusterId: identity?.clusterId ?? '',
})

async function databaseBytes(host: RemoteHost, { dataDir }: EtcdLayout): Promise<number> {
  const argv = ['wc', '-c', `${dataDir}/member/snap/db`]
  const { stdout } = await host.exec({ reads: true, argv, privileged: true })
  return Number(/^\s*(\d+) /.exec(stdout)?.[1] ?? -1)
}

async function diskSeen(host: RemoteHost, layout: EtcdLayout) {
  const [data, log] = await Promise.all([readDisk(host, layout.dataDir), readDisk(host, logOf(layout))])
  return {
    freeBytes: data.freeBytes,
    diskBytes: data.totalBytes,
    ...(log.mountedOn !== data.mountedOn && { logFreeBytes: log.freeBytes, logDiskBytes: log.totalBytes }),
  }
}

async function clockSeen(host: RemoteHost) {
  const { ms, withinMs } = await measureClockOffset(host)
  return { clockOffsetMs: ms, clockWithinMs: Math.ceil(withinMs) }
}

async function certificatesOf(host: RemoteHost, layout: EtcdLayout) {
  const settings = await readSettings(host, layout)
  const ends = settings === undefined ? [] : await readCertificateExpiries(host, layout, settings)
  return { certificates: ends.map(({ path, endMs }) => certificateSeen(path, endMs)) }
}

export function certificateSeen(path: string, endMs: number): CertificateSeen {
  const days = Math.floor((endMs - Date.now()) / 86_400_000)
  return { path, endsAt: new Date(endMs).toISOString(), days }
}

/** Checks the peer ports of all members, with the host's own. If only the host itself reaches its port, a firewall blocks it. */
async function waysFrom(host: RemoteHost, cluster: Cluster): Promise<readonly NetworkPath[]> {
  const targets = [...new Set(Object.values(cluster.members))]
  const ports = targets.map((to) => {
    const { address, peerPort } = layoutOn(cluster, to)
    return { address, port: peerPort }
  })
  const states = await probePorts(host, ports)
  return targets.map((to, at) => ({ from: host.name, to, state: states[at] ?? 'unknown' }))
}
