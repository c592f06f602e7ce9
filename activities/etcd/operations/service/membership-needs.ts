import type { Precondition } from '../../../engine/action/action.ts'

/**
 * Marks a precondition that reads the member list. An earlier step on any host may change the members or restore the
 * quorum that the read needs.
 */
export const ofTheMembership: Pick<Precondition<never>, 'establishedBy' | 'onAnyHost'> = {
  onAnyHost: true,
  establishedBy: [
    'etcd.member.add',
    'etcd.member.update',
    'etcd.member.promote',
    'etcd.member.remove',
    'etcd.member.withdraw',
    'service.start',
    'service.startTogether',
    'service.restart',
    'service.join',
    'etcd.bootstrap.start',
  ],
}
