import { type Evidence, list, message, sentences } from './finding.ts'

type Hosts = readonly string[]

/** `why` is set if the loss is not proven. */
export type Lost = {
  readonly cluster: string
  readonly quorum: number
  readonly voters: number
  readonly why: string | undefined
}

const lost = <More extends Evidence>(means: string, say: (facts: Lost & More) => string) =>
  message(means, (facts: Lost & More) => {
    const { cluster, quorum, voters, why } = facts
    return sentences(
      why === undefined
        ? `The quorum of ${cluster} is lost (${quorum} of ${voters} voters are needed): no member has a leader.`
        : `It is unknown whether ${cluster} has a quorum. ${why}`,
      say(facts),
    )
  })

/** The decisions about a cluster without a known quorum. Exactly one applies. */
export const ofQuorum = {
  'cluster-split': message(
    'The members have formed separate clusters. Only a person can know which has the writes that matter.',
    ({ cluster, clusters }: { cluster: string; clusters: Hosts }) =>
      `The members of ${cluster} have split into separate clusters, as after a restore or a start of each on its own: ${list(clusters)}. Writes to one are not in the others, and cannot be merged. Decide whose data to keep, and save what you need of the others with etcdctl. Then stop etcd on the hosts of the others, and inspect again.`,
  ),
  'quorum-unknown': lost<{ detail: string }>('Members may still serve others.', ({ detail }) => detail),
  'quorum-certificates-expired': lost<{ hosts: Hosts }>(
    'Enough members have their data, but their certificates have expired.',
    ({ hosts }) =>
      `The certificates of ${list(hosts)} have expired, so the members cannot talk to each other. Their data is intact, and nothing has to be restored.`,
  ),
  'quorum-addresses-changed': lost<{ changes: Hosts }>(
    'Enough members have their data, but their hosts have new addresses.',
    ({ changes }) =>
      `The hosts have new addresses, and the members still call ${list(changes)}. Nothing is lost.`,
  ),
  'quorum-data-set-aside': lost<{ hosts: Hosts }>(
    'An interrupted restore has set the data aside, and put none in its place.',
    ({ hosts }) =>
      `A restore was interrupted after it had set the data of ${list(hosts)} aside. Let it end if it is open (quorate runs).`,
  ),
  'quorum-members-stopped': lost<{ hosts: Hosts }>(
    'Enough members have their data, and only have to be started.',
    ({ hosts }) =>
      `etcd does not run on ${list(hosts)}, where its data is in place: etcd-recover starts it there, and nothing is lost. If that fails, use way=survivor.`,
  ),
  'quorum-restore-unfinished': lost<{ hosts: Hosts; formerData: Hosts }>(
    'The stopped members have restored data that has never served.',
    ({ hosts, formerData }) =>
      `The data on ${list(hosts)} comes from a restore that did not finish. A start finishes it, and LOSES WHAT WAS WRITTEN AFTER ITS SNAPSHOT. The former data is in ${formerData.join('; ')}. To keep that instead, move the data directory away on each host, rename the former one to it, and run etcd-recover again.`,
  ),
  'quorum-needs-repair': lost<{ host: string; cause: string; detail: string }>(
    'Enough members have their data, but a host or its settings keep a member from starting or from its peers.',
    ({ detail }) =>
      `Nothing has to be lost. Use etcd-recover with way=survivor only if the following cannot be repaired. ${detail}`,
  ),
  'quorum-members-disconnected': lost<{ hosts: Hosts; detail: string }>(
    'Enough members run, and elect no leader.',
    ({ hosts, detail }) =>
      sentences(
        `etcd runs on ${list(hosts)}, which would be enough. Nothing has to be restored: check first whether they reach each other's peer ports, and read their logs.`,
        detail,
        'If you cannot repair that, run etcd-recover with way=survivor.',
      ),
  ),
  'quorum-data-unknown': lost<{ hosts: Hosts; error: string }>(
    'The data of a host that answers could not be read, so no restore is recommended.',
    ({ hosts, error }) =>
      `The data on ${list(hosts)} could not be examined, and may be the newest: ${error} Fix that first. To restore without it, run etcd-recover with way=survivor or way=snapshot.`,
  ),
  'quorum-data-lost': lost<
    Record<'usable' | 'empty' | 'unreachable' | 'expired', Hosts> & { failures: string }
  >(
    'Too few members can be reached and have usable data. The cluster has to be restored from a survivor or a backup.',
    ({ usable, empty, unreachable, expired, failures }) =>
      sentences(
        usable.length > 0 && `Only ${list(usable)} can still run.`,
        empty.length > 0 && `There is no data on ${list(empty)}.`,
        failures && `A start would fail again. ${failures}`,
        unreachable.length > 0 && `Bring ${list(unreachable)} back if you can.`,
        expired.length > 0 && `Renew the expired certificates of ${list(expired)} before a restore.`,
      ),
  ),
  'cluster-unreachable': message(
    'No member and none of their hosts answers. The worker may be the one that is cut off.',
    ({ cluster }: { cluster: string; unreachable: Hosts }) =>
      `Neither a member of ${cluster} nor any of their hosts answers. Check the network and the SSH settings of the worker first.`,
  ),
}
