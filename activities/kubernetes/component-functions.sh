#!/bin/sh
# Functions for the programs of a control plane, and the beginning of the scripts about them.
#
# This file takes the first argument of the script, and leaves the rest to the includer:
#   manifest   the path of any manifest in the kubelet's folder
#
#   starting PROGRAM DIR   prints the files in a directory that start a program
#   running                prints the processes of `component`, which the includer sets
#
# The two included files provide more functions, and set `folder` and `store`. A manifest that was taken away lies in
# `store`, under its own name, as the manifest of a stopped etcd does.

. ../etcd/config/manifest-functions.sh
. ../etcd/managers/pod-end.sh

shift

# shellcheck disable=SC2154 # The includer sets `component`.
running() { named "$component"; }

starting() {
  for file in "$2"/*; do
    [ -f "$file" ] && grep -qE "^[[:space:]]*(-|command:[[:space:]]*\[)[[:space:]]*[\"']?(/[^\"' ]*/)?$1[\"']?([[:space:],]|\$)" "$file" && echo "$file"
  done
  true
}
