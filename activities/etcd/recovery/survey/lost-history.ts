import { copyText, lostCopies, noHistory, movedAside } from '../../backup/history/copy.ts'
import { hasOwnWrites } from '../../backup/history/place.ts'
import type { Observation } from '../../diagnosis/observe/observation.ts'
import type { RecoverySurvey } from './survey-view.ts'

/**
 * Returns the copies that a recovery must choose from if the cluster has several histories, or undefined if it has one.
 * A majority is no evidence here, because it may consist of members that started empty.
 */
export function historyToRecover({ history = noHistory, etcd, quorum }: Observation) {
  const lost = lostCopies(history).filter(({ kind, superseded }) => kind !== 'observation' && !superseded)
  if (lost.length === 0 && !etcd.split) return undefined
  const { clusterId } = lost.find(({ kind }) => kind === 'backup') ?? lost[0] ?? history.served
  const isWrong = lost.length > 0 && quorum.lost === 'no'
  const own = [...lost, ...(isWrong ? [] : [history.served])].filter((one) => one.clusterId === clusterId)
  return {
    clusterId,
    hosts: own.flatMap(({ kind, host }) => (kind === 'member' ? host : [])),
    backups: own.flatMap(({ kind, path }) => (kind === 'backup' ? path : [])),
  }
}

/** Lists the copies that have writes of their own. A restore gives up those of all that it does not use. */
export function conflictsOf(seen: Observation): RecoverySurvey['conflicts'] {
  const { served, copies } = seen.history ?? noHistory
  const backup = copies.find(({ kind }) => kind === 'backup')
  const members = copies.filter(
    (one) => one.kind === 'member' && (hasOwnWrites(one) || one.place === 'unknown'),
  )
  const own = historyToRecover(seen) && served.host !== '' ? [{ ...served, at: '' }] : []
  const followers = seen.etcd.split
    ? []
    : seen.etcd.members.filter(({ healthy, host }) => healthy && host !== served.host)
  const also =
    followers.length === 0 ? '' : ` and its copy on ${followers.map(({ host }) => host).join(', ')}`
  return [...own, ...members, ...movedAside(seen.history), ...(backup ? [backup] : [])].map((copy) => ({
    kind: copy.kind,
    host: copy.host,
    path: copy.kind === 'backup' || copy.kind === 'directory' ? copy.path : '',
    text: copyText(copy) + (copy === own[0] ? also : ''),
  }))
}
