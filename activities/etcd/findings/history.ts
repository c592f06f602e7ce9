import { list, message } from './finding.ts'
import { sentences } from '../../engine/action/finding.ts'

type LostWrites = {
  readonly cluster: string
  /** The data that is served, and the copies that have more, as noun phrases. */
  readonly served: string
  readonly newer: readonly string[]
  /** The hosts whose etcd runs without its data disk. */
  readonly unmounted: readonly string[]
  /** The unreachable hosts, whose data is unknown. */
  readonly unseen: readonly string[]
  /** False if one of those copies could not be compared with the served data. */
  readonly isProven: boolean
  readonly restorable: boolean
  readonly overtaken: boolean
  readonly isOriginal?: boolean
  readonly managedBy?: string | undefined
}

/** Returns the advice on lost writes, without their location. */
export const lossAdvice = ({
  unmounted,
  unseen,
  restorable,
  overtaken,
  isOriginal,
  managedBy,
}: Omit<LostWrites, 'cluster' | 'served' | 'newer' | 'isProven'>): string =>
  sentences(
    unmounted.length > 0
      ? `Mount the disk once etcd is stopped. That hides the data on ${list(unmounted)} that was written without the disk.`
      : !restorable &&
          `If you have a copy, ${managedBy ? 'restore it with the managing program' : 'pass it to etcd-recover'}.`,
    unseen.length > 0 &&
      `Stop the cluster before that host boots, so that its data cannot be overwritten. ${restorable ? 'Then inspect again, also if the host is gone for good.' : 'If the host is gone for good, run etcd-accept-loss instead.'}`,
    overtaken &&
      'The cluster has had more writes since then, and the two histories cannot be merged. Decide which to keep.',
    restorable &&
      (isOriginal
        ? 'To keep the other history instead, name its copy in etcd-recover, as host or as snapshotHost and snapshotPath.'
        : 'To keep the served data instead, as after a deliberate reset or clone, run etcd-accept-loss once.'),
  )

export const ofHistory = {
  'writes-lost': message(
    'The cluster serves an older or different history than it is known to have had, and no recorded restore explains that.',
    (facts: LostWrites) => {
      const { cluster, served, newer, isProven, unmounted, unseen, restorable } = facts
      return sentences(
        `${cluster} has lost committed writes, for example because members started empty or from old data. It serves ${served}, which ${isProven ? 'does not' : 'is not known to'} continue ${newer.join(' or ')}.`,
        unmounted.length > 0
          ? `The data disk is not mounted on ${list(unmounted)}, and may have all of those writes.`
          : !restorable && 'No copy of those writes was found.',
        unseen.length > 0 && `The data on ${list(unseen)} cannot be reached, and may be the newest.`,
        restorable && facts.isOriginal && 'The served data is the original history.',
        lossAdvice(facts),
      )
    },
  ),
  'history-unchecked': message(
    'The cluster has a new ID, and the host that would have the record of a restore cannot be reached.',
    ({
      cluster,
      host,
      served,
      older,
    }: Record<'cluster' | 'host' | 'served', string> & { older: readonly string[] }) =>
      `Could not determine whether ${cluster} has lost writes. It serves ${served}, which has a different cluster ID from ${older.join(' and ')}. A restore would explain that, but its record on ${host} cannot be read. Make ${host} reachable over SSH and inspect again.`,
  ),
}
