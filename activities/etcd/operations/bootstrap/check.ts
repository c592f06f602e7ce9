import { randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { attempt, InputError } from '../../../common/failure.ts'
import { clusterNamed, memberOn } from '../../../common/look-up.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { readServiceState } from '../../access/managers/manager.ts'
import { readMounts, pathSeen } from '../../config/files/mounts.ts'
import { systemdUnitOf } from '../../access/managers/systemd.ts'
import { type BareHost, judgeNewCluster, type Seen } from './judge-new-cluster.ts'
import { readPki, hasLocalPki } from './pki.ts'
import { type PeerDiscovery, firstSettings, initialClusterOf, laterSettings } from './plan.ts'
import { findUnreachedPeers } from './reach.ts'
import { allHosts } from './preconditions.ts'
import { hasUnit } from './unit.ts'
import { newCluster, pkiInputs, srvName } from './inputs.ts'
import { type EtcdHost, memberHosts } from '../../access/host/etcd-host.ts'
import { parseChanges } from '../../config/formats/changes.ts'
import { problemsOf } from '../../../common/problems.ts'
import { readTargetHost } from '../../access/host/target-host.ts'
import { readEtcdProgram } from '../../config/binaries/programs.ts'
import { readNextVersion } from '../../config/binaries/next-version.ts'
import { versionDirectory } from '../../config/binaries/can-stage.ts'
import { askStatus } from '../../backup/snapshots/member-status.ts'
import { findAnyServing } from '../upgrade/members-now.ts'

const memberPlan = z.strictObject({
  member: z.string().describe('The member'),
  host: z.string().describe('The host to run it on'),
  first: z
    .record(z.string(), z.string())
    .describe(
      'Settings for the first start of the member, keyed by flag name. An empty value removes a setting',
    ),
  later: z.record(z.string(), z.string()).describe('Settings for all later starts'),
})

const input = newCluster.extend({
  version: z
    .string()
    .regex(/^(\d+\.\d+\.\d+)?$/)
    .default('')
    .describe('The version to upload to the hosts. Empty to use the installed version'),
  discovery: z
    .enum(['static', 'dns', 'service'])
    .default('static')
    .describe('How members discover each other: a static list, DNS SRV records or an etcd discovery service'),
  domain: z.string().default('').describe('For dns discovery: the domain with the SRV records'),
  srvName,
  registry: z
    .string()
    .default('')
    .describe('The inventory cluster that acts as the discovery service. Applies only to service discovery'),
  ...pkiInputs,
  settings: z.array(z.string()).default([]).describe('Additional settings, each as flag=value'),
  acknowledgeNoTls: z
    .boolean()
    .default(false)
    .describe('Allow members that serve clients or peers without TLS'),
})
type Input = z.output<typeof input>

export const bootstrapCheck = defineAction({
  name: 'etcd.bootstrap.check',
  title: 'check new cluster prerequisites',
  doc: "Checks whether a new cluster can be created as described in the inventory. Hosts, including spares, must not be running etcd or have any data. Ports must be free and clocks must be in sync. The etcd binaries must be installed or available to upload. The members must use TLS unless acknowledgeNoTls is set, and their certificates must be valid for each host's address. If etcd is installed, also uses a temporary listener to check that all hosts can reach each other's peer port. Reports each problem and how to fix it. Generates the token of the new cluster and the configuration of every member. Changes nothing.",
  effect: 'read',
  needs: ['host'],
  subject: ['cluster'],
  input,
  output: z.strictObject({
    ok: z.boolean().describe('True if no problems were found'),
    problems: z.array(z.string()).describe('The problems found, one sentence per problem'),
    hosts: z.array(z.string()).describe('Hosts of the members'),
    members: z.array(memberPlan).describe('The members and their settings'),
    initialCluster: z.string().describe('The value for --initial-cluster: each member with its peer URL'),
    token: z.string().describe('The random token of the new cluster'),
    version: z.string().describe('The version to run'),
    tls: z.boolean().describe('Whether the members will use TLS'),
    reached: z.boolean().describe('Whether connectivity between the hosts was checked'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 180_000,
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const token = randomBytes(16).toString('hex')
    const { settings: more, problems: invalid } = parseChanges(asked.settings)
    const discovery = discoveryOf(asked, token, context)
    const hosts = await Promise.all(allHosts(cluster.name, context).map((host) => look(host, asked)))
    const problems = problemsOf(
      invalid,
      judgeNewCluster({
        cluster,
        hosts,
        uploadable: await hasVersion(cluster, asked.version),
        version: asked.version,
        acknowledgeNoTls: asked.acknowledgeNoTls,
        nowMs: Date.now(),
        needsDiscoveryService: discovery.kind === 'service',
      }),
      discovery.kind === 'service' && (await checkRegistry(discovery.registry, context)),
    )
    const canListen =
      problems.length === 0 &&
      hosts.every(({ seen, member }) => member === undefined || seen?.facts.etcd !== undefined)
    const all = problemsOf(problems, canListen && (await findUnreachedPeers(cluster.name, context)))
    const members = await Promise.all(
      memberHosts(cluster, context).map(async ({ member, name: host, remote, layout }) => {
        const answers = hosts.some((each) => each.host === host && each.seen !== undefined)
        const mounts = answers ? await readMounts(remote, layout) : undefined
        const own = { cluster, discovery, more, pki: pathSeen(mounts, asked.pki) }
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
      version: asked.version || (hosts.find(({ member }) => member !== undefined)?.seen?.version ?? ''),
      tls: Object.values(cluster.members).some((host) => layoutOn(cluster, host).scheme === 'https'),
    }
  },
})

function discoveryOf(asked: Input, token: string, { inventory }: ActionContext): PeerDiscovery {
  switch (asked.discovery) {
    case 'static':
      return { kind: 'static' }
    case 'dns':
      if (asked.domain === '') throw new InputError('The "dns" discovery method requires the "domain" input.')
      return { kind: 'dns', domain: asked.domain, name: asked.srvName }
    case 'service':
      if (asked.registry === '')
        throw new InputError(
          'The "service" discovery method requires the "registry" input, which must name a cluster in the inventory.',
        )
      return { kind: 'service', registry: clusterNamed(inventory, asked.registry), token }
  }
}

/** Checks that the discovery service responds, because the new members query it at startup. */
async function checkRegistry({ name }: Cluster, context: ActionContext) {
  const answer = await attempt(() => findAnyServing(context, name))
  return 'why' in answer && `The registry ${name} is not responding: ${answer.why}`
}

async function hasVersion({ binaries }: Cluster, version: string): Promise<boolean> {
  if (binaries === undefined || version === '') return false
  const names = await readdir(join(binaries, version)).catch((): string[] => [])
  return names.includes('etcd')
}

async function look(host: EtcdHost, asked: Input): Promise<BareHost> {
  const { name, layout, cluster } = host
  const member = memberOn(cluster, name)
  const seen = await attempt(() => seenOn(host, asked, member !== undefined))
  return { host: name, layout, member, ...('why' in seen ? { unreachable: seen.why } : { seen: seen.value }) }
}

async function seenOn(host: EtcdHost, asked: Input, isMember: boolean): Promise<Seen> {
  const { scheme } = host.layout
  const [target, version, staged, service, answers, pki] = await Promise.all([
    readTargetHost(host),
    isMember ? readNextVersion(host) : '',
    asked.version === '' ? undefined : readEtcdProgram(host.remote, versionDirectory(host, asked.version)),
    serviceSeen(host),
    askStatus(host),
    scheme === 'https' && (isMember || hasLocalPki(host, asked)) ? readPki(host, asked) : undefined,
  ])
  return { ...target, version, service, answers, pki, staged: staged?.version === asked.version }
}

async function serviceSeen({ remote, layout }: EtcdHost): Promise<Seen['service']> {
  const unit = systemdUnitOf(layout.service)
  if (unit !== undefined && !(await hasUnit(remote, unit))) return 'absent'
  const state = await attempt(() => readServiceState(remote, layout))
  return 'why' in state ? { unknown: state.why } : state.value === 'stopped' ? 'stopped' : 'running'
}
