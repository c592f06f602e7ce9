#!/usr/bin/env bash
# Functions for the restore scripts, which set `from` and `snapshot`.
# shellcheck disable=SC2034,SC2154
source "$(dirname "$0")/cluster.sh"
token=restored
cluster="etcd-1=$(peer_url h1),etcd-2=$(peer_url h2),etcd-3=$(peer_url h3)"

# No election can succeed if etcd runs on only one host.
quorum_lost() { members='h2 h3' for_members on '! pidof etcd' || fail 'The cluster may have quorum.'; }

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
  $(stop_etcd at-once)
  [ ! -e $data ] || mv $data $data.$token"
start="sed -i 's/\(CLUSTER_TOKEN\)=.*/\1=$token/; s/\(CLUSTER_STATE\)=.*/\1=existing/' /etc/etcd/etcd.env &&
  systemctl start etcd"
