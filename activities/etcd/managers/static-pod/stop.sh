#!/bin/sh
# Takes the manifest away and waits until etcd has ended.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

take_away
until_gone etcd
exit 0
