import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { leaderLast, ordered } from '../upgrade/upgrade-check.ts'
import { readWrittenSettings } from '../../config/files/settings-on-host.ts'
import { writeObstacles } from '../../config/files/write-obstacles.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { readMounts } from '../../config/files/mounts.ts'
import { checkNewCertificates } from './new-certificates.ts'
import { type PlainMember, tlsPlan, tlsSteps, whyNoRounds } from './tls-plan.ts'
import { memberHosts } from '../../access/host/etcd-host.ts'
import { problemsOf } from '../../../common/problems.ts'
import { inspectMembers } from '../upgrade/members-now.ts'

const member = ordered.omit({ version: true }).extend(tlsSteps.shape)

export const tlsCheck = defineAction({
  name: 'etcd.tls.check',
  title: 'check that the cluster can switch to TLS',
  doc: 'Plans the migration of a plaintext cluster to TLS in up to three rounds of restarts, without losing quorum. Returns the settings of each member for each round, and which rounds remain. Checks that the certificates are valid and that all members and Quorate trust each other. Changes nothing.',
  effect: 'read',
  needs: ['api', 'host'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    certificates: z
      .string()
      .default('')
      .describe(
        'Directory on the worker\'s machine with one subdirectory of files for each host; "" if the files are already on the hosts',
      ),
    files: z.string().default('/etc/etcd/pki').describe('Directory for the files on the hosts'),
    plainClients: z.boolean().default(true).describe('Continue to allow client connections without TLS'),
  }),
  output: z.strictObject({
    problems: z.array(z.string()).describe('The problems, one sentence each'),
    warnings: z.array(z.string()).describe('Warnings to review before approving'),
    trust: z.boolean().describe('True if members still need their certificates'),
    peers: z.boolean().describe('True if peer connections still need to be switched to TLS'),
    clients: z.boolean().describe('True if client connections without TLS still need to be disabled'),
    order: z.array(member).describe('All members in the order in which to change them, with the leader last'),
  }),
  example: { cluster: 'demo', certificates: '/secure/pki' },
  timeoutMs: 120_000,
  run: async ({ cluster: name, certificates, files, plainClients }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const seen = await inspectMembers(context, name)
    const hosts = memberHosts(cluster, context)
    const members = await Promise.all(
      hosts.map(async ({ member: each, name: host, remote, layout }): Promise<PlainMember> => {
        const settings = (await readWrittenSettings(remote, layout)) ?? new Map<string, string>()
        const mounts = await readMounts(remote, layout)
        return { name: each, host, layout, settings, mounts, peerUrls: seen.byName[each]?.peerUrls ?? [] }
      }),
    )
    const { needs, byName } = tlsPlan(members, files, plainClients)
    const obstacles = await Promise.all(
      hosts.map((host) => {
        const { trust, peers, clients } = byName[host.member] ?? {}
        return writeObstacles(host, { ...trust, ...peers, ...clients })
      }),
    )
    const tls = await checkNewCertificates(
      hosts,
      needs.trust ? certificates : '',
      (each) => byName[each]?.trust ?? {},
    )
    const order = leaderLast(seen).flatMap(({ name: each, host, id }) => {
      const steps = byName[each]
      return steps ? [{ name: each, host, id, ...steps }] : []
    })
    return {
      problems: problemsOf(
        cluster.tls?.cert === undefined &&
          `Quorate has no certificate for ${name}. Add \`tls\` with ca, cert and key to the cluster in the inventory first.`,
        members.flatMap((each) => whyNoRounds(each) ?? []),
        obstacles,
        tls.problems,
      ),
      warnings: [...tls.warnings],
      ...needs,
      order,
    }
  },
})
