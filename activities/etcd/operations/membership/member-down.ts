import { z } from 'zod'
import { memberMeant } from '../../quorum/guards/member-change.ts'
import { type ActionContext, defineAction, type OwnWrites } from '../../../engine/action/action.ts'
import { findHostsThatReach, whyNoAnswer } from '../../quorum/status/reached-by.ts'
import type { Answer } from '../../../common/answer.ts'
import { clusterNamed, hostOfMember } from '../../../common/look-up.ts'
import { type DataDirectory, readDataDirectories } from '../../access/host/data-directories.ts'
import { type ServiceFacts, readServiceFacts, whyNotStopped } from '../../access/managers/proof.ts'
import { etcdErrorOf } from '../../access/client/errors.ts'
import { type Inspection, yesNoUnknown } from '../../quorum/status/inspection.ts'
import { isRejection } from '../../quorum/status/serving.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { inspectMembers } from '../upgrade/members-now.ts'
import { findBackups } from '../../backup/snapshots/store.ts'
import { backupLocations } from '../../backup/snapshots/destinations.ts'
import { copyText } from '../../backup/history/copy.ts'
import { findLostBackups } from '../../backup/history/lost-backups.ts'
import { isGivenUp, placeMember, withLogEvidence, withRevision } from '../../backup/history/member-data.ts'
import { hasOwnWrites } from '../../backup/history/place.ts'
import { servingHost, servingHosts } from '../../backup/history/served.ts'
import { inspectCurrentMembers, inspectWithData } from '../../quorum/status/as-it-is.ts'
import { sentences } from '../../../engine/action/finding.ts'
import { attempt } from '../../../common/failure.ts'

export const memberDown = defineAction({
  name: 'etcd.member.down',
  title: 'check whether a member is down',
  doc: 'Checks whether a member is down or only unreachable from the worker. Sends it a request, probes its ports from every other host of the cluster, and checks the process, ports and service on its own host over SSH. A host that is reachable over SSH can be fenced. An unreachable host may still be running etcd.',
  effect: 'read',
  needs: ['api', 'host'],
  names: { member: 'member' },
  subject: ['member', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member'),
  }),
  output: z.strictObject({
    host: z.string().describe('The host of the member'),
    down: z
      .boolean()
      .describe(
        'True if no host gets a reply from the member and no sign of etcd was found on its own host. Also true if the member now belongs to a different cluster',
      ),
    verdict: yesNoUnknown.describe(
      'Whether the member is down. This is "unknown" if its host is unreachable, even if `down` is true',
    ),
    stray: z.boolean().describe('True if the etcd on its host belongs to a different cluster'),
    ownWrites: z
      .string()
      .describe(
        'A sentence explaining why the member may have writes that the cluster does not have. Empty if there is no sign of such writes',
      ),
    why: z.string().describe('A description of what was found'),
    answers: z.boolean().describe('True if the member responds to the worker'),
    sshReachable: z.boolean().describe('True if its host is reachable over SSH, so it can be fenced'),
    running: z
      .boolean()
      .describe(
        'True if etcd is running on the host of the member, or another process is using the etcd ports there. False if the host is unreachable',
      ),
    reachedFrom: z
      .array(z.string())
      .describe(
        'Other hosts of the cluster, including spares, that get a reply from its client or peer port',
      ),
  }),
  example: { cluster: 'demo', member: 'etcd-2' },
  timeoutMs: 15 * 60_000,
  run: async ({ cluster: name, member }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const host = hostOfMember(cluster, member)
    const [answers, { own, data }, reachedFrom, seen] = await Promise.all([
      answersItself(context, name, host),
      lookOnHost(etcdHost({ cluster, host }, context)),
      findHostsThatReach(context, cluster, host),
      inspectMembers(context, name),
    ])
    const stray = answers && seen.strays.includes(member)
    const history = await examineHistory(
      etcdHost({ cluster, host }, context),
      member,
      own.kind === 'answers',
      data,
    )
    return {
      host,
      ...judgeDown({ member, host, answers, stray, own, reachedFrom }),
      ownWrites: history.isAccepted
        ? ''
        : sentences(whyOwnWrites(seen, member, data?.identity?.clusterId), history.text),
    }
  },
})

/** Finds the writes that would be lost with a member. A healthy member costs no command on a host. */
export async function findOwnWrites(
  { cluster, member, id }: Readonly<Record<'cluster' | 'member' | 'id', string>>,
  context: ActionContext,
): Promise<OwnWrites | undefined> {
  const view = memberMeant((await inspectCurrentMembers(context, cluster, ['NOSPACE'])).members, member, id)
  if (!view || view.healthy || view.host === '') return undefined
  const target = etcdHost({ cluster, host: view.host }, context)
  const read = await attempt(() => readDataDirectories(target.remote, target.layout))
  const data = 'value' in read ? read.value.inPlace : undefined
  const { text, isAccepted } = await examineHistory(target, view.name, 'value' in read, data)
  return text === '' || isAccepted ? undefined : { source: view.host, why: text }
}

/** Places the data of a member that is not healthy. `text` is "" unless it may have writes that the cluster lacks. */
async function examineHistory(
  target: EtcdHost,
  member: string,
  isReachable: boolean,
  directory?: DataDirectory,
) {
  const { name: host, cluster, context, layout } = target
  const none = { text: '', isAccepted: false }
  if (isReachable && (directory?.empty ?? true)) return none
  const { withData: seen } = await inspectWithData(context, cluster.name, ['NOSPACE'])
  const [serving, view] = [servingHost(target, seen), seen.byName[member]]
  if (!serving || !view || view.healthy) return none
  const places = backupLocations(cluster, context).filter((one) => one.host !== host || isReachable)
  const own = {
    host,
    path: layout.dataDir,
    wal: directory?.identity || directory?.unreadable ? directory.log : '',
    ...(directory?.identity ?? { clusterId: seen.clusterId, memberId: view.id }),
    ...(view.reachable && { revision: view.revision, commit: view.raftIndex }),
  }
  const [found, data] = await Promise.all([
    findBackups(context, cluster.name, places),
    own.wal === '' && directory?.open === 'no'
      ? withRevision(target, own)
      : withLogEvidence(servingHosts(target, seen), own),
  ])
  const { served, lost } = await findLostBackups(serving, found)
  const copy = placeMember(data, served, lost)
  const doubt =
    lost.length > 0
      ? `${cluster.name} has lost committed writes, and ${copyText(copy)} could not be compared with it.`
      : `Could not compare ${copyText(copy)} with ${cluster.name}: ${data.unread}`
  const differs =
    copy.clusterId === served.clusterId
      ? `${cluster.name} does not continue ${copyText(copy)}.`
      : `${cluster.name} has the writes in ${copyText(copy)} only if a restore brought them along.`
  const text = hasOwnWrites(copy) ? differs : ''
  return { text: copy.place === 'unknown' ? doubt : text, isAccepted: isGivenUp(found, served, data) }
}

/**
 * Explains why a member may have writes that its cluster lacks, or returns "". `dataOf` is the cluster ID stored in the
 * member's data.
 */
export function whyOwnWrites(
  { members, strays, clusterId, voters }: Pick<Inspection, 'members' | 'strays' | 'clusterId' | 'voters'>,
  member: string,
  dataOf: string | undefined,
): string {
  const { host = '', id = '', revision = 0 } = members.find(({ name }) => name === member) ?? {}
  if (strays.includes(member))
    return `etcd on ${host} is running as a different cluster, at revision ${revision}.`
  if (dataOf === undefined || clusterId === '') return ''
  if (dataOf !== clusterId)
    return `The data on ${host} belongs to a different cluster (${dataOf}, not ${clusterId}).`
  const gone = members.filter((each) => each.id === '').map(({ name }) => name)
  return id === '' && gone.length > voters
    ? `${gone.join(' and ')} left the cluster at the same time, which suggests a start with force-new-cluster.`
    : ''
}

/** The state of etcd on the member's own host, or the error if the host is unreachable. */
export type StateOnHost =
  | { readonly kind: 'answers'; readonly facts: ServiceFacts }
  | { readonly kind: 'silent'; readonly why: string }

export interface DownFacts {
  readonly member: string
  readonly host: string
  readonly answers: boolean
  readonly stray: boolean
  readonly own: StateOnHost
  readonly reachedFrom: readonly string[]
}

export function judgeDown({ member, host, answers, stray, own, reachedFrom }: DownFacts) {
  const signs = own.kind === 'answers' ? whyNotStopped(own.facts) : ''
  const why = [
    answers ? `${member} responds to the worker.` : `${member} does not respond to the worker.`,
    stray && 'It now belongs to a different cluster.',
    reachedFrom.length > 0 &&
      `${reachedFrom.join(', ')} ${reachedFrom.length > 1 ? 'are' : 'is'} able to reach its ports.`,
    own.kind === 'silent' && `${host} is unreachable over SSH: ${own.why.replace(/\.$/, '')}.`,
    signs !== '' && `On ${host}, ${signs}.`,
    own.kind === 'answers' && signs === '' && `etcd is not running on ${host}.${startable(own.facts)}`,
  ]
  const down = stray || (!answers && reachedFrom.length === 0 && signs === '')
  const verdict: Answer['is'] = !down ? 'no' : stray || own.kind === 'answers' ? 'yes' : 'unknown'
  return {
    down,
    verdict,
    stray,
    why: why.filter((sentence) => sentence !== false).join(' '),
    answers,
    sshReachable: own.kind === 'answers',
    running: signs !== '',
    reachedFrom: [...reachedFrom],
  }
}

function startable({ dataDir }: ServiceFacts): string {
  return dataDir === 'closed' ? ' Its data directory exists, so starting it again may be enough.' : ''
}

/** Tries three times, because a single packet may get lost. */
async function answersItself(context: ActionContext, cluster: string, host: string): Promise<boolean> {
  const endpoint = context.cluster(cluster).endpoint(host)
  for (let tries = 0; tries < 3; tries++) {
    const failure = await etcdErrorOf(endpoint.status({ signal: context.signal }))
    if (!failure || isRejection(failure)) return true
  }
  return false
}

async function lookOnHost({ remote, layout }: EtcdHost) {
  try {
    const directories = await readDataDirectories(remote, layout)
    const facts = await readServiceFacts(remote, layout, directories)
    return { own: { kind: 'answers', facts }, data: directories.inPlace } as const
  } catch (error) {
    return { own: { kind: 'silent', why: whyNoAnswer(error) } } as const
  }
}
