#!/bin/sh
# Allows etcd to start again after etcd-disable.
#
# Arguments: none

. ./functions.sh
take_lock
rm -f "$marker"
echo "etcd is enabled"
