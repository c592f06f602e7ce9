import { readFile } from 'node:fs/promises'
import { z } from 'zod'
import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { findRefusedSettings } from '../config/refused-settings.ts'
import { readEtcdProgram } from '../upgrade/programs.ts'
import { leaderLast, ordered } from '../upgrade/upgrade-check.ts'
import { readSettings, readWrittenSettings } from '../config/settings-on-host.ts'
import { asChanges } from '../config/config-plan.ts'
import { inspectCluster } from '../inspect/inspect.ts'
import { findChangedSinceStart } from '../inspect/process-state.ts'
import { writeObstacles } from '../config/write-obstacles.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { readTextOnHost } from '../../host/inspect/text-on-host.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { findTlsPaths } from '../config/mounts.ts'
import { allowingFlags, whyNotAllowed } from './allowed-names.ts'
import { tlsUses, withChanges } from './certificate-settings.ts'
import { type Changes, readChanges } from './changes.ts'
import {
  type CertificateVerdict,
  type ClientTlsHeld,
  type HostTls,
  judgeCertificates,
} from './judge-certificates.ts'
import { certificatesIn, readNewFiles, readTls } from './new-files.ts'
import { messageOf } from '../../../dsl/util/text.ts'

export const reconfigureCheck = defineAction({
  name: 'etcd.reconfigure.check',
  title: 'check a change of settings or certificates',
  doc: "Checks new settings on every host: etcd must accept each of them, the configuration must have a place for them, and the member must run with the settings in its files. Checks new certificates: they must match their keys and name the host's address. All members and Quorate must trust each other at every moment while one member after another is changed. Reports each obstacle. Changes nothing.",
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    settings: z
      .array(z.string())
      .default([])
      .describe('Each as FLAG=VALUE, such as quota-backend-bytes=8589934592; FLAG= removes it'),
    certificates: z
      .string()
      .default('')
      .describe(
        'Directory on the worker\'s machine with one subdirectory of files for each host; "" for no new certificates',
      ),
  }),
  output: z.strictObject({
    settings: z.record(z.string(), z.string()).describe('The settings by flag; "" removes one'),
    problems: z.array(z.string()).describe('The problems, one sentence each'),
    warnings: z.array(z.string()).describe('Facts to know before approving, one sentence each'),
    order: z.array(ordered).describe('All members in the order to change them: the leader last'),
  }),
  example: { cluster: 'demo', settings: ['auto-compaction-mode=periodic', 'auto-compaction-retention=8h'] },
  timeoutMs: 120_000,
  run: async ({ cluster: name, settings: texts, certificates }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const { settings, problems } = readChanges(texts)
    const hosts = Object.values(cluster.members)
    const [refused, tls, seen] = await Promise.all([
      Promise.all(hosts.map((host) => settingProblems(context, cluster, host, settings))),
      checkNewCertificates(context, cluster, certificates, () => settings),
      inspectCluster(cluster, context.cluster(name), { hash: false, signal: context.signal }),
    ])
    const empty = texts.length === 0 && certificates === ''
    return {
      settings,
      problems: [
        ...(empty ? ['Neither settings nor certificates were given: there is nothing to change.'] : []),
        ...problems,
        ...refused.flat(),
        ...tls.problems,
      ],
      warnings: [...tls.warnings],
      order: leaderLast(seen),
    }
  },
})

async function settingProblems(
  context: ActionContext,
  cluster: Cluster,
  host: string,
  settings: Changes,
): Promise<readonly string[]> {
  const set = Object.entries(settings)
    .filter(([, value]) => value !== '')
    .map(([flag, value]) => ({ flag, value }))
  const layout = layoutOn(cluster, host)
  const remote = context.host(host)
  const program = await readEtcdProgram(remote, layout.binDir)
  const [rejected, refused, obstacles] = await Promise.all([
    allowingFlags.some((flag) => settings[flag]) ? peerRejected(remote, layout, settings) : [],
    findRefusedSettings(remote, `${layout.binDir}/etcd`, set),
    writeObstacles(remote, layout, asChanges(settings), program?.version),
  ])
  return [
    ...refused.map(({ flag, value, why }) => `etcd on ${host} does not accept --${flag}=${value}: ${why}.`),
    ...rejected,
    ...obstacles,
  ]
}

/** The first member that restarts with the settings meets the certificates that the others have now. */
async function peerRejected(
  host: RemoteHost,
  layout: EtcdLayout,
  settings: Changes,
): Promise<readonly string[]> {
  const present = (await readSettings(host, layout)) ?? new Map<string, string>()
  const [leaf] = readTls(await presentTexts(host, present)).peer.chain ?? []
  if (leaf) return whyNotAllowed(settings, host.name, leaf)
  const path = present.get('peer-cert-file')
  return path
    ? [`Whether the others would accept ${host.name} is unknown, because ${path} cannot be read there.`]
    : []
}

/**
 * Judges whether the certificates in a directory of the worker's machine can replace those of the members. `changes` gives
 * the settings that change at the same time. The directory "" means no new certificates.
 */
export async function checkNewCertificates(
  context: ActionContext,
  cluster: Cluster,
  directory: string,
  changes: (host: string) => Changes,
): Promise<CertificateVerdict> {
  if (directory === '') return { problems: [], warnings: [] }
  const looks = await Promise.all(
    Object.values(cluster.members).map((host) =>
      lookAtHost(context, cluster, host, directory, changes(host)),
    ),
  )
  const problems = looks.flatMap((look) => look.problems)
  const hosts = looks.flatMap(({ tls }) => (tls ? [tls] : []))
  if (problems.length > 0) return { problems, warnings: [] }
  const client = await clientHeld(cluster)
  return judgeCertificates({ hosts, ...(client && { client }), nowMs: Date.now() })
}

async function lookAtHost(
  context: ActionContext,
  cluster: Cluster,
  host: string,
  directory: string,
  settings: Changes,
): Promise<{ readonly tls?: HostTls; readonly problems: readonly string[] }> {
  const layout = layoutOn(cluster, host)
  const remote = context.host(host)
  const written = (await readWrittenSettings(remote, layout)) ?? new Map<string, string>()
  const now = await findTlsPaths(remote, layout, written)
  const next = await findTlsPaths(remote, layout, withChanges(written, settings))
  const { files, problems } = await readNewFiles(directory, host, next)
  if (problems.length > 0) return { problems }
  const fresh = new Map(files.flatMap(({ flags, bytes }) => flags.map((flag) => [flag, bytes] as const)))
  const authority = now.get('peer-trusted-ca-file')
  const [present, [unread]] = await Promise.all([
    presentTexts(remote, now),
    authority === undefined ? [] : findChangedSinceStart(remote, layout.dataDir, [authority]),
  ])
  try {
    const tls = { host, address: layout.address, now: readTls(present), next: readTls(fresh), unread }
    return { tls, problems: [] }
  } catch (error) {
    return { problems: [`For ${host}, ${messageOf(error)}.`] }
  }
}

/** Reads the present certificates and authorities of a host, but no keys. */
async function presentTexts(
  host: RemoteHost,
  settings: ReadonlyMap<string, string>,
): Promise<ReadonlyMap<string, string>> {
  const flags = tlsUses.flatMap(({ cert, ca }) => [cert, ca])
  const texts = await Promise.all(
    flags.map(async (flag) => {
      const path = settings.get(flag)
      const text = path ? await readTextOnHost(host, path) : undefined
      return text === undefined ? [] : [[flag, text] as const]
    }),
  )
  return new Map(texts.flat())
}

async function clientHeld({ tls }: Cluster): Promise<ClientTlsHeld | undefined> {
  if (!tls) return undefined
  const chain = tls.cert === undefined ? undefined : certificatesIn(await readFile(tls.cert), 'tls.cert')
  return { authorities: certificatesIn(await readFile(tls.ca), 'tls.ca'), ...(chain && { chain }) }
}
