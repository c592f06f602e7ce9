import { z } from 'zod'
import { ActionError, attempt } from '../../../common/failure.ts'
import { clusterNamed, memberOn } from '../../../common/look-up.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { hasData, readDataDirectories } from '../../access/host/data-directories.ts'
import { readWalSegment } from '../../access/host/wal-end.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { askStatus } from '../../backup/snapshots/member-status.ts'
import { asJson } from '../../../common/as-json.ts'
import { blankOf } from '../../../common/blank.ts'
import { type RecoveryDecision, decision, isNamed } from './decision.ts'
import { oldHostsOf } from './restore-inputs.ts'
import { isInPlace } from '../survey/copy.ts'
import { withinTime } from '../../../common/within-time.ts'
import { type BackupLocation, backupLocations } from '../../backup/snapshots/destinations.ts'
import { findBackups, knownDefect } from '../../backup/snapshots/store.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  decision: decision.describe('The output of recover.revise'),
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
  example: { cluster: 'demo', decision: asJson(blankOf(decision)) },
  run: async ({ cluster, decision: asked }, context) => {
    const hosts = oldHostsOf(asked)
    const isDown = asked.situation === 'down'
    const [newer, looks] = await Promise.all([
      findNewerBackup(context, cluster, asked),
      Promise.all(
        (isDown ? hosts : []).map((host) =>
          attempt(() => lookAt(etcdHost({ cluster, host }, context), asked)),
        ),
      ),
    ])
    return {
      problems: looks.flatMap((look) => ('value' in look ? (look.value.sign ?? []) : [])).concat(newer),
      hasNewerBackup: newer.length > 0,
      // A member that was failing to start beside a serving cluster may have created its directory since.
      withData:
        asked.situation === 'replace'
          ? hosts
          : looks.flatMap((look) => ('value' in look && look.value.hasData ? look.value.host : [])),
      unknown: looks.flatMap((look) => ('why' in look ? look.why : [])),
    }
  },
})

/** A host that is still off must not prolong the outage by more than this, and is not asked again at once. */
const [patienceMs, leastWaitMs] = [3000, 10_000]

/** Looks in the destinations that the survey could not read, unless an operator has chosen the backup. */
async function findNewerBackup(
  context: ActionContext,
  name: string,
  { source, request, survey }: RecoveryDecision,
) {
  if (source.kind !== 'backup' || isNamed(request)) return []
  const { unlisted, backupVerdict, rejected } = survey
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
        one.manifest.clusterId === source.clusterId &&
        one.manifest.revision > (source.revision ?? 0),
    )
    .slice(0, 1)
    .map(
      ({ host, manifest }) =>
        `${host} can be reached again, and has a newer backup at revision ${manifest.revision}.`,
    )
}

async function lookAt(
  place: EtcdHost,
  { survey: { copies, clusterId } }: RecoveryDecision,
): Promise<{ readonly host: string; readonly hasData: boolean; readonly sign?: string }> {
  const { name, cluster: listed, remote: host, layout, context } = place
  const [status, directories] = await Promise.all([askStatus(place), readDataDirectories(host, layout)])
  const seen = { host: name, hasData: hasData(directories, name).is === 'yes' }
  const logs = copies.flatMap((one) =>
    one.kind === 'survivor' && isInPlace(one) && one.clusterId === clusterId && one.log
      ? { ...one.log, host: one.host }
      : [],
  )
  const known = Math.max(0, ...logs.map(({ index }) => index))
  const knownTerm =
    logs.find((log) => log.host === name)?.term || Math.max(0, ...logs.map(({ term }) => term))
  const grown = { ...seen, sign: `The log on ${name} has newer entries.` }
  if (status !== undefined && status.leader !== '0' && memberOn(listed, name) !== undefined)
    return { ...seen, sign: `etcd on ${name} has a leader again.` }
  const bare = copies.find((one) => one.kind === 'database' && isInPlace(one) && one.host === name)
  if (status && bare) return status.revision > (bare.revision ?? Infinity) ? grown : seen
  if (status?.clusterId === clusterId) return status.raftIndex > known ? grown : seen
  const { inPlace } = directories
  // The survey has no log of a member whose data is damaged.
  if (inPlace?.identity?.clusterId !== clusterId || !logs.some((log) => log.host === name)) return seen
  const { commit, term } = (await readWalSegment(host, inPlace.log, context.signal)).end
  // A crash loses the latest commit index (see `committedTo`), but only an elected leader adds entries of a new term.
  return commit > known || term > (knownTerm || Infinity) ? grown : seen
}
