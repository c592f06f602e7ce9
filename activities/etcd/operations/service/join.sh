#!/bin/sh
# Prepares the data directory for a new member, then starts etcd.
# Arguments: DATA-DIRECTORY, OWNER or "", the start command.

data=$1 owner=$2; shift 2
. ../../access/host/prepare-function.sh

prepare_directory "$data" "$owner" || exit 1
"$@"
