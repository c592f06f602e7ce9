#!/usr/bin/env bash
# restore.sh HOST SNAPSHOT: restores the cluster from a snapshot that one host has, on all hosts at once.
from=$1 snapshot=$2
source "$(dirname "$0")/restore-functions.sh"

restore() {
  send "$1"
  on "$1" "$(unpack "$1" $data); $start"
}

on "$from" "/opt/etcd/current/etcdutl snapshot status $snapshot" >/dev/null
for_members on "$stop"
for_members restore
until_healthy
same_data
