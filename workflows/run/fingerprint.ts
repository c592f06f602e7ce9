import type { Fingerprint, FingerprintMember } from '../contract/plan.ts'

/** Lists how a cluster has changed since the plan was created, one clause per difference. */
export function whatDiffers(planned: Fingerprint, now: Fingerprint): readonly string[] {
  return [
    ...changed('the cluster ID', planned.clusterId, now.clusterId),
    ...memberNames(planned, now).flatMap((name) =>
      memberDiffers(name, named(planned, name), named(now, name)),
    ),
    ...changed('the list of alarms', planned.alarms.join(', '), now.alarms.join(', ')),
    ...changed('the downgrade target', planned.downgradeTo, now.downgradeTo),
    ...(planned.inventory === now.inventory ? [] : ['the inventory has changed for this cluster']),
  ]
}

function memberDiffers(name: string, was?: FingerprintMember, is?: FingerprintMember): readonly string[] {
  if (was === undefined) return [`${name} was added`]
  if (is === undefined) return [`${name} was removed`]
  return [
    ...changed(`the ID of ${name}`, was.id, is.id),
    ...changed(`the host of ${name}`, was.host, is.host),
    ...changed(`the list of peer URLs of ${name}`, was.peerUrls.join(', '), is.peerUrls.join(', ')),
    ...changed(name, roleOf(was), roleOf(is)),
    ...changed(name, answerOf(was), answerOf(is)),
    // An unreachable member reports no version.
    ...(was.answers && is.answers ? changed(`the version of ${name}`, was.version, is.version) : []),
  ]
}

const roleOf = ({ learner }: FingerprintMember): string => (learner ? 'a learner' : 'a voting member')
const answerOf = ({ answers }: FingerprintMember): string => (answers ? 'reachable' : 'unreachable')

const changed = (what: string, was: string, is: string): readonly string[] =>
  was === is ? [] : [`${what} was ${was || 'none'} and is now ${is || 'none'}`]

const named = ({ members }: Fingerprint, name: string): FingerprintMember | undefined =>
  members.find((member) => member.name === name)

const memberNames = (...prints: readonly Fingerprint[]): readonly string[] => [
  ...new Set(prints.flatMap(({ members }) => members.map(({ name }) => name))),
]
