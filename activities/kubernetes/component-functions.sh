#!/bin/sh
# Shared setup and functions for the scripts that manage control plane components.
#
# This file consumes the script's first argument and leaves the rest to the including script:
#   manifest   the path of any manifest in the kubelet's manifest directory
#
#   starting PROGRAM DIR   prints the manifests in DIR that run PROGRAM
#   running                prints the PIDs of `component`, which the including script sets
#
# The two included files provide more functions and set `folder` and `store`. The manifest of a stopped component is
# kept in `store` under its original name, like the manifest of a stopped etcd.

. ../etcd/config/files/manifest-functions.sh
. ../etcd/access/managers/pod-end.sh

shift

# shellcheck disable=SC2154 # The including script sets `component`.
running() { named "$component"; }

starting() {
  for file in "$2"/*; do
    [ -f "$file" ] && grep -qE "^[[:space:]]*(-|command:[[:space:]]*\[)[[:space:]]*[\"']?(/[^\"' ]*/)?$1[\"']?([[:space:],]|\$)" "$file" && echo "$file"
  done
  true
}
