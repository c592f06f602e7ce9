#!/usr/bin/env bash
# move.sh FROM TO: moves a member to another host. It keeps its ID and its data, which rsync copies while the member
# runs, and again after the stop.
source "$(dirname "$0")/cluster.sh"
from=$1 to=$2

same_data
on "$to" "! systemctl is-active --quiet etcd && [ ! -e $data/member ]" || fail "$to already has a member."
id=$(member_id "$from")
others=$(leader_last | grep -v "^$from\$")
backup "${others%%$'\n'*}" "$BACKUPS/before.db" &
on "$from" "sed 's/${!from}:/${!to}:/g; s/\(CLUSTER_STATE\)=.*/\1=existing/' /etc/etcd/etcd.env" |
  on "$to" 'cat >/etc/etcd/etcd.env'
members="$from $to" for_members next_start
receive='sudo rsync'
! proofs || receive='sudo nice ionice -c 2 -n 7 rsync --fsync'
# rsync ends with 24 if a file was gone before it was copied.
on "$from" "rsync -aW --rsync-path='$receive' $data/ $to:$data/ || [ \$? = 24 ]"
! proofs || on "$to" "sync -f $data"
wait $!

until_healthy
! proofs || same_data
hand_over "$from"
next_start "$from"
# The times of files do not tell whether etcd has written to them, because it maps the database into its memory.
on "$from" "set -e
  $(stop_etcd)
  systemctl mask --quiet --runtime etcd
  rsync -aI --inplace --no-whole-file --delete --rsync-path='sudo rsync' $data/ $to:$data/
  mv $data $data.moved"
if proofs; then
  # After a loss of power, etcd starts on the new host with all of its data, and not on the old one.
  on "$from" 'systemctl disable --quiet etcd' &
  on "$to" "sync -f $data && systemctl enable --quiet etcd"
  wait $!
fi
etcdctl member update "$id" --peer-urls="$(peer_url "$to")" >/dev/null
next_start "$to"
whose_data
on "$to" 'systemctl start etcd'

members=${members/$from/$to}
ETCDCTL_ENDPOINTS=${ETCDCTL_ENDPOINTS/$(client_url "$from")/$(client_url "$to")}
until_healthy
[ "$(member_id "$to")" = "$id" ] || fail "The member on $to has another ID."
same_data
