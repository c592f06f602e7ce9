import { z } from 'zod'
import { attempt } from '../../../common/failure.ts'
import { memberOn } from '../../../common/look-up.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { hasData, readDataDirectories } from '../../access/host/data-directories.ts'
import { readWalSegment } from '../../access/host/wal-end.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'
import { askStatus } from '../../backup/snapshots/member-status.ts'
import { surveyed } from './choice.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  hosts: z.array(z.string()).describe('The hosts that recover.survey reached'),
  clusterId: z.string().describe('The ID of the cluster, from recover.survey'),
  knownIndex: z.int().min(0).describe('The highest known Raft log index, from recover.survey'),
  logs: surveyed.shape.hosts.default([]).describe('The hosts in that survey, with the ends of their logs'),
})

export const recoverRecheck = defineAction({
  name: 'recover.recheck',
  title: 'check whether the cluster regained quorum',
  doc: 'Checks for signs that a cluster has had quorum since recover.survey, which can happen while an approval is pending: a member that has a leader, or a log with newer committed entries or entries of a newer term. Does not read any database. Changes nothing.',
  effect: 'read',
  needs: ['api', 'host'],
  subject: ['cluster'],
  input,
  output: z.strictObject({
    problems: z.array(z.string()).describe('The signs found'),
    withData: z.array(z.string()).describe('The hosts that currently have data from any cluster'),
    unknown: z.array(z.string()).describe('Reasons why a host or a log could not be read'),
  }),
  example: { cluster: 'demo', hosts: ['host-1'], clusterId: 'c1a5', knownIndex: 150 },
  run: async (asked, context) => {
    const looks = await Promise.all(asked.hosts.map((host) => attempt(() => lookAt(context, asked, host))))
    return {
      problems: looks.flatMap((look) => ('value' in look ? (look.value.sign ?? []) : [])),
      withData: looks.flatMap((look) => ('value' in look && look.value.hasData ? look.value.host : [])),
      unknown: looks.flatMap((look) => ('why' in look ? look.why : [])),
    }
  },
})

async function lookAt(
  context: ActionContext,
  { cluster, clusterId, knownIndex, logs }: z.output<typeof input>,
  name: string,
): Promise<{ readonly host: string; readonly hasData: boolean; readonly sign?: string }> {
  const place = etcdHost({ cluster, host: name }, context)
  const { cluster: listed, remote: host, layout } = place
  const [status, directories] = await Promise.all([askStatus(place), readDataDirectories(host, layout)])
  const seen = { host: name, hasData: hasData(directories, name).is === 'yes' }
  // If the cluster has had several histories, `knownIndex` covers only one, and this log may have been longer already.
  const own = logs.filter((log) => log.clusterId === clusterId)
  const before = own.find((log) => log.host === name)
  const known = Math.max(knownIndex, before?.index ?? 0)
  const knownTerm = before?.term || Math.max(0, ...own.map(({ term }) => term))
  const grown = { ...seen, sign: `The log on ${name} has newer entries.` }
  if (status !== undefined && status.leader !== '0' && memberOn(listed, name) !== undefined)
    return { ...seen, sign: `etcd on ${name} has a leader again.` }
  if (status?.clusterId === clusterId) return status.raftIndex > known ? grown : seen
  const { inPlace } = directories
  if (inPlace?.identity?.clusterId !== clusterId) return seen
  const { commit, term } = (await readWalSegment(host, inPlace.log, context.signal)).end
  // A crash loses the latest commit index (see `committedTo`), but only an elected leader adds entries of a new term.
  return commit > known || term > (knownTerm || Infinity) ? grown : seen
}
