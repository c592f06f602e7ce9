import { z } from 'zod'
import { ActionError, attempt } from '../../../common/failure.ts'
import { clusterNamed, memberOn } from '../../../common/look-up.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { hasData, readDataDirectories } from '../../access/host/data-directories.ts'
import { readWalSegment } from '../../access/host/wal-end.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'
import { askStatus } from '../../backup/snapshots/member-status.ts'
import { recoveryChoice, surveyed } from './choice.ts'
import { withinTime } from '../../../common/within-time.ts'
import { type BackupLocation, backupLocations } from '../../backup/snapshots/destinations.ts'
import { findBackups, knownDefect } from '../../backup/snapshots/store.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  hosts: z.array(z.string()).describe('The hosts that recover.survey reached'),
  clusterId: z.string().describe('The ID of the cluster, from recover.survey'),
  knownIndex: z.int().min(0).describe('The highest known Raft log index, from recover.survey'),
  logs: surveyed.shape.hosts.default([]).describe('The hosts in that survey, with the ends of their logs'),
  choice: recoveryChoice.optional().describe('The output of recover.choose'),
})

export const recoverRecheck = defineAction({
  name: 'recover.recheck',
  title: 'check whether the approval still holds',
  doc: 'Checks for signs that a cluster has had quorum since recover.survey, which can happen while an approval is pending: a member that has a leader, or a log with newer committed entries or entries of a newer term. Also looks for a newer backup where the survey could not. Does not read any database. Changes nothing.',
  effect: 'read',
  needs: ['api', 'host'],
  subject: ['cluster'],
  input,
  output: z.strictObject({
    problems: z.array(z.string()).describe('The signs found'),
    hasNewerBackup: z.boolean().default(false).describe('True if the last sign is a newer backup'),
    withData: z.array(z.string()).describe('The hosts that currently have data from any cluster'),
    unknown: z.array(z.string()).describe('Reasons why a host or a log could not be read'),
  }),
  example: { cluster: 'demo', hosts: ['host-1'], clusterId: 'c1a5', knownIndex: 150 },
  run: async (asked, context) => {
    const [newer, looks] = await Promise.all([
      findNewerBackup(context, asked),
      Promise.all(asked.hosts.map((host) => attempt(() => lookAt(context, asked, host)))),
    ])
    return {
      problems: looks.flatMap((look) => ('value' in look ? (look.value.sign ?? []) : [])).concat(newer),
      hasNewerBackup: newer.length > 0,
      withData: looks.flatMap((look) => ('value' in look && look.value.hasData ? look.value.host : [])),
      unknown: looks.flatMap((look) => ('why' in look ? look.why : [])),
    }
  },
})

/** A host that is still off must not prolong the outage by more than this, and is not asked again at once. */
const [patienceMs, leastWaitMs] = [3000, 10_000]

/** Looks in the destinations that the survey could not read, unless an operator has chosen the backup. */
async function findNewerBackup(context: ActionContext, { cluster: name, choice }: z.output<typeof input>) {
  if (choice?.way !== 'snapshot' || choice.named || choice.planned) return []
  const { unlisted = [], backupVerdict, newestBackup, rejected } = choice.survey
  if (rejected.length === 0 && Date.now() - Date.parse(backupVerdict?.at ?? '') < leastWaitMs) return []
  const places = backupLocations(clusterNamed(context.inventory, name), context).filter(({ host }) =>
    unlisted.includes(host),
  )
  const late = () => new ActionError('It is still unreachable.')
  const list = (place: BackupLocation) =>
    attempt(() =>
      withinTime(
        { ms: patienceMs, signal: context.signal },
        (signal) => findBackups({ ...context, signal }, name, [place]),
        late,
      ),
    )
  return (await Promise.all(places.map(list)))
    .flatMap((found) => ('value' in found ? found.value.backups : []))
    .filter(
      (one) =>
        knownDefect(one) === '' &&
        one.manifest.clusterId === newestBackup.clusterId &&
        one.manifest.revision > choice.revision,
    )
    .slice(0, 1)
    .map(
      ({ host, manifest }) =>
        `${host} can be reached again, and has a newer backup at revision ${manifest.revision}.`,
    )
}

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
