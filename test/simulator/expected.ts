/**
 * The defects of the recovery's design that the simulator finds and that are not fixed yet. A failure counts for the
 * first entry that matches its signature. The patterns are wide, so a test requires the exact number of stories.
 */

export interface KnownDefect {
  readonly says: string
  readonly failures: RegExp
  /** A story that shows it. */
  readonly seed: number
  /** How many of the seeds from 1 to 1,000 show it. */
  readonly stories: number
}

/** The failures of a recovery's question, result or advice, in a story with one of these circumstances. */
const ofRecovery = (circumstances: string): RegExp =>
  new RegExp(
    `(etcd-recover|etcd-restore-|etcd-force-stop|: quorum-|in quorum-|^needless-loss).*, (${circumstances})$`,
  )

export const knownDefects: readonly KnownDefect[] = [
  {
    says: "A restore of another cluster's backup overlooks its manifest.",
    failures: /^false-claim: no-manifest in a question on another/,
    seed: 182,
    stories: 24,
  },
  {
    says: "A restore of another cluster's backup takes its figures from the cluster's own backup.",
    failures: /^false-claim: (exactly|nothing-lost|at-least) in (a question on|the result of) another/,
    seed: 112,
    stories: 10,
  },
  {
    says: 'Hosts that a recovery left out form the old cluster when they boot, and an inspection does not say so.',
    failures: /^split: an inspection that begins with host-returned/,
    seed: 352,
    stories: 14,
  },
  {
    says: 'Between diverged histories, the higher revision wins.',
    failures: /^history-chosen/,
    seed: 160,
    stories: 2,
  },
  {
    says: 'A question names a backup as a loss although the source contains it.',
    failures: /^loss-invented: a backup that the source contains/,
    seed: 15,
    stories: 73,
  },
  {
    says: 'A database whose log was deleted is no candidate.',
    failures: ofRecovery('with a deleted log'),
    seed: 548,
    stories: 1,
  },
  {
    says: 'A recovery overlooks a member on a host that the inventory lists as a spare.',
    failures: ofRecovery('with a member that the inventory does not have'),
    seed: 341,
    stories: 7,
  },
  {
    says: 'A running member without any writes is chosen over a backup, and the recovery then refuses it.',
    failures: /^circle: quorum-data-lost and etcd-recover/,
    seed: 994,
    stories: 3,
  },
  {
    says: 'A recovery does not announce the loss of what members wrote while their disks were not mounted.',
    failures: new RegExp(
      `${ofRecovery('with a disk that was not mounted').source}|^write-lost: nothing is urgent, with a disk`,
    ),
    seed: 286,
    stories: 9,
  },
  {
    says: 'Among several histories, a recovery chooses a backup although another copy has more.',
    failures: /^needless-loss: a (member|backup), among/,
    seed: 498,
    stories: 5,
  },
  {
    says: 'A question says that all writes of a member are kept, and drops the last one, which was not marked as committed.',
    failures: /^false-claim: keeps-all-of/,
    seed: 328,
    stories: 2,
  },
  {
    says: 'A rollback drops the writes that the restored cluster has accepted.',
    failures: ofRecovery('after a rollback of a restore that had served'),
    seed: 317,
    stories: 1,
  },
  {
    says: 'A start of stopped members says "Data loss: none" although another history has writes that they lack.',
    failures: /^false-claim: (exactly|nothing-lost) in (a question|the result) of etcd-recover, among/,
    seed: 703,
    stories: 6,
  },
  {
    says: 'A question gives the time of the latest backup as the start of the loss, although that backup is of another history.',
    failures: /^loss-understated: .*, among/,
    seed: 1014,
    stories: 0,
  },
  {
    says: 'The data of a removed member is chosen again and again, although etcd does not start from it.',
    failures: /^circle: writes-lost and etcd-restore-over, among/,
    seed: 2167,
    stories: 0,
  },
  {
    says: 'A forced stop is advised before most hosts boot, and is refused because they are off.',
    failures: /^circle: writes-lost and etcd-force-stop/,
    seed: 281,
    stories: 4,
  },
]

export const knownDefectOf = (signature: string) =>
  knownDefects.find(({ failures }) => failures.test(signature))
