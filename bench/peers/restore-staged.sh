#!/usr/bin/env bash
# Does the rest of the restore that restore-stage.sh has begun.
source "$(dirname "$0")/restore-functions.sh"

quorum_lost
# A host that reboots must not start etcd before it has the new data.
for_members on "$stop; systemctl disable --quiet etcd"
whose_data
for_members on "mv $data.new $data && sync -f $data && systemctl enable --quiet etcd"
for_members next_start
whose_data
for_members on "$start"
until_healthy
same_data
