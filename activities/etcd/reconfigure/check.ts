import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { readEtcdProgram } from '../upgrade/programs.ts'
import { leaderLast, ordered } from '../upgrade/upgrade-check.ts'
import { readSettings } from '../config/settings-on-host.ts'
import { writeObstacles } from '../config/write-obstacles.ts'
import { allowingFlags, whyNotAllowed } from './allowed-names.ts'
import { readChanges } from './changes.ts'
import { checkNewCertificates, readPresentTls } from './new-certificates.ts'
import { readTls } from './new-files.ts'
import type { Changes } from '../settings/changes.ts'
import { type EtcdHost, memberHosts } from '../host/etcd-host.ts'
import { problemsOf } from '../../common/problems.ts'
import { whyRefused } from './try.ts'
import { inspectMembers } from '../upgrade/members-now.ts'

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
    const { settings, problems } = readChanges(texts)
    const hosts = memberHosts(name, context)
    const [refused, tls, seen] = await Promise.all([
      Promise.all(hosts.map((host) => settingProblems(host, settings))),
      checkNewCertificates(hosts, certificates, () => settings),
      inspectMembers(context, name),
    ])
    const empty = texts.length === 0 && certificates === ''
    return {
      settings,
      problems: problemsOf(
        empty && 'Neither settings nor certificates were given: there is nothing to change.',
        problems,
        refused,
        tls.problems,
      ),
      warnings: [...tls.warnings],
      order: leaderLast(seen),
    }
  },
})

async function settingProblems(host: EtcdHost, settings: Changes): Promise<readonly string[]> {
  const program = await readEtcdProgram(host.remote, host.layout.binDir)
  const found = await Promise.all([
    whyRefused(host, settings),
    allowingFlags.some((flag) => settings[flag]) ? peerRejected(host, settings) : [],
    writeObstacles(host, settings, program?.version),
  ])
  return found.flat()
}

/** The first member that restarts with the settings meets the certificates that the others have now. */
async function peerRejected(
  { remote: host, layout }: EtcdHost,
  settings: Changes,
): Promise<readonly string[]> {
  const present = (await readSettings(host, layout)) ?? new Map<string, string>()
  const [leaf] = readTls(await readPresentTls(host, present)).peer.chain ?? []
  if (leaf) return whyNotAllowed(settings, host.name, leaf)
  const path = present.get('peer-cert-file')
  return path
    ? [`Whether the others would accept ${host.name} is unknown, because ${path} cannot be read there.`]
    : []
}
