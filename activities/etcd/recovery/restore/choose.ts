import { z } from 'zod'
import { RefusedError } from '../../../common/failure.ts'
import { definePureAction, fieldsFrom } from '../../../engine/action/pure-action.ts'
import { otherWay, type RecoveryChoice, recoveryChoice, recoveryRequest, surveyed } from './choice.ts'
import { hostView } from '../survey/survey-view.ts'
import { restoreWithoutLog } from '../../findings/history.ts'
import { triedSurvivor } from './survivor.ts'

const chooseInput = z.strictObject({
  ...recoveryRequest,
  way: z
    .enum(['recommended', 'start', 'survivor', 'snapshot'])
    .default('recommended')
    .describe('The recovery method'),
  host: z
    .string()
    .default('')
    .describe('The host of the survivor or of the snapshot. Default: the best candidate'),
  path: z.string().default('').describe('The path of the snapshot on that host'),
})

export const recoverChoose = definePureAction({
  name: 'recover.choose',
  title: 'choose how to recover',
  doc: "Chooses the recovery method and the data to use, based on recover.survey and the operator's inputs. Refuses if recovery is not possible. Does not contact any host.",
  names: { host: 'location' },
  subject: ['cluster'],
  input: chooseInput,
  output: recoveryChoice,
  example: { cluster: 'demo', way: 'survivor' },
  compute: choose,
})

function choose({ way: wanted, ...asked }: z.output<typeof chooseInput>): RecoveryChoice {
  const { survey, point, over } = asked
  const planned = point.path !== ''
  const named = asked.host !== '' || asked.path !== ''
  const wish = wanted !== 'recommended' ? wanted : named ? 'snapshot' : survey.recommend
  const way = planned ? 'snapshot' : survey.lost || over ? wish : 'none'
  const best = way === 'survivor' ? { ...survey.survivor, path: '' } : survey.snapshot
  const { host, path, revision } = planned ? point : named ? { ...asked, revision: -1 } : best
  const withData = survey.hosts.filter((one) => one.member !== '' && one.clusterId === survey.clusterId)
  const choice = {
    ...asked,
    // Once the wrong cluster has stopped, nothing shows that it was the wrong one, so the survivor is fixed now.
    ...{ way, host, path, revision, planned, named: named || (over && way === 'survivor') },
    member: survey.hosts.find((one) => one.host === host)?.member ?? '',
    point: way === 'snapshot' && !planned && !named ? survey.point : point,
    // Old errors stay in etcd's log after a repair, so they do not block an explicit `start`.
    startable:
      wanted === 'start' ? withData.filter(({ readable }) => readable).map(hostOf) : survey.startable,
    oldHosts: survey.hosts
      .filter((one) => one.reachable && (one.member !== '' || one.data === 'there'))
      .map(hostOf),
  } as const
  const repair = wanted === 'recommended' && !planned && survey.mendFirst
  const problem = (survey.lost || planned || over) && (repair || whyImpossible(choice))
  if (problem) throw new RefusedError(problem, { code: 'restore-impossible' })
  return choice
}

const hostOf = ({ host }: { readonly host: string }): string => host

function whyImpossible(choice: RecoveryChoice): string | false {
  const { cluster, survey, way, host, path, named, planned } = choice
  const elsewhere = `${survey.unknown.join(' ')} If you have a snapshot elsewhere, pass it to etcd-restore-snapshot. For a file on this machine, use --local --snapshot FILE.`
  if (way === 'none')
    return `${cluster} cannot be recovered, because no usable data or backup was found: ${survey.because} ${elsewhere}`
  if (way === 'start')
    return (
      choice.startable.length === 0 &&
      `No stopped member has data that etcd can start with. Use way=survivor or way=snapshot. ${survey.because}`
    )
  if (way === 'survivor') {
    const withData = survey.hosts.filter(({ member, data }) => member !== '' && data === 'there').map(hostOf)
    const own = survey.hosts.find((one) => one.host === host)
    const hasEnded = own?.service === 'stopped' || own?.service === 'restarting'
    // The data is examined again once the members have stopped, which is too late if they are serving.
    if (choice.over && named && hasEnded && own.data === 'there' && own.clusterId === '' && !own.readable)
      return restoreWithoutLog([host])
    if (named) return !withData.includes(host) && `${host} has no member data for ${cluster}.`
    return (
      withData.length === 0 &&
      `${survey.survivor.loses} Use etcd-restore-snapshot, or ${otherWay(choice, 'snapshot')}.`
    )
  }
  if (named && (host === '' || path === '')) return 'Set both snapshotHost and snapshotPath, or neither.'
  if (!named && !planned && !survey.snapshot.possible) return `${survey.snapshot.loses} ${elsewhere}`
  return !survey.hosts.some(({ reachable }) => reachable) && `All hosts of ${cluster} are unreachable.`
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
  doc: 'Chooses the survivor again after the members have stopped and all their data can be read. Refuses if no data is usable, or if a previously unreachable host has come back with data. If the result of survivor.try is provided, also refuses if the tested copy differs from the original data or is older than a backup. Does not contact any host.',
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
  const isOwn = !named && backup.ownership === 'own' && backup.clusterId === tried?.clusterId
  // A survivor chosen at revision 0 was running, so it is compared with the backups and their changes only now.
  const latest = choice.revision === 0 && (isOwn || named) ? choice.survey.snapshot.revision : 0
  const saved = Math.max(latest, isOwn ? backup.revision : 0)
  const returned = survey.hosts.filter(
    (one) => one.data === 'there' && choice.survey.unreachable.includes(one.host),
  )
  const problems = [
    returned.length > 0 &&
      `${returned.map(hostOf).join(', ')} can be reached again and may have newer data. Restart the recovery.`,
    !named && !survey.survivor.possible && survey.survivor.loses,
    named && !readable && `The data on ${host} cannot be used: ${why}`,
    tried &&
      (tried.memberId !== memberId || tried.revision < revision) &&
      `The copy of the data on ${host} started with revision ${tried.revision} and member ID ${tried.memberId}, but the original has ${revision} and ${memberId}. Do not use this copy. Use ${otherWay(choice, 'snapshot')} instead.`,
    tried &&
      saved > tried.revision &&
      `The newest valid backup is at revision ${saved}, but the data of ${member} is only at ${tried.revision}. Restore the backup with ${otherWay(choice, 'snapshot')}. To use this data anyway, run etcd-restore-survivor with host=${host}.`,
  ].filter((problem) => typeof problem === 'string')
  if (problems.length > 0) throw new RefusedError(problems.join(' '), { code: 'restore-impossible' })
  const copy = tried && { path: tried.path, revision: tried.revision, keys: tried.keys }
  return { ...choice, survey, host, member, revision, ...copy }
}
