import { randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import { ActionError, attempt, InputError, isHostFailure, RefusedError } from '../../common/failure.ts'
import { measureClockOffset, readHostFacts } from '../host/facts.ts'
import { probePorts } from '../../host/inspect/ports.ts'
import { clusterNamed, memberOn } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { findServingEndpoint } from '../client/membership.ts'
import { readServiceState, serviceManager } from '../managers/manager.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { readMounts, pathSeen } from '../config/mounts.ts'
import { systemdUnitOf } from '../managers/systemd.ts'
import { type BareHost, judgeNewCluster, type Seen } from './judge-new-cluster.ts'
import { localPki, readPkiOnHost, readPkiOnWorker } from './pki.ts'
import { type PeerDiscovery, firstSettings, initialClusterOf, laterSettings, settingsFrom } from './plan.ts'
import { findUnreachedPeers } from './reach.ts'
import { statusOn } from './status-on.ts'

const memberPlan = z.strictObject({
  member: z.string().describe('The member'),
  host: z.string().describe('The host to run it on'),
  first: z.record(z.string(), z.string()).describe('Settings for its first start, by flag; "" removes one'),
  later: z.record(z.string(), z.string()).describe('Settings for all later starts'),
})

const input = z.strictObject({
  cluster: z.string().describe('The cluster to create'),
  version: z
    .string()
    .regex(/^(\d+\.\d+\.\d+)?$/)
    .default('')
    .describe('The version to upload to the hosts; "" for the installed one'),
  discovery: z
    .enum(['static', 'dns', 'service'])
    .default('static')
    .describe('The way in which members find each other: by a list, by SRV records, or by another etcd'),
  domain: z.string().default('').describe('dns: the domain with the SRV records'),
  srvName: z.string().default('').describe("dns: the records' suffix, as in --discovery-srv-name"),
  registry: z
    .string()
    .default('')
    .describe('service: the cluster in the inventory that is the discovery service'),
  pki: z.string().default('/etc/etcd/pki').describe('Directory for the certificates on every host'),
  pkiFrom: z
    .string()
    .default('')
    .describe(
      "Directory on the worker's machine to upload certificates from, with one subdirectory for each host; relative to the inventory",
    ),
  settings: z.array(z.string()).default([]).describe('More settings, each as flag=value'),
})
type Input = z.output<typeof input>

export const bootstrapCheck = defineAction({
  name: 'etcd.bootstrap.check',
  title: 'check that a new cluster can be made',
  doc: "Checks whether a new cluster can be created as the inventory describes it. No host, spares included, may run etcd or have data. Ports must be free, and clocks must agree. Programs must be installed or available to upload. Certificates must name each host's address. If etcd is installed, also checks that all hosts reach each other's peer port, with a temporary listener. Reports each obstacle and what to do about it. Chooses the token of the new cluster and the settings of every member. Changes nothing.",
  effect: 'read',
  subject: ['cluster'],
  input,
  output: z.strictObject({
    ok: z.boolean().describe('There are no problems'),
    problems: z.array(z.string()).describe('The problems, one sentence each'),
    hosts: z.array(z.string()).describe('Hosts of the members'),
    members: z.array(memberPlan).describe('The members and their settings'),
    initialCluster: z.string().describe('The value for --initial-cluster: each member with its peer URL'),
    token: z.string().describe('The random token of the new cluster'),
    version: z.string().describe('The version to run'),
    tls: z.boolean().describe('The members will use TLS'),
    reached: z.boolean().describe('The connections between the hosts were checked'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 180_000,
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const token = randomBytes(16).toString('hex')
    const { settings: more, wrong } = settingsFrom(asked.settings)
    const discovery = discoveryOf(asked, token, context)
    const plan = { cluster, discovery, pki: asked.pki, more }
    const uploadable = await hasVersion(cluster, asked.version)
    const hosts = await Promise.all(
      Object.keys(cluster.etcd).map((host) => look({ cluster, asked, context, host })),
    )
    const problems = [
      ...wrong.map((text) => `"${text}" is not a setting: write it as flag=value.`),
      ...Object.entries(cluster.etcd).flatMap(([host, { service }]) =>
        serviceManager(service).isSetUpByKubeadm
          ? [
              `${host} is to run etcd as a static pod, and kubeadm creates such a cluster: use \`kubeadm init\`, then \`kubeadm join --control-plane\`.`,
            ]
          : [],
      ),
      ...judgeNewCluster({
        cluster,
        hosts,
        uploadable,
        version: asked.version,
        nowMs: Date.now(),
        needsDiscoveryService: discovery.kind === 'service',
        pkiOf: (host) =>
          asked.pkiFrom === ''
            ? `${asked.pki} on ${host}`
            : join(localPki(context.inventory, asked.pkiFrom, host).root, host),
      }),
      ...(await registryProblems(discovery, context)),
    ]
    const canListen =
      problems.length === 0 &&
      hosts.every(({ seen, member }) => member === undefined || seen?.facts.etcd !== undefined)
    const all = [...problems, ...(canListen ? await findUnreachedPeers(cluster, context) : [])]
    const members = await Promise.all(
      Object.entries(cluster.members).map(async ([member, host]) => {
        const answers = hosts.some((each) => each.host === host && each.seen !== undefined)
        const mounts = answers ? await readMounts(context.host(host), layoutOn(cluster, host)) : undefined
        const own = { ...plan, pki: pathSeen(mounts, asked.pki) }
        return { member, host, first: firstSettings(own, host), later: laterSettings(own, host) }
      }),
    )
    return {
      ok: all.length === 0,
      problems: all,
      members,
      token,
      reached: canListen,
      hosts: members.map(({ host }) => host),
      initialCluster: initialClusterOf(cluster),
      version: asked.version || (hosts.find(({ member }) => member !== undefined)?.seen?.facts.etcd ?? ''),
      tls: Object.values(cluster.members).some((host) => layoutOn(cluster, host).scheme === 'https'),
    }
  },
})

function discoveryOf(asked: Input, token: string, { inventory }: ActionContext): PeerDiscovery {
  switch (asked.discovery) {
    case 'static':
      return { kind: 'static' }
    case 'dns':
      if (asked.domain === '') throw new InputError('The discovery "dns" needs the input "domain".')
      return { kind: 'dns', domain: asked.domain, name: asked.srvName }
    case 'service':
      if (asked.registry === '')
        throw new InputError(
          'The discovery "service" needs the input "registry": a cluster in the inventory.',
        )
      return { kind: 'service', registry: clusterNamed(inventory, asked.registry), token }
  }
}

/** Checks that the discovery service answers, because the new members ask it when they start. */
async function registryProblems(
  discovery: PeerDiscovery,
  context: ActionContext,
): Promise<readonly string[]> {
  if (discovery.kind !== 'service') return []
  const { name, members } = discovery.registry
  const { signal } = context
  const answer = await attempt(() =>
    findServingEndpoint(context.cluster(name), Object.values(members), { signal }),
  )
  return 'why' in answer ? [`The registry ${name} does not answer: ${answer.why}`] : []
}

async function hasVersion({ binaries }: Cluster, version: string): Promise<boolean> {
  if (binaries === undefined || version === '') return false
  const names = await readdir(join(binaries, version)).catch((): string[] => [])
  return names.includes('etcd')
}

interface Looking {
  readonly cluster: Cluster
  readonly asked: Input
  readonly context: ActionContext
  readonly host: string
}

async function look(looking: Looking): Promise<BareHost> {
  const { cluster, host } = looking
  const layout = layoutOn(cluster, host)
  const member = memberOn(cluster, host)
  const bare = { host, layout, ...(member !== undefined && { member }) }
  try {
    return { ...bare, seen: await seenOn(looking, layout, member !== undefined) }
  } catch (error) {
    if (isHostFailure(error)) return { ...bare, unreachable: error.message }
    throw error
  }
}

async function seenOn(
  { cluster, asked, context, host: name }: Looking,
  layout: EtcdLayout,
  isMember: boolean,
): Promise<Seen> {
  const host = context.host(name)
  const { address, clientPort, peerPort, scheme, versionsDir } = layout
  const versioned = { ...layout, binDir: `${versionsDir ?? layout.binDir}/${asked.version}` }
  const [facts, staged, dirs, service, ports, clock, answers, pki] = await Promise.all([
    readHostFacts(host, layout),
    asked.version === '' || versionsDir === undefined ? undefined : readHostFacts(host, versioned),
    readDataDirectories(host, layout),
    serviceSeen(host, layout),
    probePorts(
      host,
      [clientPort, peerPort].map((port) => ({ address, port })),
    ),
    measureClockOffset(host),
    statusOn(cluster, name, context),
    scheme === 'http' || !isMember
      ? undefined
      : asked.pkiFrom === ''
        ? readPkiOnHost(host, asked.pki)
        : readPkiOnWorker(context.inventory, asked.pkiFrom, name),
  ])
  return {
    facts,
    service,
    ports,
    clock,
    staged: staged?.etcd === asked.version,
    ...(dirs.inPlace && { inPlace: dirs.inPlace }),
    ...(answers && { answers }),
    ...(pki && { pki }),
  }
}

async function serviceSeen(host: RemoteHost, layout: EtcdLayout): Promise<Seen['service']> {
  const unit = systemdUnitOf(layout.service)
  if (unit !== undefined && !(await hasUnit(host, unit))) return 'absent'
  try {
    return (await readServiceState(host, layout)) === 'stopped' ? 'stopped' : 'running'
  } catch (error) {
    if (!(error instanceof ActionError || error instanceof RefusedError)) throw error
    return { unknown: error.message }
  }
}

/** Returns true if systemd has a unit of this name, masked or not. */
export async function hasUnit(host: RemoteHost, unit: string): Promise<boolean> {
  const argv = ['systemctl', 'show', '--property=LoadState', '--', unit]
  const { stdout } = await host.exec({ reads: true, argv, privileged: true })
  return stdout.trim() !== 'LoadState=not-found'
}
