/**
 * The defects of the recovery's design that the simulator finds and that are not fixed yet. A failure counts for the
 * first entry that matches its signature. The patterns are wide, so among the fixed seeds only the listed ones count.
 */

export interface KnownDefect {
  readonly says: string
  readonly failures: RegExp
  /** All fixed seeds that show it. If there is none, a later one. */
  readonly seeds: readonly number[]
}

/** The failures of a recovery's question, result or advice, in a story with one of these circumstances. */
const ofRecovery = (circumstances: string): RegExp =>
  new RegExp(
    `(etcd-recover|etcd-restore-|etcd-force-stop|: quorum-|in quorum-|^needless-loss|^dead-end: writes-lost).*, (${circumstances})$`,
  )

export const knownDefects: readonly KnownDefect[] = [
  {
    says: "A restore of another cluster's backup overlooks its manifest.",
    failures: /^false-claim: no-manifest in a question on another/,
    seeds: [
      83, 112, 147, 182, 226, 256, 354, 358, 371, 374, 379, 391, 478, 532, 535, 536, 575, 660, 835, 842, 881,
      895, 930, 989,
    ],
  },
  {
    says: "A restore of another cluster's backup takes its figures from the cluster's own backup.",
    failures:
      /^(false-claim: (exactly|nothing-lost|at-least) in|loss-understated:) (a question on|the result of) another/,
    seeds: [112, 226, 371, 374, 535, 575, 835, 842, 881, 895],
  },
  {
    says: 'Between diverged histories, the higher revision wins.',
    failures: /^history-chosen/,
    seeds: [160, 878],
  },
  {
    says: 'A question names a backup as a loss although the source contains it.',
    failures: /^loss-invented: a backup that the source contains/,
    seeds: [
      15, 17, 24, 55, 58, 69, 91, 93, 95, 101, 103, 104, 107, 121, 127, 130, 137, 159, 168, 192, 197, 201,
      207, 237, 259, 276, 293, 297, 329, 361, 368, 406, 427, 437, 471, 505, 511, 568, 593, 623, 665, 666, 670,
      675, 705, 718, 727, 731, 753, 755, 764, 792, 793, 801, 813, 815, 832, 837, 861, 864, 899, 907, 912, 924,
      925, 926, 941, 951, 952, 959, 992, 996, 999,
    ],
  },
  {
    says: 'A database whose log was deleted is no candidate.',
    failures: ofRecovery('with a deleted log'),
    seeds: [548],
  },
  {
    says: 'A recovery overlooks a member on a host that the inventory lists as a spare.',
    failures: new RegExp(
      `${ofRecovery('with a member that the inventory does not have').source}|^split: a boot, with a member`,
    ),
    seeds: [27, 60, 212, 336, 341, 533, 922],
  },
  {
    says: 'A running member without any writes is chosen over a backup, and the recovery then refuses it.',
    failures: /^(circle|advice-fails): quorum-data-lost and etcd-recover/,
    seeds: [391, 891, 994],
  },
  {
    says: 'A recovery does not announce the loss of what members wrote while their disks were not mounted.',
    failures: new RegExp(
      `${ofRecovery('with a disk that was not mounted').source}|^write-lost: nothing is urgent, with a disk`,
    ),
    seeds: [279, 286, 357, 405, 558, 700, 702, 784, 945],
  },
  {
    says: 'Among several histories, a recovery chooses a backup although another copy has more.',
    failures: /^needless-loss: a (member|backup), among/,
    seeds: [69, 379, 498, 764, 942],
  },
  {
    says: 'A question says that all writes of a member are kept, and drops the last one, which was not marked as committed.',
    failures: /^false-claim: (keeps-all-of|nothing-lost in .* etcd-recover, with a write that no log)/,
    seeds: [328, 753],
  },
  {
    says: 'A rollback drops the writes that the restored cluster has accepted.',
    failures: new RegExp(
      `${ofRecovery('after a rollback of a restore that had served').source}|^(lock-revived|write-lost): a rollback of etcd-(recover|restore-[a-z]+)(, with a write|$)`,
    ),
    seeds: [317],
  },
  {
    says: 'A recovery says that nothing is lost, although another history has writes that its source lacks.',
    failures:
      /^false-claim: (exactly|nothing-lost) in (a question|the result) of etcd-(recover|restore-over), among/,
    seeds: [73, 185, 249, 703, 824, 906],
  },
  {
    says: 'A question gives the time of the latest backup as the start of the loss, although that backup is of another history.',
    failures: /^loss-understated: .*, among/,
    seeds: [1014],
  },
  {
    says: 'The data of a removed member is chosen again and again, although etcd does not start from it.',
    failures:
      /^(circle|advice-fails): (writes-lost and etcd-restore-over|quorum-history-differs and etcd-recover), among/,
    seeds: [2167],
  },
  {
    says: 'A loss is computed from the revisions of different clusters, including those that a restore skipped.',
    failures:
      /^false-claim: at-least in (a question|the result) of etcd-(recover|restore-[a-z]+), (after an unfinished|among)/,
    seeds: [7171],
  },
  {
    says: 'A rollback starts members of different histories together, and one of them serves old keys or an old lock.',
    failures: /^(lock-revived|write-lost): a rollback of etcd-(recover|restore-[a-z]+), among/,
    seeds: [1736],
  },
  {
    says: 'If the backup with the lost writes is damaged, a recovery offers none of the other copies.',
    failures: /^dead-end: (writes-lost|quorum-history-differs), among/,
    seeds: [22154],
  },
  {
    says: 'The data that an unfinished restore left behind is chosen over a backup of what it replaced.',
    failures: /^needless-loss: a (member|backup), after an unfinished/,
    seeds: [16645],
  },
  {
    says: 'If the original data returns after a compaction, its own backup counts as lost, and is proposed as the source.',
    failures: /^loss-invented: a backup in writes-lost, with a disk/,
    seeds: [23425],
  },
  {
    says: 'A recovery starts or stops the member with the data while empty members keep restarting, and they take over.',
    failures: /^(write-lost|lock-revived): (a rollback of )?etcd-(recover|restore-[a-z]+), while an empty/,
    seeds: [20344],
  },
  {
    says: "A member's old data counts as a lost history, although a restore by hand contains it.",
    failures: /^loss-invented: a member in (writes-lost|quorum-history-differs), among/,
    seeds: [43793],
  },
  {
    says: 'A restore ignores a host that was left out earlier, and that serves again.',
    failures: /^split: etcd-restore-over, among/,
    seeds: [49057],
  },
  {
    says: 'A survivor that went back to before a restore is said to lose nothing, and keeps its old locks.',
    failures: /^lock-revived: etcd-recover, among/,
    seeds: [37673],
  },
  {
    says: 'An etcd without data that keeps restarting on a spare is not fenced, and blocks every restore.',
    failures: /^(circle|advice-fails): quorum-history-differs and etcd-recover, after an unfinished/,
    seeds: [62923],
  },
  {
    says: 'A forced stop leaves a member running that the inventory lists as a spare, and it leads the restarted members.',
    failures: /^dead-end: member-unhealthy, with a disk/,
    seeds: [56303],
  },
  {
    says: 'A recovery finds no source, although a forced stop has left a snapshot.',
    failures: /^dead-end: quorum-data-lost, among/,
    seeds: [75914],
  },
  {
    says: 'A forced stop is advised before most hosts boot, and is refused because they are off.',
    failures: /^circle: writes-lost and etcd-force-stop/,
    seeds: [77, 185, 281, 703],
  },
]

/** `npm test` plays the seeds up to this one. */
export const lastFixedSeed = 1000

/** Later seeds that found a defect which is now fixed. `npm test` plays them too. */
export const seedsOfFixes = [
  1851, 3974, 4759, 4826, 4936, 5228, 6689, 7043, 7681, 8514, 10340, 11876, 16345, 19528, 19995, 27835, 30936,
  35572, 59292, 65427,
]

export function knownDefectOf(signature: string, seed: number): KnownDefect | undefined {
  const defect = knownDefects.find(({ failures }) => failures.test(signature))
  return seed > lastFixedSeed || defect?.seeds.includes(seed) ? defect : undefined
}
