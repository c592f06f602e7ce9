#!/bin/sh
# Prevents etcd from being started.
#
# Arguments: none

. ./functions.sh
take_lock
if [ ! -e "$marker" ]; then
  echo "since $(date -u +%Y-%m-%dT%H:%M:%SZ)" >"$marker.new" && sync "$marker.new" && mv "$marker.new" "$marker" &&
    sync "${marker%/*}" || exit 1
fi
echo "etcd is disabled"
