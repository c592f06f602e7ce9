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

# unpack HOST DIRECTORY: prints a script that restores the snapshot for the member of a host.
unpack() {
  echo "set -e
    /opt/etcd/current/etcdutl snapshot restore $snapshot --data-dir $2 \
      --name etcd-${1#h} --initial-advertise-peer-urls $(peer_url "$1") \
      --initial-cluster $cluster --initial-cluster-token $token \
      --bump-revision 1000000000 --mark-compacted 2>/dev/null
    chown -R etcd:etcd $2"
}

# No old member may run once the new cluster starts.
stop="set -e
  $(stop_etcd)
  [ ! -e $data ] || mv $data $data.$token"
start="sed -i 's/\(CLUSTER_TOKEN\)=.*/\1=$token/; s/\(CLUSTER_STATE\)=.*/\1=existing/' /etc/etcd/etcd.env &&
  systemctl start etcd"

restore() {
  send "$1"
  on "$1" "$(unpack "$1" $data); $start"
}

stage() { on "$1" "$(unpack "$1" $data.new); sync -f $data.new"; }

on "$from" "/opt/etcd/current/etcdutl snapshot status $snapshot" >/dev/null
if proofs; then
  quorum_lost
  for_members send_checked
  # Here a person accepts the loss of data. That may take long, so the quorum is checked again just before the stop.
  for_members stage &
  staging=$!
  quorum_lost
  # A host that reboots must not start etcd before it has the new data.
  for_members on "$stop; systemctl disable --quiet etcd"
  wait $staging
  for_members on "mv $data.new $data && systemctl enable --quiet etcd && $start"
else
  for_members on "$stop"
  for_members restore
fi

until_healthy
same_data
