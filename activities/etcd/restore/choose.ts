import { z } from 'zod'
import { RefusedError } from '../../common/failure.ts'
import { definePureAction, fieldsFrom } from '../../engine/action/pure-action.ts'
import { type RecoveryChoice, recoveryChoice, recoveryRequest, surveyed } from './choice.ts'
import { hostView } from './survey-view.ts'
import { triedSurvivor } from './survivor.ts'

const chooseInput = z.strictObject({
  ...recoveryRequest,
  way: z.enum(['recommended', 'start', 'survivor', 'snapshot']).default('recommended').describe('The way'),
  host: z.string().default('').describe('The host of the survivor or of the snapshot. Default: the best'),
  path: z.string().default('').describe('The path of the snapshot on that host'),
})

export const recoverChoose = definePureAction({
  name: 'recover.choose',
  title: 'choose how to recover',
  doc: 'Chooses the way to recover a cluster and the data to use, from recover.survey and the wishes of a person. Refuses if that is not possible. Asks no host.',
  subject: ['cluster'],
  input: chooseInput,
  output: recoveryChoice,
  example: { cluster: 'demo', way: 'survivor' },
  compute: choose,
})

function choose({ way: wanted, ...asked }: z.output<typeof chooseInput>): RecoveryChoice {
  const { survey, point } = asked
  const planned = point.path !== ''
  const named = asked.host !== '' || asked.path !== ''
  const wish = wanted !== 'recommended' ? wanted : named ? 'snapshot' : survey.recommend
  const way = planned ? 'snapshot' : survey.lost ? wish : 'none'
  const best = way === 'survivor' ? { ...survey.survivor, path: '' } : survey.snapshot
  const { host, path, revision } = planned ? point : named ? { ...asked, revision: -1 } : best
  const withData = survey.hosts.filter((one) => one.member !== '' && one.clusterId === survey.clusterId)
  const choice = {
    ...asked,
    ...{ way, host, path, revision, named, planned },
    member: survey.hosts.find((one) => one.host === host)?.member ?? '',
    point: way === 'snapshot' && !planned && !named ? survey.point : point,
    // A repair does not change what etcd's log says, so whoever chooses the start gets it.
    startable:
      wanted === 'start' ? withData.filter(({ readable }) => readable).map(hostOf) : survey.startable,
    oldHosts: survey.hosts
      .filter((one) => one.reachable && (one.member !== '' || one.data === 'there'))
      .map(hostOf),
  } as const
  const repair = wanted === 'recommended' && !planned && survey.mendFirst
  const problem = (survey.lost || planned) && (repair || whyImpossible(choice))
  if (problem) throw new RefusedError(problem, { code: 'restore-impossible' })
  return choice
}

const hostOf = ({ host }: { readonly host: string }): string => host

function whyImpossible(choice: RecoveryChoice): string | false {
  const { cluster, survey, way, host, path, named, planned } = choice
  const elsewhere = `${survey.unknown.join(' ')} If you have a snapshot elsewhere, name it in etcd-restore-snapshot. For a file on this machine: --local --snapshot FILE.`
  if (way === 'none')
    return `${cluster} cannot be recovered, because no usable data or backup was found: ${survey.because} ${elsewhere}`
  if (way === 'start')
    return (
      choice.startable.length === 0 &&
      `No stopped member has data that etcd can start with. Use way=survivor or way=snapshot. ${survey.because}`
    )
  if (way === 'survivor') {
    const withData = survey.hosts.filter(({ member, data }) => member !== '' && data === 'there').map(hostOf)
    if (named) return !withData.includes(host) && `${host} has no data of a member of ${cluster}.`
    return withData.length === 0 && `${survey.survivor.loses} Use etcd-restore-snapshot.`
  }
  if (named && (host === '' || path === '')) return 'Set both snapshotHost and snapshotPath, or neither.'
  if (!named && !planned && !survey.snapshot.possible) return `${survey.snapshot.loses} ${elsewhere}`
  return !survey.hosts.some(({ reachable }) => reachable) && `No host of ${cluster} can be reached.`
}

const survivorInput = z.strictObject({
  cluster: recoveryRequest.cluster,
  choice: recoveryChoice.describe('The output of recover.choose'),
  survey: surveyed
    .extend({
      byHost: z.record(z.string(), fieldsFrom(hostView, 'member', 'memberId', 'revision', 'readable', 'why')),
    })
    .describe('The output of recover.survey after the members have stopped'),
  tried: fieldsFrom(triedSurvivor, 'memberId', 'clusterId', 'revision', 'keys', 'path')
    .optional()
    .describe('The output of survivor.try'),
})

export const recoverSurvivor = definePureAction({
  name: 'recover.survivor',
  title: 'choose the survivor',
  doc: 'Chooses the survivor again, once the members have stopped and all their data can be read. Refuses if no data can be used, or if an unreachable host is back with data. With the result of survivor.try, also refuses a copy that differs from the original or is older than a backup. Asks no host.',
  subject: ['cluster'],
  input: survivorInput,
  output: recoveryChoice,
  example: { cluster: 'demo' },
  compute: chooseSurvivor,
})

function chooseSurvivor({ choice, survey: { byHost, ...survey }, tried }: z.output<typeof survivorInput>) {
  const { named } = choice
  const host = named ? choice.host : survey.survivor.host
  const { member = '', memberId, revision = 0, readable, why } = byHost[host] ?? {}
  const backup = survey.newestBackup
  const returned = survey.hosts.filter(
    (one) => one.data === 'there' && choice.survey.unreachable.includes(one.host),
  )
  const problems = [
    returned.length > 0 &&
      `${returned.map(hostOf).join(', ')} can be reached again, and may have newer data. Start the recovery again.`,
    !named && !survey.survivor.possible && `No data directory can be used: ${survey.survivor.loses}`,
    named && !readable && `The data on ${host} cannot be used: ${why}`,
    tried &&
      (tried.memberId !== memberId || tried.revision < revision) &&
      `The copy of the data on ${host} started with revision ${tried.revision} and member ID ${tried.memberId}, but the original has ${revision} and ${memberId}. Do not use it. Use etcd-restore-snapshot.`,
    !named &&
      backup.ownership === 'own' &&
      backup.clusterId === tried?.clusterId &&
      backup.revision > tried.revision &&
      `The newest sound backup is at revision ${backup.revision}, but the data of ${member} only at ${tried.revision}. Restore the backup (etcd-restore-snapshot), or set host to use this data anyway.`,
  ].filter((problem) => typeof problem === 'string')
  if (problems.length > 0) throw new RefusedError(problems.join(' '), { code: 'restore-impossible' })
  const copy = tried && { path: tried.path, revision: tried.revision, keys: tried.keys }
  return { ...choice, survey, host, member, revision, ...copy }
}
