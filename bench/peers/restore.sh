#!/usr/bin/env bash
# restore.sh HOST SNAPSHOT: restores the cluster from a snapshot that one host has, on all hosts at once.
source "$(dirname "$0")/cluster.sh"
from=$1 snapshot=$2
token=restored-$(date +%s)
cluster="etcd-1=$(peer_url h1),etcd-2=$(peer_url h2),etcd-3=$(peer_url h3)"

# A cluster that only elects a leader answers within two seconds.
quorum_lost() { ! etcdctl get any --command-timeout=2s >/dev/null 2>&1 || fail 'The cluster has a quorum.'; }

send() { [ "$1" = "$from" ] || on "$from" "ssh $1 sudo dd of=$snapshot bs=1M status=none <$snapshot"; }

send_checked() {
  send "$1"
  on "$1" "$(check_snapshot "$snapshot")"
}

on "$from" "/opt/etcd/current/etcdutl snapshot status $snapshot" >/dev/null
if proofs; then
  # Every host has a sound copy before a member is stopped, and the quorum is checked again meanwhile.
  quorum_lost
  for_members send_checked &
  quorum_lost
  wait $!
fi

# No old member may run once the new cluster starts.
for_members on "set -e
  systemctl stop etcd
  [ ! -e $data ] || mv $data $data.$token"

# restore HOST: gives a host the snapshot, and starts its member.
restore() {
  proofs || send "$1"
  on "$1" "set -e
    /opt/etcd/current/etcdutl snapshot restore $snapshot --data-dir $data \
      --name etcd-${1#h} --initial-advertise-peer-urls $(peer_url "$1") \
      --initial-cluster $cluster --initial-cluster-token $token \
      --bump-revision 1000000000 --mark-compacted 2>/dev/null
    chown -R etcd:etcd $data
    sed -i 's/\(CLUSTER_TOKEN\)=.*/\1=$token/; s/\(CLUSTER_STATE\)=.*/\1=existing/' /etc/etcd/etcd.env
    systemctl start etcd"
}
for_members restore

until_healthy
same_data
