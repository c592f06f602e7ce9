#!/usr/bin/env bash
# restore-stage.sh HOST SNAPSHOT: does all of a restore that comes before a person accepts the loss of data.
from=$1 snapshot=$2
source "$(dirname "$0")/restore-functions.sh"

stage() { on "$1" "$(unpack "$1" $data.new); sync -f $data.new"; }

on "$from" "/opt/etcd/current/etcdutl snapshot status $snapshot" >/dev/null
quorum_lost
for_members send_checked
for_members stage
