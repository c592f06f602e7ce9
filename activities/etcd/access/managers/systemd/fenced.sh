#!/bin/sh
# Exits with 0 if etcd is fenced, 4 if the fence is damaged, and 3 otherwise.
# Arguments: UNIT.

unit=$1
. ./functions.sh

fenced || exit 3
[ "$load" = masked ] || ! is_damaged || exit 4
