#!/usr/bin/env bash
# restore-s3.sh HOST FILE CURL-ARGUMENTS…: fetches a snapshot from S3 to a host, and restores the cluster from it. It has
# no way to add the changes since.
source "$(dirname "$0")/cluster.sh"

curl --silent --show-error --fail "${@:3}" | on "$1" "cat >$2"
exec bash "$(dirname "$0")/restore.sh" "$1" "$2"
