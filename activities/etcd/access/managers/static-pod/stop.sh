#!/bin/sh
# Moves the manifest aside and waits for etcd to exit.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

take_away
until_gone etcd
exit 0
