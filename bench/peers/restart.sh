#!/usr/bin/env bash
# Restarts every member, one at a time, the leader last.
source "$(dirname "$0")/cluster.sh"

same_data
for_members next_start
order=$(leader_last)
for host in $order; do
  until_healthy
  hand_over "$host"
  next_start "$host"
  if proofs; then on "$host" "$(stop_etcd) && systemctl start etcd"; else on "$host" 'systemctl restart etcd'; fi
done
until_healthy
same_data
