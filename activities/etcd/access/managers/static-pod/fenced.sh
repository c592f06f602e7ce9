#!/bin/sh
# Exits with 0 if etcd is fenced, and 3 otherwise.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

[ -d "$manifest" ] && [ -z "$(copies)" ] && exit 0; exit 3
