#!/bin/sh
# Takes the manifests of programs out of the kubelet's folder, and waits until the programs have ended.
#
# Arguments, after that of component-functions.sh: the programs, such as kube-scheduler.
# Exit codes: 1 if a manifest cannot be moved, 91 if a program does not end.
#
# An older manifest in the store becomes a hidden file, which `starting` does not see.

. ./component-functions.sh

umask 077
for component in "$@"; do
  starting "$component" "$folder" | while IFS= read -r file; do
    name=$(basename "$file")
    mkdir -p "$store" || exit 1
    [ ! -f "$store/$name" ] || mv -f "$store/$name" "$store/.$name.former" || exit 1
    mv -f "$file" "$store/$name" || exit 1
  done || exit 1
done
for component in "$@"; do
  [ -z "$(starting "$component" "$store")" ] || until_gone "$component"
done
exit 0
