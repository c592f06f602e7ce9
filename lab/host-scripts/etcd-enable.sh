#!/bin/sh
# Allows etcd to start again after etcd-disable.
#
# Arguments: none

. ./functions.sh
take_lock
rm -f "$marker" && sync "${marker%/*}" || exit 1
echo "etcd is enabled"
