import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { readEtcdProgram } from '../../config/binaries/programs.ts'
import { leaderLast, ordered } from '../upgrade/upgrade-check.ts'
import { readSettings } from '../../config/files/settings-on-host.ts'
import { writeObstacles } from '../../config/files/write-obstacles.ts'
import { allowingFlags, whyPeerNameRejected } from './allowed-names.ts'
import { consequence, consequenceList } from '../../../common/consequence-schema.ts'
import { consequencesOfSettings, quotaBelowSize } from './consequences.ts'
import { readChanges } from './changes.ts'
import { checkNewCertificates, readPresentTls } from './new-certificates.ts'
import { readTls } from './new-files.ts'
import type { Changes } from '../../config/formats/changes.ts'
import { type EtcdHost, memberHosts } from '../../access/host/etcd-host.ts'
import { problemsOf } from '../../../common/problems.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { findRejectedSettings } from './try.ts'
import { inspectMembers } from '../upgrade/members-now.ts'

export const reconfigureCheck = defineAction({
  name: 'etcd.reconfigure.check',
  title: 'check the new settings or certificates',
  doc: "Checks new settings and certificates on every host. etcd must accept each setting, and Quorate must be able to write it to the configuration. The running member must match its configuration files. Each new certificate must match its key and be valid for the host's address. All members and Quorate must trust each other throughout the rolling change. Reports each problem, and warns about settings that would hurt this cluster. Changes nothing.",
  effect: 'read',
  needs: ['api', 'host'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    settings: z
      .array(z.string())
      .default([])
      .describe('Settings as FLAG=VALUE, such as quota-backend-bytes=8589934592; FLAG= removes a setting'),
    certificates: z
      .string()
      .default('')
      .describe(
        'Directory on the worker\'s machine with one subdirectory of files for each host; "" for no new certificates',
      ),
  }),
  output: z.strictObject({
    settings: z.record(z.string(), z.string()).describe('The settings, keyed by flag; "" removes a setting'),
    problems: z.array(z.string()).describe('The problems, one sentence each'),
    warnings: z.array(z.string()).describe('Warnings to review before approving'),
    consequences: consequenceList,
    stopsWrites: z.boolean().describe('True if the database already exceeds the new quota'),
    byKubeadm: z
      .boolean()
      .describe('True if the members are static pods, whose manifests kubeadm may regenerate'),
    order: z
      .array(ordered)
      .describe('All members in the order in which to change them, with the leader last'),
  }),
  example: { cluster: 'demo', settings: ['auto-compaction-mode=periodic', 'auto-compaction-retention=8h'] },
  timeoutMs: 120_000,
  run: async ({ cluster: name, settings: texts, certificates }, context) => {
    const { settings, problems } = readChanges(texts)
    const hosts = memberHosts(name, context)
    const [refused, tls, seen, current] = await Promise.all([
      Promise.all(hosts.map((host) => settingProblems(host, settings))),
      checkNewCertificates(hosts, certificates, () => settings),
      inspectMembers(context, name),
      Promise.all(
        hosts.map(
          async ({ name: host, remote, layout }) =>
            [host, await readSettings(remote, layout).catch(() => undefined)] as const,
        ),
      ),
    ])
    const empty = texts.length === 0 && certificates === ''
    const consequences = [
      ...consequencesOfSettings({
        changes: settings,
        current: new Map(current),
        databaseBytes: seen.dbSizeBytes,
      }),
      ...consequence(
        'change',
        'certificates',
        certificates !== '' && `install the certificates from ${certificates}.`,
      ),
      ...tls.warnings.flatMap((warning) => consequence('warning', '', warning)),
    ]
    return {
      settings,
      problems: problemsOf(
        empty && 'No settings or certificates were specified, so there is nothing to change.',
        problems,
        refused,
        tls.problems,
      ),
      warnings: consequences.flatMap(({ kind, text }) => (kind === 'warning' ? text : [])),
      consequences,
      stopsWrites: consequences.some(({ code }) => code === quotaBelowSize),
      byKubeadm: hosts.some(({ layout }) => serviceManager(layout.service).isSetUpByKubeadm),
      order: leaderLast(seen),
    }
  },
})

async function settingProblems(host: EtcdHost, settings: Changes): Promise<readonly string[]> {
  const program = await readEtcdProgram(host.remote, host.layout.binDir)
  const found = await Promise.all([
    findRejectedSettings(host, settings),
    allowingFlags.some((flag) => settings[flag]) ? peerRejected(host, settings) : [],
    writeObstacles(host, settings, program?.version),
  ])
  return found.flat()
}

/** The first member to restart with the new settings must accept the current certificates of the others. */
async function peerRejected({ remote: host, layout }: EtcdHost, settings: Changes) {
  const present = (await readSettings(host, layout)) ?? new Map<string, string>()
  const [leaf] = readTls(await readPresentTls(host, present)).peer.chain ?? []
  if (leaf) return whyPeerNameRejected(settings, host.name, leaf)
  const path = present.get('peer-cert-file')
  if (!path) return []
  return [
    `Could not determine whether the other members would accept ${host.name}, because ${path} cannot be read on that host.`,
  ]
}
