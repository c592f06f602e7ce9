import { message } from './finding.ts'

type Member = { readonly member: string }
type OnHost = Member & { readonly host: string }
type Failed = Member & { readonly error: string }
type Url = OnHost & { readonly urls: string; readonly expected: string; readonly owner?: string | undefined }

const otherUrl = (kind: string, { member, urls, owner, expected, host }: Url): string =>
  `${member} has the ${kind} URL ${urls}${owner ? ` of ${owner}` : ''}, but the inventory expects ${expected} on ${host}.`

/** Findings that need only the members' answers. Gates, guards and plans see these too. */
export const ofAnswers = {
  'member-unreachable': message(
    'A member gave no status. It may still serve others.',
    ({ member, error }: Failed) => `${member} does not answer: ${error}`,
  ),
  'member-rejects-request': message(
    "A member runs, and does not accept the worker's certificate or login.",
    ({ member, error }: Failed) => `${member} rejects the request: ${error}`,
  ),
  'member-not-in-inventory': message(
    'The membership has a member that the inventory lacks.',
    ({ member }: Member & { id: string }) =>
      `${member} is a member of the cluster, but not in the inventory.`,
  ),
  'member-not-in-membership': message(
    'The inventory has a member that the membership lacks.',
    ({ member, membership }: Member & { membership: string }) =>
      `${member} is in the inventory, but not a member of the cluster. The members are ${membership}.`,
  ),
  'member-not-listed': message(
    'etcd answers on the host of a member that the membership lacks.',
    ({ member, host }: OnHost & { id: string }) =>
      `${member} runs on ${host}, but is not a member of the cluster.`,
  ),
  'member-stray': message(
    'The etcd on the host of a member belongs to another cluster than the one with the quorum.',
    (e: OnHost & { alone: boolean; clusterId: string; expected: string }) =>
      `${e.member} has strayed: etcd on ${e.host} runs as ${e.alone ? 'a cluster of its own' : 'a member of another cluster'} (${e.clusterId === e.expected ? 'with the same ID' : `${e.clusterId}, not ${e.expected}`}), and its clients see other data. Replace it (etcd-replace-member).`,
  ),
  'member-in-split': message(
    'A member belongs to one of several clusters, and none of them is known to be the right one.',
    ({ member, host, clusterId, revision }: OnHost & { clusterId: string; revision: number }) =>
      `${member} on ${host} is in one of several clusters (${clusterId}, at revision ${revision}).`,
  ),
  'member-id-differs': message(
    'Another member answers where the inventory expects this one.',
    (e: OnHost & { url: string; id: string; expected: string; name: string | undefined }) =>
      `Member ${e.id}${e.name ? ` (${e.name})` : ''} answers on ${e.host} (${e.url}), where ${e.member} (${e.expected}) is expected. If etcd there runs with the wrong data, stop it and set that data directory aside.`,
  ),
  'member-without-leader': message(
    'A member answers, and knows no leader.',
    ({ member }: Member & { term: number }) => `${member} sees no leader.`,
  ),
  'member-leader-differs': message(
    'A member names another leader than the others, as during an election.',
    ({ member }: Member & { leader: string }) => `${member} and others name different leaders.`,
  ),
  'member-cluster-differs': message(
    'A member reports another cluster ID than the others.',
    ({ member }: Member & { clusterId: string }) => `${member} and others belong to different clusters.`,
  ),
  'member-learner': message(
    'A member is a learner, which does not vote.',
    ({ member }: Member & { id: string }) => `${member} is a learner: it does not vote yet.`,
  ),
  'member-reports-error': message(
    'The status of a member has errors.',
    ({ member, error }: Failed) => `${member} reports: ${error}.`,
  ),
  'member-alarm': message(
    'An alarm names a member.',
    ({ alarm }: Member & { alarm: string }) => `An alarm is raised: ${alarm}.`,
  ),
  'member-cannot-read': message(
    'A member has a leader, but a linearizable read through it failed.',
    ({ member, error }: Failed) => `${member} cannot read through the quorum: ${error}`,
  ),
  'member-lags': message(
    'A member has not applied many committed entries.',
    ({ member, lag, maxLag }: Member & { lag: number; maxLag: number }) =>
      `${member} lags ${lag} entries behind, more than ${maxLag}.`,
  ),
  'member-data-differs': message(
    'The keys of a member differ from those that a quorum has.',
    ({ member, revision, hash, expected }: Member & { revision: number; hash: string; expected: string }) =>
      `${member} holds other data than most members: at revision ${revision} its hash is ${hash}, and theirs is ${expected}.`,
  ),
  'peer-url-differs': message("A member's peer URL is not that of its host in the inventory.", (e: Url) =>
    otherUrl('peer', e),
  ),
  'client-url-differs': message("A member's client URL is not that of its host in the inventory.", (e: Url) =>
    otherUrl('client', e),
  ),
  'membership-unknown': message(
    'No member returned the member list.',
    ({ cluster }: { cluster: string; asked: readonly string[] }) =>
      `No member of ${cluster} returned the membership.`,
  ),
  'memberships-differ': message(
    'Members return different member lists.',
    ({ answers }: { answers: string }) => `Members see different memberships: ${answers}.`,
  ),
  'cluster-ids-differ': message(
    'Members report different cluster IDs.',
    ({ answers }: { answers: string }) => `Members belong to different clusters: ${answers}.`,
  ),
  'leaders-differ': message(
    'Members name different leaders.',
    ({ answers }: { answers: string }) => `Members name different leaders: ${answers}.`,
  ),
  'data-without-majority': message(
    'Members have different keys, and no quorum agrees.',
    ({ hashes }: { hashes: string }) =>
      `Members hold different data, and none of it is held by most of them: ${hashes}.`,
  ),
  'alarm-of-removed-member': message(
    'An alarm names a member that has left the cluster.',
    ({ alarm }: { alarm: string }) => `An alarm of a removed member is still raised: ${alarm}. Disarm it.`,
  ),
  'alarm-without-member': message(
    'An alarm names no member, as CORRUPT in etcd 3.5, and no comparison of the keys has found one.',
    ({ alarm }: { alarm: string }) =>
      `The alarm ${alarm} is raised, and names no member. etcd-inspect compares the keys to find it.`,
  ),
}
