import { setTimeout as sleep } from 'node:timers/promises'
import { readFile } from 'node:fs/promises'
import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { assess, quorumOf as quorumOfVoters } from '../inspect/assess.ts'
import { inspectCluster } from '../inspect/inspect.ts'
import type { Inspection } from '../inspect/inspection.ts'
import { EtcdError } from '../client/errors.ts'
import { backupWarnings } from '../backup/store.ts'
import { hostsOf } from '../client/pool.ts'
import { attempt, InputError } from '../../common/failure.ts'
import { expiryOf } from '../../host/inspect/judge-certificate.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { examineQuorum } from '../guard/quorum-lost.ts'
import { kubernetesInspect } from '../../kubernetes/inspect.ts'
import { controlPlane as controlPlaneOutput } from '../../kubernetes/judge.ts'
import { lookAtAddresses, placesAfter } from '../readdress/look.ts'
import { podManifestOf } from '../managers/static-pod.ts'
import { sshLine } from './command-line.ts'
import { findMoves, setAsideByRestore } from './interrupted.ts'
import { awaitRestarts } from './survey-restart.ts'
import { examineRunning } from './survey-running.ts'
import { examineStart } from './survey-start.ts'
import { defaultWorthBytes, worthDefragmenting } from './fragmentation.ts'
import { readQuotaBytes } from './quota.ts'
import { adviceFor } from './survey-advice.ts'
import { certificateSeen, surveyHost } from './survey-host.ts'
import { hostLines, memberLines, networkLines, summaryOf } from './survey-report.ts'
import {
  type CertificateSeen,
  type DatabaseSeen,
  type SurveyedHost,
  type ClusterSurvey,
  type Surveyed,
  surveyed,
} from './survey-view.ts'

export const survey = defineAction({
  name: 'etcd.survey',
  title: 'look at every member and every host',
  doc: "Examines a cluster and gives advice. Checks every member like etcd.inspect, and every host over SSH: service, data, disk, clock, certificates, installed version, connections to peer ports, and what will break the next start. Reads from etcd's log why a member ended, and finds what interrupted runs left. Recommends what to do, and names one next command. Also works with members and hosts that are down, or without a quorum, and reports the checks that failed. Changes nothing.",
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to look at'),
    hash: z
      .boolean()
      .default(true)
      .describe('Also compare the keys of all members, which reads the whole store of each'),
  }),
  output: surveyed,
  example: { cluster: 'demo' },
  timeoutMs: 5 * 60_000,
  complete: (given) => ({
    warnings: [],
    next: { command: '', kind: 'none', text: '', runbook: '', inputs: {}, host: '', script: '' },
    ...given,
  }),
  run: async ({ cluster: name, hash }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const first = await lookAtAll(context, cluster, hash)
    const isStale = first.etcd.quorumLives !== 'yes' && (await awaitRestarts(context, cluster, first.hosts))
    return isStale ? lookAtAll(context, cluster, hash) : first
  },
})

async function lookAtAll(context: ActionContext, cluster: Cluster, hash: boolean): Promise<ClusterSurvey> {
  const { name } = cluster
  const [members, hosts, own] = await Promise.all([
    lookAtMembers(context, cluster, hash),
    Promise.all(
      [...hostsOf(cluster), ...(cluster.leftOut ?? [])].map((host) => surveyHost(context, cluster, host)),
    ),
    ownCertificates(cluster),
  ])
  const { etcd, databases } = members
  const before = hosts.map(({ seen }) => seen)
  const [examined, quorum, controlPlane, isCompacted, troubled, readdressed] = await Promise.all([
    Promise.all(before.map((seen) => examineStart(context, cluster, seen, etcd))),
    members.unknown.length > 0 ? unasked(members.unknown) : quorumOf(context, cluster, etcd),
    controlPlaneOf(context, cluster, etcd),
    isFullWithoutHistory(context, name, etcd),
    examineRunning(context, cluster, { etcd, hosts: before }),
    etcd.quorumLives === 'yes' ? [] : readdressedOf(context, cluster, before),
  ])
  const seen = examined.map((each) => each.seen)
  const running = troubled.map((each) => each.seen)
  const voters = (quorum.lost !== 'no' && quorum.voters) || etcd.voters
  const facts = {
    etcd: {
      ...etcd,
      voters,
      quorum: quorumOfVoters(voters),
      problems: [...etcd.problems, ...running.flatMap(({ closed }) => closed || [])],
    },
    databases,
    hosts: seen,
    ways: hosts.flatMap(({ ways }) => ways),
    certificates: own.certificates,
    moves: await findMoves(context, cluster, { etcd, hosts: seen }),
    unknown: [
      ...etcd.members.flatMap(({ name: member, serves }) =>
        serves === 'unknown' ? `Whether ${member} serves.` : [],
      ),
      ...[members, own, ...hosts, ...examined, ...troubled].flatMap(({ unknown }) => unknown),
    ],
  }
  const found = { ...facts, cluster: name, quorum, controlPlane, isCompacted, running, readdressed }
  const advice = adviceFor(found, (host, script) => sshLine(context.inventory, host, script))
  return {
    summary: summaryOf(found),
    warnings: backupWarnings(cluster),
    advice: advice.all.map(({ text }) => text),
    next: advice.next,
    runbooks: [...new Set(advice.all.map(({ runbook }) => runbook).filter(Boolean))],
    setAside: quorum.lost === 'no' ? [] : setAsideByRestore(seen),
    memberLines: memberLines(found),
    hostLines: hostLines(found),
    networkLines: networkLines(found),
    ...facts,
  }
}

const unasked = (why: readonly string[]): Surveyed['quorum'] => ({
  lost: 'unknown',
  why: why.join(' '),
  recoverable: false,
})

/** Without a read through the quorum, the verdict is that of the guard, so that a recovery never contradicts the advice. */
async function quorumOf(
  context: ActionContext,
  cluster: Cluster,
  etcd: Inspection,
): Promise<Surveyed['quorum']> {
  if (etcd.quorumLives === 'yes') return { lost: 'no', why: '', recoverable: false }
  const verdict = await attempt(() => examineQuorum(context, cluster))
  return 'why' in verdict ? unasked([verdict.why]) : verdict.value
}

/** A control plane beside other service managers matters only for a recovery. */
async function controlPlaneOf(
  context: ActionContext,
  cluster: Cluster,
  etcd: Inspection,
): Promise<Surveyed['controlPlane']> {
  const hasPods = Object.values(cluster.etcd).some(({ service }) => podManifestOf(service) !== undefined)
  if (!hasPods && cluster.after.kubeApiserver.length === 0 && etcd.quorumLives === 'yes')
    return { planes: [], stopped: [] }
  return controlPlaneOutput.parse(await kubernetesInspect.prepare({ cluster: cluster.name }).run(context))
}

async function isFullWithoutHistory(
  context: ActionContext,
  name: string,
  etcd: Inspection,
): Promise<boolean> {
  const host = etcd.byName[etcd.leader]?.host ?? ''
  if (host === '' || etcd.revision < 2 || !etcd.alarms.some((alarm) => alarm.startsWith('NOSPACE')))
    return false
  try {
    await context
      .cluster(name)
      .endpoint(host)
      .key(Buffer.from('quorate'), etcd.revision - 1, { signal: context.signal })
    return false
  } catch (error) {
    if (error instanceof EtcdError) return error.code === 'compacted'
    throw error
  }
}

/** Finds members whose hosts have lost the address by which the others call them. */
async function readdressedOf(
  context: ActionContext,
  cluster: Cluster,
  hosts: readonly SurveyedHost[],
): Promise<Surveyed['readdressed']> {
  const answering = hosts.filter(({ member, reachable }) => member !== '' && reachable)
  if (!answering.some(({ service }) => service === 'running')) return []
  const members = Object.fromEntries(answering.map(({ member, host }) => [member, host]))
  const looks = await lookAtAddresses(placesAfter(context, { ...cluster, members }, {}))
  return looks.filter(({ moves, keeps, problems }) => moves && !keeps && problems.length === 0)
}

interface MembersSeen {
  readonly etcd: Inspection
  readonly databases: DatabaseSeen[]
  readonly unknown: readonly string[]
}

async function lookAtMembers(context: ActionContext, cluster: Cluster, hash: boolean): Promise<MembersSeen> {
  try {
    const etcd = await ledLook(context, cluster, hash)
    return { etcd, databases: await databasesOf(context, cluster, etcd), unknown: [] }
  } catch (error) {
    // The TLS files or the password cannot be used. The hosts can still be checked.
    if (!(error instanceof InputError)) throw error
    const seats = Object.entries(cluster.members).map(([member, host]) => ({
      member,
      host,
      url: '',
      linearizable: false,
      reads: false,
    }))
    const etcd = assess({ cluster, at: {}, seats, maxLag: 0 })
    return { etcd, databases: [], unknown: [`No member could be asked: ${error.message}`] }
  }
}

/** Inspects the cluster. Repeats that while most members answer without a leader: an election is not a lost quorum. */
async function ledLook(context: ActionContext, cluster: Cluster, hash: boolean): Promise<Inspection> {
  const look = () =>
    inspectCluster(cluster, context.cluster(cluster.name), {
      hash,
      tolerate: ['NOSPACE' as const],
      signal: context.signal,
    })
  let seen = await look()
  const mayElect = () => 2 * seen.members.filter(({ reachable }) => reachable).length > seen.voters
  for (let again = 0; seen.leader === '' && mayElect() && again < 3; again++) {
    await sleep(1000, undefined, { signal: context.signal })
    seen = await look()
  }
  return seen
}

function databasesOf(context: ActionContext, cluster: Cluster, etcd: Inspection): Promise<DatabaseSeen[]> {
  const noSpace = etcd.alarms.some((alarm) => alarm.startsWith('NOSPACE'))
  const answering = etcd.members.filter(({ reachable }) => reachable)
  return Promise.all(
    answering.map(async (view) => {
      const quotaBytes = await readQuotaBytes(context, cluster, view)
      const { name: member, dbSizeBytes: sizeBytes, dbSizeInUseBytes: inUseBytes } = view
      const { worth } = worthDefragmenting({ sizeBytes, inUseBytes, quotaBytes, noSpace }, defaultWorthBytes)
      return { member, sizeBytes, inUseBytes, quotaBytes, worth }
    }),
  )
}

async function ownCertificates({ name, tls }: Cluster) {
  const paths = [tls?.cert, tls?.ca].filter((path) => path !== undefined)
  const certificates: CertificateSeen[] = []
  const unknown: string[] = []
  for (const path of paths) {
    const endMs = expiryOf(await readFile(path, 'utf8').catch(() => ''))
    if (endMs === undefined) unknown.push(`${path} (clusters.${name}.tls) has no valid certificate.`)
    else certificates.push(certificateSeen(path, endMs))
  }
  return { certificates, unknown }
}
