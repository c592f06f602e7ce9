import { list, message, they } from './finding.ts'
import { sentences } from '../../engine/action/finding.ts'

type OnHost = { readonly member: string; readonly host: string }
type Hint = { readonly detail: string | undefined }

/** A member whose etcd has exited. `log` describes the exit in full sentences. */
export type Ended = OnHost & { readonly service: string; readonly exit: string; readonly log: string }

export const ended = ({ member, host, service, log }: Ended): string =>
  `${member} is down: ${service === 'restarting' ? `etcd on ${host} keeps crashing` : `etcd is stopped on ${host}`}. ${log}`

const down = <More>(means: string, say: (facts: Ended & More) => string) => ({
  means,
  say: (facts: Ended & More) => sentences(ended(facts), say(facts)),
})

type Silent = OnHost & Hint & { readonly service: string }

const state = ({ service, host }: Silent): string =>
  service === 'running'
    ? `although etcd is running on ${host}`
    : `and the state of etcd on ${host} is unknown`

export const ofDownMembers = {
  'member-stopped': down<{ fencedBy: string | undefined }>(
    'etcd is stopped, and nothing prevents it from being started.',
    ({ fencedBy }) =>
      fencedBy
        ? `It was fenced by run ${fencedBy}. If that run is still active, let it finish (see quorate runs).`
        : '',
  ),
  'member-fenced': down<{ masked: boolean | undefined }>(
    'etcd is stopped and fenced, but not by a run, or its systemd unit is masked.',
    ({ masked }) => `${masked ? 'Its systemd unit is masked' : 'It was fenced manually'}. Find out why.`,
  ),
  'member-start-blocked': down<{ obstacles: string }>(
    'Something on the host prevents etcd from starting, such as file permissions or a port in use.',
    ({ obstacles }) => obstacles,
  ),
  'member-disk-full': down<{ freeBytes: number }>(
    'etcd does not have enough disk space to start.',
    () => 'Its disk is full.',
  ),
  'member-start-fails': down(
    'The log shows a failure that would recur on the next start.',
    () => 'Fix the cause shown in the log, if it has not been fixed already.',
  ),
  'member-wrong-version': down<{ installed: string; expected: string }>(
    'The installed version is incompatible with the data or the cluster.',
    ({ installed, expected }) => `Install ${expected} there instead of ${installed}.`,
  ),
  'member-v2-data': down(
    'etcd 3.6 or later was started on data that still contains v2 API keys.',
    () =>
      'etcd 3.6 does not start while the v2 store has keys. Install the 3.5 release that it ran before. Once the member is back, etcd-rolling-upgrade lists the keys to delete.',
  ),
  'member-address-changed': down<{ address: string; former: string; update?: string | undefined }>(
    'The host no longer has the address that etcd listens on, for example after a new DHCP lease.',
    ({ host, address, former, update }) =>
      sentences(
        `${host} now has the address ${address} instead of ${former}.`,
        'Update the address in its configuration and in its certificates, if any.',
        update && `Run this with the endpoint and credentials of another member: \`${update}\`.`,
      ),
  ),
  'member-copy-unknown': down<{ unreachable: readonly string[] }>(
    'An unreachable host may have newer data for the stopped member.',
    ({ unreachable }) =>
      `${list(unreachable)} may have a copy of its data but cannot be reached. Bring that host back or remove it from the inventory.`,
  ),
  'member-unexamined': down<{ error: string }>(
    'etcd is stopped, and its data or configuration could not be read.',
    ({ error }) => `Could not determine whether it can start: ${error}`,
  ),
  'member-data-damaged': down(
    'etcd can no longer start from its data.',
    () => 'Restarting it will not help.',
  ),
  'member-data-missing': down(
    'The data directory of a member is empty.',
    ({ host }) => `${host} has no data.`,
  ),
  'member-data-stale': down<{ newer: string }>(
    'A newer copy of the member data exists.',
    ({ newer }) => newer,
  ),
  'member-data-foreign': message(
    'The data directory belongs to another member.',
    ({
      member,
      host,
      id,
      expected,
      detail,
      byHand,
    }: OnHost & Hint & { id: string; expected: string; byHand: boolean }) =>
      sentences(
        `${member} is not responding, and ${host} has the data of another member (${id}, not ${expected}).`,
        byHand ? 'Stop etcd there, and move that data directory aside.' : 'etcd must not run with that data.',
        detail,
      ),
  ),
  'member-host-unreachable': message(
    'A member and its host are both unresponsive. No other host can reach the peer port of the member.',
    ({ member, host }: OnHost & { ssh: string; closedFrom: readonly string[] }) =>
      `${member} is not responding, and ${host} is unreachable over SSH. Bring the host back if you can.`,
  ),
  'member-cut-off': message(
    'The worker cannot reach a member or its host, but other hosts can reach the member.',
    ({ member, host, openFrom }: OnHost & { openFrom: readonly string[] }) =>
      `Neither ${member} nor ${host} responds to the worker, but ${they(openFrom, 'is', 'are')} able to reach its peer port. The worker may be cut off from it, or the host may be hung. Check the network between them and the console of ${host} before you replace anything.`,
  ),
  'member-process-fault': message(
    'The etcd process is suspended or has run out of file descriptors.',
    ({ member, fault }: OnHost & { fault: string }) => `${member} is not responding. ${fault}`,
  ),
  'member-serving-unknown': message(
    'A member does not respond to the worker, but its peers can reach it.',
    (e: Silent & { why: string; openFrom: readonly string[] }) =>
      `Could not determine whether ${e.member} is serving, ${state(e)}. Its peer port is reachable from ${e.openFrom.join(', ')}. ${e.why}. ${e.detail ?? 'Check that first.'}`,
  ),
  'member-hangs': message('etcd is running but does not respond to any requests.', (e: Silent) =>
    sentences(
      `${e.member} is not responding, ${state(e)}. It may be hung, still starting, or disconnected (see the network results).`,
      e.detail,
      'Try to bring it back.',
    ),
  ),
  'no-failure-tolerance': message(
    'One more failure would cause the cluster to lose quorum.',
    ({ quorum, voters }: { quorum: number; voters: number }) =>
      `Until this is fixed, the cluster cannot tolerate another failure: quorum requires ${quorum} of ${voters} voting members, and only that many are healthy.`,
  ),
}

type Move = OnHost & { readonly from: string; readonly way: string; readonly why: string }
type Unstarted = { id: string; peerUrls: readonly string[] } & Record<
  'host' | 'state' | 'clientOf',
  string | undefined
>
type Removed = OnHost & { readonly clusterId: string | undefined; readonly removed: number | undefined }

export const ofMembership = {
  'member-unhealthy': message(
    'A member responds but is unhealthy. The evidence includes the reason code.',
    ({ member, host, why, detail }: OnHost & Hint & { reason: string; why: string }) =>
      `${why}. ${detail ?? `Check the log of ${member} on ${host}, and the load, disk and network of that host.`}`,
  ),
  'member-refuses-connections': message(
    'A member serves its existing connections but does not accept new ones.',
    ({ error, detail }: OnHost & Hint & { error: string }) =>
      `${error} ${detail ?? 'Check its certificates and the firewall.'}`,
  ),
  'member-corrupt': message(
    'A member has a CORRUPT alarm, or its keys differ from those of the majority.',
    ({ why }: OnHost & { reason: string; why: string }) => `${why}. Its data cannot be trusted.`,
  ),
  'member-diverged': message(
    'The etcd on the host of a member is running as a different cluster and may have accepted writes.',
    ({ why }: OnHost & { why: string }) =>
      `${why}. Client writes to that member are not in this cluster. They are preserved when its data directory is moved aside.`,
  ),
  'member-has-other-writes': message(
    'The data of a member has committed writes that the cluster lacks, so the member cannot rejoin.',
    ({ member, copy }: OnHost & { copy: string }) =>
      `${member} has a different history from the cluster, which does not continue ${copy}. It must not serve in this cluster with that data.`,
  ),
  'member-wal-deleted': message(
    'The write-ahead log of a running member was deleted.',
    ({ member, needsSpare }: OnHost & { needsSpare: boolean }) =>
      sentences(
        `The write-ahead log of ${member} was deleted while the member was running, so the log will be lost when etcd exits. Do not restart the member.`,
        needsSpare &&
          'The quorum needs it until it is replaced on another host, so run etcd-backup now, add a spare to the inventory and inspect again.',
      ),
  ),
  'member-running-fenced': message(
    'A member is running but fenced, which would prevent its next start.',
    ({ member, host }: OnHost) =>
      `${member} is running on ${host} but is fenced there, so it could not be restarted.`,
  ),
  'member-never-started': message('A member was added but has not joined.', (e: Hint & Unstarted) =>
    sentences(
      `A member was added but never started (${e.id}, for ${list(e.peerUrls)}).`,
      e.clientOf && `That is the client URL of ${e.clientOf}, not its peer URL.`,
      e.detail && `On ${e.host}: ${e.detail}`,
      e.state &&
        `${e.host} has initial-cluster-state=${e.state}, which makes etcd form a new cluster. A joining member needs "existing" and an empty data directory.`,
      'If a run added it, let that run finish (see quorate runs).',
    ),
  ),
  'voter-never-started': message(
    'A cluster without quorum has a voting member that was added but never started.',
    ({ id, peerUrls }: { id: string; peerUrls: readonly string[] }) =>
      `A voting member was added but never started (${id}, for ${list(peerUrls)}), and it counts toward the quorum. Starting etcd at that address, with initial-cluster-state=existing and no data, may bring quorum back without a restore.`,
  ),
  'member-removed': message(
    'The inventory lists a member that has been removed from the cluster.',
    ({ member, host, clusterId, removed }: Removed) =>
      sentences(
        `The inventory lists ${member} on ${host}, but it is not in the member list:`,
        clusterId
          ? `${host} has data from a different cluster (${clusterId}), whose writes are not in this one.`
          : 'it was removed manually or by a run that did not finish.',
        removed !== undefined &&
          'Most members have been removed, which suggests a start with force-new-cluster. If so, their data may contain writes that the cluster has lost.',
      ),
  ),
  'member-of-other-cluster': message(
    'The etcd on a host in the inventory belongs to a different cluster.',
    ({ host, clusterId }: OnHost & { clusterId: string }) =>
      `${host} is running a member of a different cluster (${clusterId}), so what clients wrote there is not in this one. This cluster's member list is in force, and ${host} is the odd one out. Point this cluster's clients away from ${host}, then take it out of this cluster's inventory.`,
  ),
  'member-cloned': message(
    "A member was started with a copy of another member's data, and has overwritten that member's name in the member list.",
    ({ member, host, copy }: OnHost & { copy: string | undefined }) =>
      `The entry of ${member || `the member on ${host}`} in the member list has another member's name, as happens when that member starts with a copy of its data.${copy ? ` ${copy} has such a copy, so stop etcd there.` : ''} Restart etcd on ${host} under ${member ? `the name ${member}` : 'its own name'}, which corrects the entry but can interrupt quorum. Then inspect again.`,
  ),
  'member-on-other-host': message(
    'The peer URL of a member does not point to its host in the inventory.',
    (
      e: OnHost &
        Record<'peerHost' | 'update', string> & {
          peerUrls: readonly string[]
          isClientUrl: true | undefined
        },
    ) =>
      e.peerHost
        ? `The inventory lists ${e.member} on ${e.host}, but the member list shows it on ${e.peerHost}, and that is in force. Set "${e.member}: ${e.peerHost}" under members in the inventory.`
        : `The member list has the peer URL ${e.peerUrls.join(', ')} for ${e.member}, ${e.isClientUrl ? `which is its client URL` : `at which its etcd on ${e.host} is not known to listen, as after a restore without the cluster flags`}. Correct the member list, with the endpoint and credentials that you use for etcdctl: \`${e.update}\`.`,
  ),
  'inventory-lacks-member': message(
    'A voting member is missing from the inventory.',
    ({ member, host }: OnHost & { id: string }) =>
      host
        ? `${member} is a member on ${host} but is not in the inventory.`
        : `${member} is a member, but neither it nor its host is in the inventory. Add the host to the inventory, under hosts and under the spares of the cluster.`,
  ),
  'learner-not-promoted': message(
    'A learner was added but not promoted.',
    ({ member, runs }: OnHost & { id: string; runs: boolean }) =>
      `${member} is a learner${runs ? ': it was added but not promoted' : ' and may not be running'}. If a run added it, let that run finish (see quorate runs).`,
  ),
  'move-interrupted': message(
    'The peer URL or data of a member is on a different host than the inventory specifies.',
    ({ member, from, host, way, why }: Move) =>
      sentences(
        `A move of ${member} from ${from} to ${host} has not finished${way === 'back' ? ', or its data was copied manually' : ''}.`,
        why,
        way === 'unknown'
          ? 'Do not start etcd manually.'
          : 'If its run is still active, let it finish (see quorate runs).',
      ),
  ),
  'data-undecided': message(
    'Members have different keys, and Quorate cannot determine which member is correct.',
    ({ hashes }: { hashes: readonly string[] }) =>
      `Members have different data, and there is no majority (${list(hashes)}). Bring back the members that are down, or compare the keys to find the correct member. Until then, Quorate refuses any step that could lose the correct data, unless an operator overrides the "data" guard.`,
  ),
  'alarm-left': message(
    'A CORRUPT alarm does not refer to any current member. The alarm is disarmed only if all members have the same keys.',
    ({ alarm }: { alarm: string }) =>
      `An alarm that does not refer to any current member is blocking all writes: ${alarm}.`,
  ),
  'control-plane-stopped': message(
    'A restore stopped the Kubernetes control plane and has not restarted it.',
    ({ hosts }: { hosts: readonly string[] }) =>
      `A run has stopped the control plane on ${list(hosts)}. If the run is still active, let it finish (see quorate runs). Otherwise, run kubernetes-restore, which restarts the control plane and leaves etcd unchanged.`,
  ),
}
