import { message, they } from './finding.ts'
import { countOf } from '../../../dsl/util/text.ts'

type Member = { readonly member: string }
type OnHost = Member & { readonly host: string }
type Failed = Member & { readonly error: string }
type Url = OnHost & { readonly urls: string; readonly expected: string; readonly owner?: string | undefined }

const otherUrl = (kind: string, { member, urls, owner, expected, host }: Url): string =>
  `${member} has the ${kind} URL ${urls}${owner ? ` of ${owner}` : ''}, but the inventory expects ${expected} on ${host}.`

export const servingUnknown = (members: readonly string[]): string =>
  `Could not determine whether ${they(members, 'is', 'are')} serving.`

/** Findings based only on the members' responses. Gates, guards and plans also use these. */
export const ofAnswers = {
  'member-unreachable': message(
    'A member did not return its status. It may still be serving other clients.',
    ({ member, error }: Failed) => `${member} is not responding: ${error}`,
  ),
  'member-rejects-request': message(
    "A member is running but rejects the worker's certificate or credentials.",
    ({ member, error }: Failed) => `${member} rejected the request: ${error}`,
  ),
  'member-not-in-inventory': message(
    'A cluster member is missing from the inventory.',
    ({ member }: Member & { id: string }) =>
      `${member} is a member of the cluster but is not in the inventory.`,
  ),
  'member-behind-balancer': message(
    'The reason why the state of a member is unknown if the cluster has only a load-balanced address.',
    ({ member }: Member) => `${member} cannot be queried through the load-balanced address.`,
  ),
  'member-not-in-membership': message(
    'A member in the inventory is not in the member list of the cluster.',
    ({ member, membership }: Member & { membership: string }) =>
      `${member} is in the inventory but is not a member of the cluster. The members are ${membership}.`,
  ),
  'member-not-listed': message(
    'etcd responds on the host of a member that is not in the member list.',
    ({ member, host }: OnHost & { id: string }) =>
      `${member} is running on ${host} but is not a member of the cluster.`,
  ),
  'member-stray': message(
    'The etcd on the host of a member does not belong to the cluster that has quorum.',
    (e: OnHost & { alone: boolean; clusterId: string; expected: string }) =>
      `${e.member} is no longer part of this cluster: etcd on ${e.host} is running as ${e.alone ? 'a standalone cluster' : 'a member of a different cluster'} (${e.clusterId === e.expected ? 'with the same ID' : `${e.clusterId}, not ${e.expected}`}), and its clients see different data. Replace it (etcd-replace-member).`,
  ),
  'member-in-split': message(
    'A member belongs to one of several clusters, and Quorate cannot determine which is the right one.',
    ({ member, host, clusterId, revision }: OnHost & { clusterId: string; revision: number }) =>
      `${member} on ${host} is in one of several clusters (${clusterId}, at revision ${revision}).`,
  ),
  'member-id-differs': message(
    'A different member responds on the host where the inventory expects this one.',
    (e: OnHost & { url: string; id: string; expected: string; name: string | undefined }) =>
      `Member ${e.id}${e.name ? ` (${e.name})` : ''} responds on ${e.host} (${e.url}), where ${e.member} (${e.expected}) is expected. If etcd there is running with the wrong data, stop it and move that data directory aside.`,
  ),
  'member-without-leader': message(
    'A member responds but has no leader.',
    ({ member }: Member & { term: number }) => `${member} has no leader.`,
  ),
  'member-leader-differs': message(
    'A member reports a different leader than the others, for example during an election.',
    ({ member }: Member & { leader: string }) => `${member} and other members report different leaders.`,
  ),
  'member-cluster-differs': message(
    'A member reports a different cluster ID than the others.',
    ({ member }: Member & { clusterId: string }) =>
      `${member} and other members belong to different clusters.`,
  ),
  'member-learner': message(
    'A member is a learner, which does not vote.',
    ({ member }: Member & { id: string }) => `${member} is a learner and does not vote yet.`,
  ),
  'member-reports-error': message(
    'A member reports errors in its status.',
    ({ member, error }: Failed) => `${member} reports: ${error}.`,
  ),
  'member-alarm': message(
    'A member has an active alarm.',
    ({ alarm }: Member & { alarm: string }) => `An alarm is active: ${alarm}.`,
  ),
  'member-cannot-read': message(
    'A member has a leader, but a linearizable read through it failed.',
    ({ member, error }: Failed) => `${member} cannot serve linearizable reads: ${error}`,
  ),
  'member-lags': message(
    'A member is far behind in applying committed entries.',
    ({ member, lag, maxLag }: Member & { lag: number; maxLag: number }) =>
      `${member} is ${countOf(lag, 'entry', 'entries')} behind (maximum allowed: ${maxLag}).`,
  ),
  'member-data-differs': message(
    'The keys of a member differ from those of the majority.',
    ({ member, revision, hash, expected }: Member & { revision: number; hash: string; expected: string }) =>
      `${member} has different data from the majority of members: at revision ${revision} its hash is ${hash}, and theirs is ${expected}.`,
  ),
  'member-name-differs': message(
    'A member has another name in the member list than in the inventory.',
    ({ member, host, name }: OnHost & { name: string }) =>
      `The member list calls the member on ${host} ${name}, but the inventory calls it ${member}.`,
  ),
  'peer-url-differs': message("A member's peer URL does not match its host in the inventory.", (e: Url) =>
    otherUrl('peer', e),
  ),
  'client-url-differs': message("A member's client URL does not match its host in the inventory.", (e: Url) =>
    otherUrl('client', e),
  ),
  'membership-unknown': message(
    'No member returned the member list.',
    ({ cluster }: { cluster: string; asked: readonly string[] }) =>
      `No member of ${cluster} returned the member list.`,
  ),
  'memberships-differ': message(
    'Members return different member lists.',
    ({ answers }: { answers: string }) => `Members report different member lists: ${answers}.`,
  ),
  'cluster-ids-differ': message(
    'Members report different cluster IDs.',
    ({ answers }: { answers: string }) => `Members belong to different clusters: ${answers}.`,
  ),
  'leaders-differ': message(
    'Members report different leaders.',
    ({ answers }: { answers: string }) => `Members report different leaders: ${answers}.`,
  ),
  'data-without-majority': message(
    'Members have different keys, and there is no majority.',
    ({ hashes }: { hashes: string }) => `Members have different data, and there is no majority: ${hashes}.`,
  ),
  'alarm-of-removed-member': message(
    'An alarm refers to a member that has left the cluster.',
    ({ alarm }: { alarm: string }) => `An alarm for a removed member is still active: ${alarm}. Disarm it.`,
  ),
  'alarm-without-member': message(
    'An alarm does not identify a member (as with CORRUPT in etcd 3.5). No key comparison has found the affected member.',
    ({ alarm }: { alarm: string }) =>
      `The ${alarm} alarm is active but does not identify a member. Run etcd-inspect to compare keys and find the affected member.`,
  ),
}
