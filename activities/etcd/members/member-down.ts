import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { reachedBy, whyNoAnswer } from '../inspect/reached-by.ts'
import type { Answer } from '../../common/answer.ts'
import { clusterNamed, hostOfMember } from '../../common/look-up.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import { type ServiceFacts, readServiceFacts, whyNotStopped } from '../managers/proof.ts'
import { EtcdError } from '../client/errors.ts'
import { type Inspection, yesNoUnknown } from '../inspect/inspection.ts'
import { isRejection } from '../inspect/serving.ts'
import { type EtcdHost, etcdHost } from '../host/etcd-host.ts'
import { inspectMembers } from '../upgrade/members-now.ts'

export const memberDown = defineAction({
  name: 'etcd.member.down',
  title: 'see whether a member is really down',
  doc: 'Checks whether a member is down, or only unreachable from the worker. Sends it a request, tries its ports from every other host of the cluster, and checks process, ports and service on its own host over SSH. A host that answers over SSH can be fenced. A host that does not may still run etcd.',
  effect: 'read',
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
        'True if no host gets a reply from it and no sign of etcd was found on its own host, or if it has strayed',
      ),
    verdict: yesNoUnknown.describe(
      'Whether it is down. It is "unknown" if its host does not answer, even if `down` is true',
    ),
    stray: z.boolean().describe('True if the etcd on its host belongs to another cluster'),
    ownWrites: z
      .string()
      .describe(
        'Why its data may have writes that the cluster lacks, as a sentence; "" if nothing suggests that',
      ),
    why: z.string().describe('The findings, as sentences'),
    answers: z.boolean().describe('True if the member answers the worker'),
    sshReachable: z.boolean().describe('True if its host answers over SSH, so that it can be fenced'),
    running: z
      .boolean()
      .describe(
        'True if etcd, or another process on its ports, runs on its host; false if the host does not answer',
      ),
    reachedFrom: z
      .array(z.string())
      .describe(
        'Other hosts of the cluster, including spares, that get a reply from its client or peer port',
      ),
  }),
  example: { cluster: 'demo', member: 'etcd-2' },
  // Tests of runbooks may leave these outputs out.
  complete: (given) => ({
    verdict: given['down'] === true ? 'yes' : 'no',
    stray: false,
    ownWrites: '',
    ...given,
  }),
  timeoutMs: 120_000,
  run: async ({ cluster: name, member }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const host = hostOfMember(cluster, member)
    const [answers, { own, dataOf }, reachedFrom, seen] = await Promise.all([
      answersItself(context, name, host),
      lookOnHost(etcdHost({ cluster, host }, context)),
      reachedBy(context, cluster, host),
      inspectMembers(context, name),
    ])
    const stray = answers && seen.strays.includes(member)
    return {
      host,
      ...judgeDown({ member, host, answers, stray, own, reachedFrom }),
      ownWrites: whyOwnWrites(seen, member, dataOf),
    }
  },
})

/** Returns why a member may have writes that its cluster lacks, or "". `dataOf` is the cluster ID of its data. Pure. */
export function whyOwnWrites(
  { members, strays, clusterId, voters }: Pick<Inspection, 'members' | 'strays' | 'clusterId' | 'voters'>,
  member: string,
  dataOf: string | undefined,
): string {
  const { host = '', id = '', revision = 0 } = members.find(({ name }) => name === member) ?? {}
  if (strays.includes(member)) return `etcd on ${host} runs as another cluster, at revision ${revision}.`
  if (dataOf === undefined || clusterId === '') return ''
  if (dataOf !== clusterId)
    return `The data on ${host} is that of another cluster (${dataOf}, not ${clusterId}).`
  const gone = members.filter((each) => each.id === '').map(({ name }) => name)
  return id === '' && gone.length > voters
    ? `${gone.join(' and ')} have left the membership at once, as after a start with force-new-cluster.`
    : ''
}

/** The state of etcd on the member's own host, or the error if the host does not answer. */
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

/** Pure. */
export function judgeDown({ member, host, answers, stray, own, reachedFrom }: DownFacts) {
  const signs = own.kind === 'answers' ? whyNotStopped(own.facts) : ''
  const why = [
    answers ? `${member} answers the worker.` : `${member} does not answer the worker.`,
    stray && 'It has strayed into another cluster.',
    reachedFrom.length > 0 &&
      `${reachedFrom.join(', ')} ${reachedFrom.length > 1 ? 'reach' : 'reaches'} its ports.`,
    own.kind === 'silent' && `${host} does not answer SSH: ${own.why.replace(/\.$/, '')}.`,
    signs !== '' && `On ${host}, ${signs}.`,
    own.kind === 'answers' && signs === '' && `etcd does not run on ${host}.${startable(own.facts)}`,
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
  for (let attempt = 0; attempt < 3; attempt++) {
    try {
      await endpoint.status({ signal: context.signal })
      return true
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error
      if (isRejection(error)) return true
    }
  }
  return false
}

async function lookOnHost({
  remote,
  layout,
}: EtcdHost): Promise<{ readonly own: StateOnHost; readonly dataOf?: string | undefined }> {
  try {
    const directories = await readDataDirectories(remote, layout)
    const facts = await readServiceFacts(remote, layout, directories)
    return { own: { kind: 'answers', facts }, dataOf: directories.inPlace?.identity?.clusterId }
  } catch (error) {
    return { own: { kind: 'silent', why: whyNoAnswer(error) } }
  }
}
