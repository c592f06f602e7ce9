import { list, message, sentences, they } from './finding.ts'

type OnHost = { readonly member: string; readonly host: string }
type Hint = { readonly detail: string | undefined }

/** A member whose etcd has ended. `log` says how, in sentences. */
export type Ended = OnHost & { readonly service: string; readonly exit: string; readonly log: string }

export const ended = ({ member, host, service, log }: Ended): string =>
  `${member} is down: ${service === 'restarting' ? `etcd on ${host} keeps crashing` : `etcd is stopped on ${host}`}. ${log}`

const down = <More>(means: string, say: (facts: Ended & More) => string) => ({
  means,
  say: (facts: Ended & More) => sentences(ended(facts), say(facts)),
})

type Silent = OnHost & Hint & { readonly service: string }

const state = ({ service, host }: Silent): string =>
  service === 'running' ? `although etcd runs on ${host}` : `and the state of etcd on ${host} is unknown`

export const ofDownMembers = {
  'member-stopped': down<{ fencedBy: string | undefined }>(
    'etcd is stopped, and nothing speaks against a start.',
    ({ fencedBy }) =>
      fencedBy ? `The run ${fencedBy} has fenced it: let that run end if it is open (quorate runs).` : '',
  ),
  'member-fenced': down(
    'etcd is stopped and fenced, but not by a run.',
    () => 'A person has fenced it. Find out why.',
  ),
  'member-start-blocked': down<{ obstacles: string }>(
    'Something on the host prevents the start, such as a permission or a port in use.',
    ({ obstacles }) => obstacles,
  ),
  'member-disk-full': down<{ freeBytes: number }>('etcd has no room to start.', () => 'Its disk is full.'),
  'member-start-fails': down(
    'The log shows a cause that another start would meet again.',
    () => 'Fix the cause that the log names, unless that has been done since.',
  ),
  'member-wrong-version': down<{ installed: string; expected: string }>(
    'The installed version does not fit the data or the cluster.',
    ({ installed, expected }) => `Install ${expected} there instead of ${installed}.`,
  ),
  'member-v2-data': down(
    'etcd 3.6 or later was started on data that still has keys of the v2 API.',
    () =>
      'etcd 3.6 does not start while the v2 store has keys. Install the version of 3.5 that ran before. Once the member is back, etcd-rolling-upgrade names the keys to delete.',
  ),
  'member-address-changed': down<{ address: string; former: string; update?: string | undefined }>(
    'The host no longer has the address on which etcd listens, as after a new DHCP lease.',
    ({ host, address, former, update }) =>
      sentences(
        `${host} now has the address ${address} instead of ${former}.`,
        'Change that in its configuration and its certificates, if it has any.',
        update && `Run this against another member: \`${update}\`.`,
      ),
  ),
  'member-copy-unknown': down<{ unreachable: readonly string[] }>(
    'A host that does not answer may have newer data of the stopped member.',
    ({ unreachable }) =>
      `${list(unreachable)} may have a copy of its data, and cannot be asked. Bring that host back or take it out of the inventory.`,
  ),
  'member-unexamined': down<{ error: string }>(
    'etcd is stopped, and its data or its settings could not be read.',
    ({ error }) => `It is unknown whether it can start: ${error}`,
  ),
  'member-data-damaged': down('etcd cannot start from its data again.', () => 'Another start does not help.'),
  'member-data-missing': down(
    'The data directory of a member is empty.',
    ({ host }) => `${host} has no data.`,
  ),
  'member-data-stale': down<{ newer: string }>('A newer copy of its data exists.', ({ newer }) => newer),
  'member-data-foreign': message(
    'The data directory belongs to another member.',
    ({ member, host, id, expected, detail }: OnHost & Hint & { id: string; expected: string }) =>
      sentences(
        `${member} does not answer, and ${host} has the data of another member (${id}, not ${expected}). Do not start it.`,
        detail,
      ),
  ),
  'member-host-unreachable': message(
    'Neither a member nor its host answers, and no other host reaches its peer port.',
    ({ member, host }: OnHost & { ssh: string; closedFrom: readonly string[] }) =>
      `${member} does not answer, and ${host} does not answer over SSH. Bring the host back if you can.`,
  ),
  'member-cut-off': message(
    'Neither a member nor its host answers the worker, but other hosts reach it.',
    ({ member, host, openFrom }: OnHost & { openFrom: readonly string[] }) =>
      `Neither ${member} nor ${host} answers the worker, but ${they(openFrom, 'reaches', 'reach')} its peer port: the worker may have no connection to it, or the host hangs. Check the network between them and the console of ${host} before you replace anything.`,
  ),
  'member-process-fault': message(
    'The process of etcd is suspended, or has no file descriptors left.',
    ({ member, fault }: OnHost & { fault: string }) => `${member} does not answer. ${fault}`,
  ),
  'member-serving-unknown': message(
    'A member does not answer the worker, but its peers reach it.',
    (e: Silent & { why: string; openFrom: readonly string[] }) =>
      `It is unknown whether ${e.member} serves, ${state(e)} and ${they(e.openFrom, 'reaches', 'reach')} its peer port. ${e.why}. ${e.detail ?? 'Check that first.'}`,
  ),
  'member-hangs': message('etcd runs, and answers nobody.', (e: Silent) =>
    sentences(
      `${e.member} does not answer, ${state(e)}: it may hang, still be starting, or have no connection (see the network).`,
      e.detail,
      'Try to bring it back.',
    ),
  ),
  'no-failure-tolerance': message(
    'One more failure would end the quorum.',
    ({ quorum, voters }: { quorum: number; voters: number }) =>
      `Until then no other member may fail: ${quorum} of ${voters} voters are needed, and no more are healthy.`,
  ),
}

type Move = OnHost & { readonly from: string; readonly way: string; readonly why: string }

export const ofMembership = {
  'member-unhealthy': message(
    'A member answers, and is not healthy. The evidence has the code of the reason.',
    ({ member, host, why, detail }: OnHost & Hint & { reason: string; why: string }) =>
      `${why}. ${detail ?? `Check the log of ${member} on ${host}, and the load, the disk and the network of that host.`}`,
  ),
  'member-refuses-connections': message(
    'A member serves its open connections, and accepts no new one.',
    ({ error, detail }: OnHost & Hint & { error: string }) =>
      `${error} ${detail ?? 'Check its certificates and the firewall.'}`,
  ),
  'member-corrupt': message(
    'The alarm CORRUPT names a member, or its keys differ from those of a quorum.',
    ({ why }: OnHost & { reason: string; why: string }) => `${why}. Its data cannot be trusted.`,
  ),
  'member-diverged': message(
    'The etcd on the host of a member runs as another cluster, and may have taken writes.',
    ({ why }: OnHost & { why: string }) =>
      `${why}. What clients wrote there is not in this cluster, and is kept when its data is set aside.`,
  ),
  'member-wal-deleted': message(
    'The write-ahead log of a running member was deleted.',
    ({ member }: OnHost) =>
      `The write-ahead log of ${member} was deleted while it runs, so it is lost when it ends. Do not restart it.`,
  ),
  'member-running-fenced': message(
    'A member runs, but its fence would prevent the next start.',
    ({ member, host }: OnHost) =>
      `${member} runs on ${host}, but is fenced there, so it would not start again.`,
  ),
  'member-never-started': message(
    'A member was added, and has not joined.',
    (
      e: Hint & {
        id: string
        peerUrls: readonly string[]
        host: string | undefined
        state: string | undefined
      },
    ) =>
      sentences(
        `A member was added and never started (${e.id}, for ${list(e.peerUrls)}).`,
        e.detail && `On ${e.host}: ${e.detail}`,
        e.state &&
          `${e.host} has initial-cluster-state=${e.state}, with which etcd forms a new cluster. A member that joins needs "existing" and an empty data directory.`,
        'If a run has added it, let that run end (quorate runs).',
      ),
  ),
  'member-removed': message(
    'The inventory has a member that the quorum has removed.',
    ({
      member,
      host,
      clusterId,
      removed,
    }: OnHost & { clusterId: string | undefined; removed: number | undefined }) =>
      sentences(
        `The inventory has ${member} on ${host}, and the membership does not:`,
        clusterId
          ? `${host} has the data of another cluster (${clusterId}), whose writes this one does not have.`
          : 'it was removed by hand, or by a run that did not finish.',
        removed !== undefined &&
          'So were most members, as after a start with force-new-cluster. Their data may then have writes that the cluster has lost.',
      ),
  ),
  'member-of-other-cluster': message(
    'The etcd on a host of the inventory belongs to another cluster.',
    ({ host, clusterId }: OnHost & { clusterId: string }) =>
      `On ${host} runs a member of another cluster (${clusterId}). Correct the inventory, or stop etcd there.`,
  ),
  'member-on-other-host': message(
    'The peer URL of a member does not lead to its host in the inventory.',
    ({ member, host, peerHost }: OnHost & { peerHost: string; peerUrls: readonly string[] }) =>
      `The inventory has ${member} on ${host}, and the membership ${peerHost ? `on ${peerHost}` : 'has a peer URL that matches no host in the inventory'}. Correct the inventory (quorate inventory check).`,
  ),
  'inventory-lacks-member': message(
    'The membership has a voter that the inventory lacks.',
    ({ member, host }: OnHost & { id: string }) =>
      host
        ? `${member} is a member on ${host}, and the inventory does not have it.`
        : `${member} is a member, and the inventory has neither it nor its host. Add the host to the inventory, under hosts and under the spares of the cluster.`,
  ),
  'learner-not-promoted': message(
    'A learner was added and not promoted.',
    ({ member, runs }: OnHost & { id: string; runs: boolean }) =>
      `${member} is a learner${runs ? ': it was added and not promoted' : ' that is not known to run'}. If a run has added it, let that run end (quorate runs).`,
  ),
  'move-interrupted': message(
    'The peer URL or the data of a member is on another host than the inventory says.',
    ({ member, from, host, way, why }: Move) =>
      sentences(
        `A move of ${member} from ${from} to ${host} has not ended${way === 'back' ? ', or its data was copied by hand' : ''}.`,
        why,
        way === 'unknown' ? 'Do not start etcd by hand.' : 'Let its run end if it is open (quorate runs).',
      ),
  ),
  'data-undecided': message(
    'Members have different keys, and it is unknown which are right.',
    ({ hashes }: { hashes: readonly string[] }) =>
      `Members hold different data, and no quorum agrees (${list(hashes)}). Bring back the members that are down, or compare the keys to find the correct member. Until then Quorate refuses every step that could lose the right data, unless a person overrides the guard "data".`,
  ),
  'alarm-left': message(
    'The alarm CORRUPT names no present member. It is disarmed only if all members have the same keys.',
    ({ alarm }: { alarm: string }) => `An alarm that names no present member blocks all writes: ${alarm}.`,
  ),
  'control-plane-stopped': message(
    'A restore has stopped the control plane of Kubernetes, and has not started it again.',
    ({ hosts }: { hosts: readonly string[] }) =>
      `A run has stopped the control plane on ${list(hosts)}. Let it end if it is open (quorate runs). Otherwise kubernetes-restore starts the control plane again, and leaves etcd as it is.`,
  ),
}
