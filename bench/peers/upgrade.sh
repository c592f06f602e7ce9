#!/usr/bin/env bash
# upgrade.sh VERSION: changes the version of every member, one at a time, the leader last. The programs are on the hosts.
source "$(dirname "$0")/cluster.sh"
version=$1

same_data
# etcd 3.6 does not start with data of the API v2.
sums=$(cd "$BINARIES/$version" && sha256sum etcd etcdctl etcdutl)
for_members on "set -e
  cd /opt/etcd/$version
  echo '$sums' | sha256sum --check --quiet
  /opt/etcd/current/etcdutl check v2store --data-dir $data >/dev/null 2>&1"
for_members next_start
backup h1 "$BACKUPS/before.db"

order=$(leader_last)
for host in $order; do
  until_healthy
  hand_over "$host"
  if proofs; then
    next_start "$host"
    on "$host" "$(stop_etcd) && ln -sfn $version /opt/etcd/current"
    next_start "$host"
    whose_data
    on "$host" 'systemctl start etcd'
    until_healthy
    same_data
  else
    on "$host" "systemctl stop etcd && ln -sfn $version /opt/etcd/current && systemctl start etcd"
  fi
done
until_healthy
etcdctl endpoint status -w json | jq -e --arg version "$version" 'all(.[]; .Status.version == $version)' >/dev/null ||
  fail "Not every member runs $version."
# Until the version of the cluster rises, a backup belongs to the old one.
for try in {1..600}; do
  [ "$(cluster_version)" != "${version%.*}.0" ] || break
  [ "$try" -lt 600 ] || fail "The cluster did not reach version ${version%.*}."
  sleep 0.1
done
same_data
backup h1 "$BACKUPS/after.db"
