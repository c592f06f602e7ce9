import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { attempt } from '../../common/failure.ts'
import { kubernetesInspect } from '../../kubernetes/inspect.ts'
import { controlPlane } from '../../kubernetes/judge.ts'
import { hostsOf } from '../client/pool.ts'
import { podManifestOf } from '../managers/static-pod.ts'
import { lookAtAddresses, placesAfter } from '../readdress/look.ts'
import { observeDatabases } from './databases.ts'
import { observeHost, readCalledAt, readStoppedData } from './host.ts'
import { observeMembers, observeQuorum, readOwnCertificates } from './members.ts'
import { findMoves } from './moves.ts'
import { observeNetwork } from './network.ts'
import { examineStart } from './next-start.ts'
import type { Observation, ObservedHost } from './observation.ts'
import { awaitRestarts } from './restarts.ts'
import { examineRunning } from './running.ts'

/** What a caller needs besides the facts that decide a recovery. */
export interface Parts {
  /** Compare the keys of the members. */
  readonly hash: boolean
  /** The network, clocks, databases, interrupted moves, the control plane, and with a quorum the logs of running members. */
  readonly details: boolean
}

/**
 * Observes a cluster: its members and its hosts. Never throws because of either; a fact that could not be read is
 * unknown, with the reason. `context` should come from `askingEachHostOnce`.
 */
export async function observe(context: ActionContext, cluster: Cluster, parts: Parts): Promise<Observation> {
  const first = await observeOnce(context, cluster, parts)
  if (first.quorum.lost === 'no') return first
  if (await awaitRestarts(context, cluster, first.hosts)) return observeOnce(context, cluster, parts)
  if (first.quorum.recoverable) return first
  // A member that starts or ends meanwhile seems to answer its host and not the worker.
  await sleep(1000, undefined, { signal: context.signal })
  return observeOnce(context, cluster, parts)
}

async function observeOnce(context: ActionContext, cluster: Cluster, parts: Parts): Promise<Observation> {
  const { details } = parts
  const names = [...hostsOf(cluster), ...((details && cluster.leftOut) || [])]
  const asked = observeMembers(context, cluster, parts.hash)
  const byHost = new Map(names.map((name) => [name, observeHost(context, cluster, name, details)]))
  const [members, before, network, own] = await Promise.all([
    asked.then((answers) => observeQuorum(context, cluster, answers)),
    Promise.all(byHost.values()),
    asked.then(({ etcd }) => observeNetwork(context, cluster, etcd, details ? byHost : new Map())),
    readOwnCertificates(cluster),
  ])
  const { etcd, quorum } = members
  const isLost = quorum.lost !== 'no'
  const examine = async (host: ObservedHost) => {
    const [started, data, urls] = await Promise.all([
      details || isLost ? examineStart(context, cluster, host, etcd) : host,
      details && !isLost ? {} : readStoppedData(context, cluster, host),
      isLost ? readCalledAt(context, cluster, host) : {},
    ])
    return { ...started, ...data, ...urls }
  }
  const [hosts, readdressed, running, space, plane] = await Promise.all([
    Promise.all(before.map(examine)),
    isLost ? findReaddressed(context, cluster, before) : [],
    examineRunning(context, cluster, { etcd, hosts: isLost || details ? before : [] }),
    details ? observeDatabases(context, cluster, etcd) : { databases: [], isCompacted: false },
    details ? observeControlPlane(context, cluster, isLost) : noControlPlane,
  ])
  return {
    ...members,
    ...space,
    cluster: cluster.name,
    hosts,
    readdressed,
    ways: network.ways,
    running: running.map(({ seen }) => seen),
    controlPlane: plane,
    certificates: own.certificates,
    moves: details ? await findMoves(context, cluster, { etcd, hosts }) : [],
    unknown: [members, own, ...hosts, network, ...running].flatMap(({ unknown }) => unknown),
  }
}

const noControlPlane = { planes: [], stopped: [] }

/** A control plane beside other service managers matters only for a recovery. */
async function observeControlPlane(context: ActionContext, cluster: Cluster, isLost: boolean) {
  const hasPods = Object.values(cluster.etcd).some(({ service }) => podManifestOf(service) !== undefined)
  if (!hasPods && cluster.after.kubeApiserver.length === 0 && !isLost) return noControlPlane
  return controlPlane.parse(await kubernetesInspect.prepare({ cluster: cluster.name }).run(context))
}

/** Finds members whose hosts have lost the address by which the others call them. */
async function findReaddressed(context: ActionContext, cluster: Cluster, hosts: readonly ObservedHost[]) {
  const answering = hosts.filter(({ member, reachable }) => member !== '' && reachable)
  if (!answering.some(({ service }) => service === 'running')) return []
  const members = Object.fromEntries(answering.map(({ member, host }) => [member, host]))
  const looks = await attempt(() => lookAtAddresses(placesAfter(context, { ...cluster, members }, {})))
  return 'why' in looks
    ? []
    : looks.value.filter(({ moves, keeps, problems }) => moves && !keeps && !problems[0])
}

/**
 * Returns a context in which a host that does not answer costs one timeout: the first use tests the host, and if that
 * fails, every command on it fails with the same error. It serves one observation.
 */
export function askingEachHostOnce(context: ActionContext): ActionContext {
  const tests = new Map<string, Promise<unknown>>()
  const host: ActionContext['host'] = (name, at) => {
    const real = context.host(name, at)
    if (at !== undefined) return real
    const exec: typeof real.exec = async (command) => {
      const test = tests.get(name) ?? real.exec({ reads: true, argv: ['true'] })
      tests.set(name, test)
      await test
      return real.exec(command)
    }
    const { address, workDir, readFrom = real } = real
    return { name, address, workDir, readFrom, exec, job: (...given) => real.job(...given) }
  }
  return { ...context, host }
}
