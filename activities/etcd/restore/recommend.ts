import { quorumOf } from '../inspect/serving.ts'
import { type RecoveryWay, type HostView, type RecoverySurvey, useWorkingCluster } from './survey-view.ts'

interface Judging {
  readonly lost: boolean
  readonly verdict: RecoverySurvey['verdict']
  readonly why: string
  readonly voters: number
  readonly waiting?: readonly string[]
  readonly majorityRunsUnread: boolean
  /** The members with data of the cluster. */
  readonly own: readonly HostView[]
  readonly survivor: RecoveryWay
  readonly snapshot: RecoveryWay
}

type Advice = Pick<RecoverySurvey, 'recommend' | 'because' | 'mendFirst'>

const names = (hosts: readonly HostView[]): string => hosts.map(({ host }) => host).join(', ')
const failures = (hosts: readonly HostView[]): string =>
  hosts.map(({ host, failure }) => `On ${host}: ${failure}`).join(' ')

/** Returns true if etcd runs, or has the database open, and its log shows no failure. */
export const runs = ({ answers, open, failure }: HostView): boolean => answers || (open && failure === '')

/** Returns true for a stopped member with data, if nothing speaks against a start. */
export const isStartable = ({ readable, failure }: HostView): boolean => readable && failure === ''

/** Chooses the way to recover. It never chooses one that has failed, and loses data only if no other is left. Pure. */
export function recommended(judging: Judging): Advice {
  const { lost, verdict, why, voters, own } = judging
  if (!lost) {
    const state = verdict === 'no' ? 'The quorum is not lost' : 'It is unknown whether the quorum is lost'
    return { recommend: 'none', because: `${state}: ${why}`, mendFirst: '' }
  }
  const quorum = quorumOf(voters)
  const stopped = own.filter(isStartable)
  const able = own.filter((host) => runs(host) || stopped.includes(host))
  if (stopped.length > 0 && able.length >= quorum) {
    const start = `${names(able)} have their data, and ${quorum} of ${voters} members make a quorum: start etcd there, and nothing is lost. If that fails, run etcd-recover with way=survivor.`
    return {
      recommend: 'start',
      because: unfinishedRestore(able) || start,
      mendFirst: '',
    }
  }
  const answering = own.filter(({ answers, host }) => answers || judging.waiting?.includes(host))
  const broken = own.filter(({ lastEnd }) => lastEnd === 'repair')
  if (answering.length >= quorum) {
    return mend(
      `etcd runs with its data on ${names(answering)}, which is enough for a quorum, and yet elects no leader. Nothing has to be restored: etcd-inspect shows what keeps them from reaching each other's peer ports. If that cannot be repaired, run etcd-recover with way=survivor.`,
    )
  }
  if (broken.length > 0 && able.length + broken.length >= quorum) {
    return mend(
      `${failures(broken)} The data there is not at fault, and nothing has to be lost: repair that, then run etcd-recover with way=start. If it cannot be repaired, use way=survivor.`,
    )
  }
  const failed = own.filter(({ failure }) => failure !== '')
  const { recommend, because } = restoring(judging)
  const noStart = failed.length === 0 ? '' : `A start would fail again. ${failures(failed)} `
  return { recommend, because: `${noStart}${because}`, mendFirst: '' }
}

/** A restore writes a log of term 1, and the first election raises it (`saveWALAndSnap` in etcdutl/snapshot/v3_snapshot.go). */
function unfinishedRestore(able: readonly HostView[]): string {
  const restored = able.filter(({ term, aside }) => term === 1 && aside.length > 0)
  if (restored.length === 0) return ''
  const former = restored.map(({ host, aside }) => `${aside.join(' or ')} on ${host}`).join('; ')
  return `The data on ${names(restored)} comes from a restore that did not finish. A start finishes it, and LOSES WHAT WAS WRITTEN AFTER ITS SNAPSHOT. The former data is in ${former}. To keep that instead, move the data directory away on each host, rename the former one to it, and run etcd-recover again.`
}

const mend = (advice: string): Advice => ({ recommend: 'none', because: advice, mendFirst: advice })

function restoring({ majorityRunsUnread, own, survivor, snapshot }: Judging): Omit<Advice, 'mendFirst'> {
  const unread = own.filter((host) => runs(host) && !host.answers)
  if (survivor.possible && (majorityRunsUnread || unread.length > 0)) {
    return {
      recommend: 'survivor',
      because: `etcd runs on ${names(unread) || 'a majority of the hosts'} without telling its state, so the data there may be the newest. way=survivor stops it, reads that data and compares it with the backups.`,
    }
  }
  if (majorityRunsUnread) {
    return {
      recommend: 'none',
      because:
        'etcd runs on a majority of the hosts without telling its state, so their data may be newer than every backup. Stop etcd there, and run etcd-recover again.',
    }
  }
  if (survivor.possible && (!snapshot.possible || Math.max(1, survivor.revision) >= snapshot.revision)) {
    return {
      recommend: 'survivor',
      because: `The data of ${survivor.host} is at revision ${survivor.revision} or later${snapshot.possible ? `, the newest sound backup at ${snapshot.revision}` : ', and there is no sound backup'}, so way=survivor loses the least.`,
    }
  }
  if (!snapshot.possible)
    return {
      recommend: 'none',
      because: 'Neither a data directory that can be used nor a sound backup was found.',
    }
  return {
    recommend: 'snapshot',
    because: survivor.possible
      ? `The backup is at revision ${snapshot.revision}, and the best data directory only at ${survivor.revision}.`
      : 'No data directory can be used, and a sound backup is there.',
  }
}

/** Returns what to do instead of a recovery when some member has a leader. Pure. */
export function adviceWhileServing(hosts: readonly HostView[], clusterId: string): string {
  const members = hosts.filter(({ member }) => member !== '')
  const strays = members.filter((host) => host.answers && host.clusterId !== clusterId)
  const own = members.filter((host) => host.clusterId === clusterId)
  if (strays.length === 0) return useWorkingCluster
  const stray = `etcd on ${names(strays)} belongs to another cluster than the data on ${names(own)}.`
  if (own.filter(({ answers }) => answers).length >= quorumOf(members.length))
    return `${stray} Replace ${strays.map(({ member }) => member).join(' and ')} with etcd-replace-member.`
  return `${stray} Decide whose data to keep. If it is that on ${names(own)}, stop etcd on ${names(strays)}. Then run etcd-inspect.`
}
