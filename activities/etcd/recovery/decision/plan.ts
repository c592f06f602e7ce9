import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { refuseLogElsewhere } from '../../config/files/logs-elsewhere.ts'
import { initialClusterText } from '../../config/files/member-settings.ts'
import { findPeerUrls } from '../../config/files/member-urls.ts'
import { hostsOf } from '../../access/client/pool.ts'
import { asJson } from '../../../common/as-json.ts'
import { blankOf, withBlanks } from '../../../common/blank.ts'
import { RefusedError } from '../../../common/failure.ts'
import { fieldsOf, listOf, textOf } from '../../../common/given.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { refuseStaticPod } from '../../access/managers/static-pod.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { canRestore } from '../restore/can-restore.ts'
import { decision, repeatCommand, type ChosenSource } from './decision.ts'
import { databaseFile } from '../survey/copy.ts'
import { type MemberView, memberView } from '../../quorum/status/inspection.ts'
import { quorumOf } from '../../quorum/status/serving.ts'
import { restoreToken } from '../restore/restore-stage.ts'
import { noSavedSettings, savedSettings } from '../../config/files/saved-settings.ts'
import { endpointsOn } from '../../applications/clients/endpoints.ts'
import { findKnownServers } from '../../applications/clients/patroni-servers.ts'
import { knownServers } from '../../applications/patroni/hold.ts'

export const placement = z.strictObject({
  seats: z
    .array(
      z.strictObject({
        member: z.string().describe('The member'),
        former: z
          .string()
          .describe(
            'The member name in the inventory. A static pod that moves to another host is renamed after that host',
          ),
        host: z.string().describe('The host to run it on'),
        from: z.string().describe('Its host in the inventory'),
        model: z
          .string()
          .describe('The host whose configuration to copy: its own, or another reachable host'),
        moved: z.boolean().describe('True if the member is assigned a different host than in the inventory'),
      }),
    )
    .describe('The members that are assigned a host'),
  hosts: z.array(z.string()).describe('The hosts of these members'),
  endpointsBefore: z.array(z.string()).default([]).describe("The old members' client URLs"),
  endpoints: z.array(z.string()).default([]).describe("The restored members' client URLs"),
  patroni: knownServers
    .default([])
    .describe('The Patroni servers to put on hold, even if the data lacks their keys'),
  saved: savedSettings
    .default(noSavedSettings)
    .describe('The settings in the backup, if no host has a configuration to copy'),
  newPrograms: z
    .array(z.string())
    .describe(
      'Assigned spares on which etcd must be installed first. Each spare needs the same version as its `model` host',
    ),
  left: z.array(z.string()).describe('Members left without a host, to be re-added later'),
  moves: z
    .array(z.strictObject({ former: z.string(), member: z.string(), host: z.string() }))
    .describe('Inventory changes: the moved members, followed by the members left without a host (host "")'),
  outlook: z
    .string()
    .describe(
      'Where each member will run, followed by sentences on the failure tolerance and the members without a host',
    ),
  initialCluster: z.string().describe('The value for --initial-cluster: each member with its peer URL'),
  token: z.string().describe('The initial cluster token, unique to this run'),
  at: z.record(z.string(), z.string()).describe('Host of each member, as an input of etcd.inspect'),
})

export const recoverPlan = defineAction({
  name: 'recover.plan',
  title: 'choose the hosts of the restored cluster',
  doc: "Chooses a host for each member of the cluster to restore. A member keeps its own host if the survey reached that host. Otherwise, the member is assigned a reachable spare. If there is no spare, the member is left without a host and the cluster starts with fewer members. Returns the initial cluster and the token for the restore. Refuses if a host is unreachable and not listed in acknowledgeUnreachable, or if a member's write-ahead log is not where the inventory specifies. Also refuses if a host's etcd version is too old for the data, if a host has too little free space, or if a spare cannot start its member. After the start of an interrupted restore, returns the hosts that the restore had chosen. Changes nothing.",
  effect: 'read',
  needs: ['host'],
  recovery: 'plan',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    decision: decision.describe('The output of recover.decide'),
    started: z
      .array(memberView)
      .optional()
      .describe('The members of an interrupted restore, from etcd.inspect'),
  }),
  output: placement,
  example: { cluster: 'demo', decision: asJson(blankOf(decision)) },
  // Derives the sentences and moves from the members that a runbook test gives.
  complete: (given) => {
    const seats = listOf(given['seats'])
      .map(fieldsOf)
      .map((seat) => ({ former: textOf(seat['member']), ...seat }))
    const placed = seats.map((seat) => ({ member: '', host: '', moved: false, ...seat }))
    const summary = summaryOf(placed, listOf(given['left']).map(textOf))
    return asJson(placement.parse(withBlanks(placement, { ...summary, ...given, seats })))
  },
  timeoutMs: 10 * 60_000,
  run: async ({ cluster: name, decision: { source, survey, request }, started }, context) => {
    const listed = clusterNamed(context.inventory, name)
    if (started)
      return placementFound(
        listed,
        started,
        survey.unreachable.filter((host) => request.acknowledgeUnreachable.includes(host)),
      )
    // A start does not move any member.
    const cluster = source.kind === 'start' ? { ...listed, members: {}, spares: [] } : listed
    const acknowledged = request.acknowledgeUnreachable
    // Restored members cannot start beside a host that may have one of them.
    const unreachable = hostsOf(survey.unfinished?.spares.length ? listed : cluster).filter((host) =>
      survey.unreachable.includes(host),
    )
    const open = unreachable.filter((host) => !acknowledged.includes(host))
    if (open.length > 0) {
      throw new RefusedError(
        `${open.join(', ')} cannot be reached, so etcd there cannot be fenced. Bring the host back, or make sure that etcd will never start there again with its old data and add the host to acknowledgeUnreachable${request.accepts === 'any' ? `: ${repeatCommand({ ...request, acknowledgeUnreachable: [...acknowledged, ...open] })}` : ''}.`,
        { code: 'host-unreachable' },
      )
    }
    const blank = survey.hosts.flatMap(({ host, unconfigured }) => (unconfigured ? host : []))
    const { seats, left } = placeMembers(cluster, unreachable, blank)
    const read = new Set(seats.flatMap(({ host, model }) => [host, model]))
    await Promise.all([...read].map((host) => refuseStaticPod(context.host(host), layoutOn(cluster, host))))
    await refuseLogElsewhere(context, cluster, [...read])
    const hasModel = seats.some(({ model }) => !blank.includes(model))
    const { answer, newPrograms, saved } = await canRestore(context, cluster, {
      seats,
      hasModel,
      ...filesOf(source),
    })
    if (answer.is !== 'yes')
      throw new RefusedError(`${name} cannot be restored in its current state. ${answer.why}`, {
        code: 'restore-impossible',
      })
    const peersOf = async ({ member, host, model }: MemberPlacement) =>
      [member, await findPeerUrls(context, cluster, { from: model, host })] as const
    const peers = await Promise.all(seats.map(peersOf))
    return {
      seats,
      ...summaryOf(seats, left),
      newPrograms,
      saved: saved ?? noSavedSettings,
      hosts: seats.map(({ host }) => host),
      endpointsBefore: endpointsOn(listed, Object.values(listed.members)),
      endpoints: endpointsOn(
        listed,
        seats.length > 0 ? seats.map(({ host }) => host) : Object.values(listed.members),
      ),
      patroni: await findKnownServers(
        { context, cluster: listed },
        { isServing: !survey.lost, counted: survey.leased?.patroni },
      ),
      initialCluster: initialClusterText(Object.fromEntries(peers)),
      token: restoreToken(context),
      at: Object.fromEntries(
        seats.flatMap(({ former, member, host }) => [
          [former, ''],
          [member, host],
        ]),
      ),
    }
  },
})

/** Only members on hosts that are confirmed off count as replaced. Any other difference is left to etcd-inspect. */
export function placementFound(
  cluster: Cluster,
  members: readonly Pick<MemberView, 'id' | 'name' | 'peerHost'>[],
  off: readonly string[],
): z.output<typeof placement> {
  const restored = members.filter(({ id }) => id !== '')
  const onSpares = restored.filter(({ peerHost }) => cluster.spares.includes(peerHost))
  const renamed = onSpares.filter(({ name }) => !Object.hasOwn(cluster.members, name))
  const seats: MemberPlacement[] = []
  const left: string[] = []
  for (const [former, from] of Object.entries(cluster.members)) {
    const own = restored.find(({ name }) => name === former)
    const isReplaced =
      off.includes(from) &&
      !restored.some(({ peerHost }) => peerHost === from) &&
      (!own || onSpares.includes(own))
    const now = isReplaced ? (own ?? renamed.shift()) : { name: former, peerHost: from }
    if (now)
      seats.push({
        member: now.name,
        former,
        host: now.peerHost,
        from,
        model: now.peerHost,
        moved: isReplaced,
      })
    else left.push(former)
  }
  const hosts = seats.map(({ host }) => host)
  return {
    ...blankOf(placement),
    ...{ seats, hosts, ...summaryOf(seats, left) },
    endpointsBefore: endpointsOn(cluster, Object.values(cluster.members)),
    endpoints: endpointsOn(cluster, hosts),
  }
}

const summaryOf = (seats: readonly Omit<MemberPlacement, 'from' | 'model'>[], left: string[]) => ({
  left,
  outlook: outlookOf(seats, left),
  moves: [
    ...seats.filter(({ moved }) => moved).map(({ former, member, host }) => ({ former, member, host })),
    ...left.map((member) => ({ former: member, member, host: '' })),
  ],
})

/** Describes where the restored members will run. */
function outlookOf(
  seats: readonly Pick<MemberPlacement, 'member' | 'host'>[],
  left: readonly string[],
): string {
  const members = seats.map(({ member, host }) => `${member} on ${host}`).join(', ')
  const margin = Math.max(0, seats.length - quorumOf(seats.length))
  const meaning =
    margin === 0 ? 'the cluster loses quorum again if any member fails' : 'that many members can fail'
  const others =
    left.length === 0
      ? ''
      : ` No host is left for ${left.join(', ')}. Add members afterwards (etcd-add-member).`
  return `${members}. The margin is ${margin}: ${meaning}.${others}`
}

function filesOf(source: ChosenSource) {
  if (source.kind === 'start') return {}
  const { host, path } = source
  return source.kind === 'backup'
    ? { snapshot: { host, path } }
    : { data: { host, path, file: databaseFile(source), isOpened: source.kind === 'survivor' } }
}

type MemberPlacement = z.output<typeof placement>['seats'][number]

/** Assigns each member to its own host, or to a reachable spare if its own host is unreachable. `blank` hosts need a configuration. */
export function placeMembers(
  cluster: Pick<Cluster, 'members' | 'spares'> & Partial<Pick<Cluster, 'etcd'>>,
  unreachable: readonly string[],
  blank: readonly string[] = [],
): { readonly seats: MemberPlacement[]; readonly left: string[] } {
  const reachable = Object.values(cluster.members).filter((host) => !unreachable.includes(host))
  const configured = reachable.find((host) => !blank.includes(host))
  const spares = cluster.spares.filter((host) => !unreachable.includes(host))
  // kubeadm names each member after its node. A member that kept a lost node's name would stop that node from
  // rejoining.
  const isNamedAfterHost = (host: string): boolean => {
    const layout = cluster.etcd?.[host]
    if (layout === undefined || Object.hasOwn(cluster.members, host)) return false
    return serviceManager(layout.service).isSetUpByKubeadm === true
  }
  const seats: MemberPlacement[] = []
  const left: string[] = []
  for (const [member, from] of Object.entries(cluster.members)) {
    const host = unreachable.includes(from) ? spares.shift() : from
    if (host === undefined) left.push(member)
    else
      seats.push({
        member: host !== from && isNamedAfterHost(host) ? host : member,
        former: member,
        host,
        from,
        model:
          host === from && !blank.includes(host)
            ? host
            : (configured ?? (host === from ? host : (reachable[0] ?? host))),
        moved: host !== from,
      })
  }
  return { seats, left }
}
