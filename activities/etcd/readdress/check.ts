import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { writeObstacles } from '../config/write-obstacles.ts'
import { checkNewCertificates } from '../reconfigure/new-certificates.ts'
import { readAddresses, readdressed } from './addresses.ts'
import { type Look, lookAtAddresses, type ReaddressedCluster, placesAfter } from './look.ts'
import { checkCertificateNeed } from './member-certificates.ts'
import { checkRedirect } from './redirect.ts'
import { etcdHost, memberHosts } from '../host/etcd-host.ts'
import { findBlockedPeers, testPeerPort, whyUnreached } from '../host/peer-port.ts'
import { problemsOf } from '../../common/problems.ts'
import { succeeds } from '../host/ask.ts'

const byFlag = z.record(z.string(), z.string())

const member = z.strictObject({
  member: z.string().describe('The member'),
  host: z.string().describe('Its host'),
  moves: z.boolean().describe('The host gets a new address'),
  former: z.string().describe('The address by which the other members know it'),
  address: z.string().describe('Its new address'),
  certificates: z
    .enum(['kept', 'given', 'signed'])
    .describe(
      '"kept" if its certificates are good for the new address, "given" if new ones are in the directory, "signed" if kubeadm on the host makes them',
    ),
  both: byFlag.describe('Settings with which etcd listens on both addresses, by flag'),
  settings: byFlag.describe('Settings with the new address only, by flag'),
})

export const readdressCheck = defineAction({
  name: 'etcd.readdress.check',
  title: 'check the new addresses',
  doc: 'Checks whether the hosts of a cluster can get new addresses. Each host must already have its new address, show its known SSH key there, and be reached there by the others. Its certificates must name the former and the new address. Finds out whether the former addresses still work, and with that the way to change them. Reports each obstacle, and the new settings of each member. Changes nothing.',
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    addresses: z.array(z.string()).min(1).describe('New addresses as HOST=ADDRESS, such as h1=10.1.0.1'),
    way: z
      .enum(['auto', 'rolling', 'together'])
      .default('auto')
      .describe(
        '"rolling" for one member after another while the former addresses work, "together" if they are gone, "auto" for the way that fits',
      ),
    certificates: z
      .string()
      .default('')
      .describe(
        'Directory on the worker\'s machine with one subdirectory of certificates for each host; "" for none',
      ),
  }),
  output: z.strictObject({
    way: z.enum(['rolling', 'together']).describe('The way that was asked for or fits'),
    problems: z.array(z.string()).describe('The obstacles, one sentence each'),
    members: z.array(member).describe('All members by name'),
    former: z
      .record(z.string(), z.string())
      .describe('Former addresses by host, for hosts that get a new one'),
  }),
  example: { cluster: 'demo', addresses: ['host-1=10.1.0.1', 'host-2=10.1.0.2', 'host-3=10.1.0.3'] },
  timeoutMs: 180_000,
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const present = Object.fromEntries(
      Object.entries(cluster.etcd).map(([host, { address }]) => [host, address]),
    )
    const given = readAddresses(asked.addresses, { hosts: Object.values(cluster.members), present })
    const { problems, addresses } = given
    if (problems.length > 0)
      return { way: wayFor(asked.way, []), problems: [...problems], members: [], former: {} }
    const there = placesAfter(context, cluster, addresses)
    const looks = await lookAtAddresses(there)
    const moving = looks.filter(({ moves }) => moves)
    const way = wayFor(asked.way, moving)
    const leaving = looks.filter(({ leaves, address }) => leaves !== address)
    const all = new Map(leaving.map(({ leaves, address }) => [leaves, address]))
    const judged = await Promise.all(
      looks.map((look) => judge(there, look, { way, all, directory: asked.certificates })),
    )
    // The run opens a firewall that the inventory names.
    const asksPeers =
      cluster.after.firewall === undefined && judged.every(({ problems }) => problems.length === 0)
    return {
      way,
      problems: problemsOf(
        leaving.length === 0 && nothing,
        [...new Set(judged.flatMap(({ problems }) => problems))],
        asksPeers && (await Promise.all(moving.map(({ host }) => checkNewAddress(there, host)))),
        await certificateProblems(there, asked.certificates),
      ),
      members: judged.map((one) => one.member),
      former: Object.fromEntries(moving.map(({ host, former }) => [host, former])),
    }
  },
})

type ReaddressMode = 'rolling' | 'together'

function wayFor(asked: 'auto' | ReaddressMode, moving: readonly Pick<Look, 'keeps'>[]): ReaddressMode {
  if (asked !== 'auto') return asked
  return moving.every(({ keeps }) => keeps) ? 'rolling' : 'together'
}

const nothing =
  'The members have these addresses already, so there is nothing to change. If the others may still call one by its former address, which only a running member can tell, write that address into the inventory and try again.'

interface Plan {
  readonly way: ReaddressMode
  readonly all: ReadonlyMap<string, string>
  readonly directory: string
}

async function judge(places: ReaddressedCluster, look: Look, { way, all, directory }: Plan) {
  const { member: name, host, moves, former, address, leaves, present, keeps } = look
  const place = etcdHost({ cluster: places.cluster, host }, places.context)
  const of = { present, former: leaves, next: address, all }
  const [both, settings] = leaves === address ? [{}, {}] : [readdressed(of, keeps), readdressed(of)]
  const isAlone = Object.keys(places.cluster.members).length === 1
  const member = { member: name, host, moves, former, address, both, settings }
  if (look.problems.length > 0)
    return { member: { ...member, certificates: 'kept' as const }, problems: look.problems }
  const addresses = [...new Set([former, address])]
  const need =
    directory === '' && place.layout.scheme === 'https'
      ? await checkCertificateNeed(place, present, addresses)
      : { source: directory === '' ? ('kept' as const) : ('given' as const), problems: [] }
  return {
    member: { ...member, certificates: need.source },
    problems: problemsOf(
      way === 'rolling' &&
        moves &&
        !keeps &&
        !isAlone &&
        `${host} no longer has its former address ${former}, which the others still call. Give it back until the run has ended, or start with way: together.`,
      need.problems,
      await writeObstacles(place, settings),
      way === 'together' && !isAlone && (await checkRedirect(place.remote, all)),
    ),
  }
}

/** Checks that the other members' hosts reach the peer port of a host at its new address. */
function checkNewAddress({ context, after }: ReaddressedCluster, name: string): Promise<readonly string[]> {
  const host = etcdHost({ cluster: after, host: name }, context)
  const others = memberHosts(after, context).filter((other) => other.name !== name)
  return whyUnreached(host, async () => {
    const listens = (await findBlockedPeers(host, [host])).length === 0
    if (listens) return findBlockedPeers(host, others)
    // On a host with static pods this first brings the program, which can take longer than a listener is waited for.
    await succeeds(host.remote, 'test', '-x', `${host.layout.binDir}/etcd`)
    return testPeerPort(host, others)
  })
}

/** Checks the given certificates: they must be good for both addresses, and all members must trust each other. */
async function certificateProblems({ context, cluster, after }: ReaddressedCluster, directory: string) {
  const checks = [cluster, after].map((each) =>
    checkNewCertificates(memberHosts(each, context), directory, () => ({})),
  )
  return [...new Set((await Promise.all(checks)).flatMap(({ problems }) => problems))]
}
