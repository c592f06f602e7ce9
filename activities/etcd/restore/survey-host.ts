import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { readDataDirectories, type DataDirectory, hasData } from '../host/data-directories.ts'
import { logOf } from '../../host/files/names.ts'
import { readWalEnd } from '../host/wal-end.ts'
import { readCertificateExpiries } from '../config/certificates.ts'
import { whyLogElsewhere } from '../config/log-place.ts'
import { readSettings } from '../config/settings-on-host.ts'
import { ifAnswered } from '../client/errors.ts'
import { attempt, isHostFailure } from '../../common/failure.ts'
import { readHostFacts } from '../host/facts.ts'
import { memberOn } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { readServiceState } from '../managers/manager.ts'
import { hasFailed, type LastStart } from '../managers/exit-cause.ts'
import { readLastStart, readLeaderLoss } from '../managers/last-start.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { whyNotMounted } from '../../host/inspect/not-mounted.ts'
import { readOwner } from '../managers/owner.ts'
import { readDatabase } from './read-database.ts'
import type { HostView } from './survey-view.ts'

/** Reads what is left on one host. Never throws because of the host: its errors are in the result. */
export async function surveyHost(context: ActionContext, cluster: Cluster, name: string): Promise<HostView> {
  const blank = blankView(cluster, name)
  const endpoint = context.cluster(cluster.name).endpoint(name)
  const answer = await ifAnswered(endpoint.status({ signal: context.signal }))
  const said = answer
    ? {
        answers: true,
        memberId: answer.memberId,
        clusterId: answer.clusterId,
        revision: answer.revision,
        term: answer.raftTerm,
        index: answer.raftIndex,
        commit: answer.raftIndex,
      }
    : {}
  try {
    return { ...blank, ...said, ...(await lookOnHost(context, cluster, name, answer !== undefined)) }
  } catch (error) {
    if (!isHostFailure(error)) throw error
    return { ...blank, ...said, why: `${name} cannot be reached: ${error.message}` }
  }
}

function blankView(cluster: Cluster, host: string): HostView {
  return {
    host,
    member: memberOn(cluster, host) ?? '',
    reachable: false,
    why: '',
    service: 'unknown',
    answers: false,
    data: 'unknown',
    open: false,
    readable: false,
    owner: '',
    path: layoutOn(cluster, host).dataDir,
    memberId: '',
    clusterId: '',
    term: 0,
    index: 0,
    commit: 0,
    revision: 0,
    totalKey: 0,
    hash: '',
    dbSizeBytes: 0,
    etcdVersion: '',
    aside: [],
    lastEnd: 'unknown',
    failure: '',
    certificatesEnded: [],
    leaderLostAt: '',
  }
}

async function lookOnHost(
  context: ActionContext,
  cluster: Cluster,
  name: string,
  answers: boolean,
): Promise<Partial<HostView>> {
  const host = context.host(name)
  const layout = layoutOn(cluster, name)
  const directories = await readDataDirectories(host, layout)
  const { inPlace, aside } = directories
  const data = hasData(directories, name)
  const [service, facts, owner, settings, lastStart, leaderLostAt] = await Promise.all([
    readServiceState(host, layout).catch(() => 'unknown' as const),
    attempt(() => readHostFacts(host, layout)),
    attempt(() => readOwner(host, layout)),
    readSettings(host, layout).catch(() => undefined),
    data.is === 'yes' && !answers ? readLastStart(host, layout.service) : undefined,
    answers ? readLeaderLoss(host, layout.service) : '',
  ])
  const known = 'value' in facts ? facts.value : undefined
  const seen = {
    reachable: true,
    service,
    etcdVersion: known?.etcd ?? '',
    aside: aside.map(({ path }) => path),
    data: dataStates[data.is],
    open: inPlace?.open === 'yes',
    owner: 'value' in owner ? owner.value : '',
    certificatesEnded: settings === undefined ? [] : await expiredOn(host, layout, settings),
    ...(lastStart && judgeLastEnd(lastStart, known?.freeBytes)),
    leaderLostAt,
  }
  if (data.is === 'unknown') return { ...seen, why: data.why }
  if (!inPlace || data.is === 'no') {
    const why = await whyNotMounted(host, [layout.dataDir, logOf(layout)])
    return why === '' ? seen : { ...seen, data: 'unknown', why }
  }
  if (answers) return { ...seen, why: `etcd runs on ${name}.` }
  const ids = inPlace.identity ?? { memberId: '', clusterId: '' }
  const whyNot =
    whyOpen(name, inPlace) ||
    (await whyLogElsewhere(host, layout, settings)) ||
    (inPlace.identity ? '' : `${inPlace.path} on ${name} has no readable write-ahead log.`)
  if (whyNot !== '') return { ...seen, ...ids, why: whyNot }
  const end = await attempt(() => readWalEnd(host, inPlace.log, context.signal))
  if ('why' in end) return { ...seen, ...ids, why: end.why }
  const db = await attempt(() => readDatabase({ host, layout, path: inPlace.path }))
  return { ...seen, ...ids, ...end.value, ...('why' in db ? db : { ...db.value, readable: true }) }
}

const dataStates = { yes: 'there', no: 'none', unknown: 'unknown' } as const

/** etcd needs room for two segments of its log. */
const roomForStart = 128 * 1024 * 1024

/** Judges by etcd's log whether another start can work. `freeBytes` is the present space on the disk, if known. Pure. */
export function judgeLastEnd(last: LastStart, freeBytes = 0): Pick<HostView, 'lastEnd' | 'failure'> {
  const { cause, remedy, repeated, text: failure } = last
  if (cause === 'stopped') return { lastEnd: 'stopped', failure: '' }
  if (['damagedLog', 'damagedDatabase', 'missingSnapshot'].includes(cause))
    return { lastEnd: 'damaged', failure }
  if (hasFailed(last)) {
    if (remedy === 'repair' || (remedy === 'room' && freeBytes < roomForStart))
      return { lastEnd: 'repair', failure }
    // These two ended a start without data, and the host has data now.
    const isOver = cause === 'alreadyBootstrapped' || cause === 'unmatchedMembership'
    if ((remedy === 'replace' && !isOver) || (remedy === 'unknown' && repeated))
      return { lastEnd: 'failed', failure }
  }
  return { lastEnd: 'unknown', failure: '' }
}

async function expiredOn(
  host: RemoteHost,
  layout: EtcdLayout,
  settings: ReadonlyMap<string, string>,
): Promise<string[]> {
  const ends = await readCertificateExpiries(host, layout, settings)
  return ends.filter(({ endMs }) => endMs < Date.now()).map(({ path }) => path)
}

function whyOpen(name: string, { path, open }: DataDirectory): string {
  if (open === 'yes') return `etcd uses ${path} on ${name}: stop it there, so that the data can be read.`
  if (open === 'unknown') return `A process may use ${path} on ${name}: the host cannot tell.`
  return ''
}
