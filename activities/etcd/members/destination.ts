import { z } from 'zod'
import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { readMatchOutlook } from '../upgrade/match.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import { canCreateLog } from '../../host/files/places.ts'
import { logApart, whyNotAlike } from '../../host/files/names.ts'
import { attempt } from '../../common/failure.ts'
import { measureClockOffset, readDiskUsage, readHostFacts } from '../host/facts.ts'
import { probePorts } from '../../host/inspect/ports.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { clusterNamed, hostOfMember, memberOn } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { readMember } from '../config/settings-on-host.ts'
import { checkConnections } from './destination-network.ts'
import { type Destination, judgeDestination } from './judge-destination.ts'
import { readServiceState } from '../managers/manager.ts'
import { startObstacles } from '../service/start-obstacles.ts'
import { hostsOf } from '../client/pool.ts'

export const destinationCheck = defineAction({
  name: 'etcd.destination.check',
  title: 'check that a member can run on another host',
  doc: 'Checks a host that a member may move to: SSH, architecture, etcd version, existing data, disk space, free ports and clock. Checks that its certificates are valid, contain its address and are signed by a trusted authority. Checks the connections to and from all peers, with a temporary listener on its peer port, or with the member that is replaced there. Checks that etcd can be configured there and can listen on its addresses. The running member must match its configuration files. For a move every other host of the cluster must answer too, because the start checks them for data of the member. Changes nothing. Reports each problem as a sentence with what to do.',
  effect: 'read',
  subject: ['host', 'member'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member that will move, or the model for a new member'),
    host: z.string().describe('The host that it will move to'),
    joining: z
      .boolean()
      .default(false)
      .describe('True if a new member joins there. The named member then stays, and is only the model'),
    replacing: z
      .boolean()
      .default(false)
      .describe(
        'True if the new member replaces the one on that host, whose data and ports then do not count',
      ),
    matching: z
      .boolean()
      .default(false)
      .describe(
        "True if the run gives the host the member's version of etcd where that is possible (etcd.binary.match)",
      ),
    without: z
      .array(z.string())
      .default([])
      .describe('Hosts of lost members, which the new host need not reach'),
    freeFactor: z
      .number()
      .min(1)
      .default(1.2)
      .describe("Required free disk space, as a multiple of the member's data directory"),
  }),
  output: z.strictObject({
    ok: z.boolean().describe('True if there is no problem'),
    problems: z.array(z.string()).describe('The problems, one sentence each'),
    dataBytes: z.int().describe("Size of the member's current data directory"),
    freeBytes: z.int().describe('Free disk space on the host'),
    version: z.string().describe('Version of etcd on the host; "" if it has none'),
    otherVersion: z.boolean().describe('With `matching`: true if the host needs etcd.binary.match'),
    system: z.string().describe('Operating system and architecture, such as "Linux x86_64"'),
    clockSkewMs: z.int().describe("The host's clock minus that of the member's current host"),
    leftovers: z
      .array(z.string())
      .describe('Directories that earlier runs left or set aside there. They use disk space'),
  }),
  example: { cluster: 'demo', member: 'etcd-1', host: 'host-4' },
  timeoutMs: 120_000,
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const from = hostOfMember(cluster, asked.member)
    layoutOn(cluster, asked.host)
    if (memberOn(cluster, asked.host) !== undefined && !asked.replacing)
      return takenAlready(cluster, asked.host)
    const peers = Object.values(cluster.members).filter(
      (host) => (asked.joining || host !== from) && host !== asked.host && !asked.without.includes(host),
    )
    const { freeFactor, member, joining, replacing } = asked
    const others = hostsOf(cluster).filter((host) => host !== from && host !== asked.host)
    const [destination, silent, outlook] = await Promise.all([
      gather(cluster, { member, from, to: asked.host, peers, joining, replacing }, context),
      asked.joining ? [] : silentOf(cluster, others, context),
      asked.matching
        ? readMatchOutlook(context, { cluster: cluster.name, host: asked.host, from })
        : undefined,
    ])
    const problems = judgeDestination({
      ...destination,
      silent,
      member,
      freeFactor,
      ...(outlook && { outlook }),
    })
    return {
      ok: problems.length === 0,
      problems: [...problems],
      dataBytes: destination.dataBytes,
      freeBytes: destination.facts.freeBytes,
      version: destination.facts.etcd ?? '',
      otherVersion: outlook?.changes === true,
      system: destination.facts.system,
      clockSkewMs: destination.clockSkewMs,
      leftovers: [...destination.leftovers],
    }
  },
})

function takenAlready({ name, members }: Cluster, host: string) {
  const problem = `${host} already runs ${memberOn({ members }, host)} of ${name}. Choose a host without a member, such as a spare.`
  const unknown = { dataBytes: 0, freeBytes: 0, version: '', system: '', clockSkewMs: 0, leftovers: [] }
  return { ok: false, problems: [problem], otherVersion: false, ...unknown }
}

interface Move {
  readonly member: string
  readonly from: string
  readonly to: string
  /** The hosts of the other members. The new host must be able to connect to them, and they to it. */
  readonly peers: readonly string[]
  readonly joining: boolean
  readonly replacing: boolean
}

/** Returns the hosts that answer neither over SSH nor on their client port. */
async function silentOf(
  { name }: Cluster,
  hosts: readonly string[],
  context: ActionContext,
): Promise<Destination['silent']> {
  const { signal } = context
  const asked = await Promise.all(
    hosts.map(async (host) => {
      const [ran, status] = await Promise.all([
        attempt(() => context.host(host).exec({ reads: true, argv: ['true'] })),
        attempt(() => context.cluster(name).endpoint(host).status({ signal })),
      ])
      return 'why' in ran && 'why' in status ? [{ host, why: ran.why.replace(/\.$/, '') }] : []
    }),
  )
  return asked.flat()
}

type Gathered = Omit<Destination, 'member' | 'freeFactor' | 'silent'>

async function gather(
  cluster: Cluster,
  { member, from, to, peers, joining, replacing }: Move,
  context: ActionContext,
): Promise<Gathered> {
  const [there, here] = [layoutOn(cluster, to), layoutOn(cluster, from)]
  const [target, source] = [context.host(to), context.host(from)]
  const { address, clientAddress = address, clientPort, peerPort } = there
  const [facts, sourceFacts, dataBytes, dirs, ports, ownClock, sourceClock, sourceMember] = await Promise.all(
    [
      readHostFacts(target, there),
      readHostFacts(source, here),
      readDiskUsage(source, here.dataDir),
      readDataDirectories(target, there),
      probePorts(target, [
        { address: clientAddress, port: clientPort },
        { address, port: peerPort },
      ]),
      measureClockOffset(target),
      measureClockOffset(source),
      readMember(source, here),
    ],
  )
  const hasEtcd = facts.etcd !== undefined
  // An etcd in a crash loop takes its ports again at any moment.
  const hasOldMember =
    replacing && (dirs.inPlace?.open === 'yes' || (await readServiceState(target, there)) !== 'stopped')
  const canListen = hasEtcd && !hasOldMember && ports.every((state) => state === 'closed')
  const listener = hasOldMember ? 'old member' : hasEtcd && ports[1] === 'closed' ? 'test' : 'none'
  const unlike = whyNotAlike({ host: from, place: here }, { host: to, place: there })
  const hasProgram = facts.etcd === sourceFacts.etcd
  const obstacles = await startObstacles(cluster, { member, from, to, canListen, hasProgram }, context)
  const newLog = joining ? await canCreateLog(target, there) : undefined
  return {
    host: to,
    from,
    layout: there,
    facts,
    sourceFacts,
    dataBytes,
    ports: hasOldMember ? [] : ports,
    ...(dirs.inPlace && !replacing && { inPlace: dirs.inPlace }),
    logs: [...(unlike === '' ? [] : [unlike]), ...(newLog && newLog.is !== 'yes' ? [newLog.why] : [])],
    ...(await logRoom({ host: source, layout: here }, { host: target, layout: there })),
    leftovers: dirs.aside.map(({ path }) => path),
    configuration: [...sourceMember.differences, ...obstacles.configuration],
    certificates: obstacles.certificates,
    clockSkewMs: ownClock.ms - sourceClock.ms,
    clockWithinMs: Math.ceil(ownClock.withinMs + sourceClock.withinMs),
    ways: await checkConnections(cluster, { to, peers }, listener, context),
  }
}

interface Located {
  readonly host: RemoteHost
  readonly layout: EtcdLayout
}

/** Returns the size of the log and the free space for it on the new host, if the log has its own directory. */
async function logRoom(from: Located, to: Located): Promise<Pick<Destination, 'log'>> {
  const [source, path] = [logApart(from.layout), logApart(to.layout)]
  if (source === undefined || path === undefined) return {}
  const [bytes, { freeBytes, parent }] = await Promise.all([
    readDiskUsage(from.host, source),
    readHostFacts(to.host, { ...to.layout, dataDir: path }),
  ])
  return { log: { path, bytes, freeBytes, parent } }
}
