#!/bin/sh
# Moves the manifests of components out of the kubelet's manifest directory and waits until the components have exited.
#
# Arguments (after the one for component-functions.sh): the components, such as kube-scheduler.
# Exit codes: 1 if a manifest cannot be moved, 91 if a component does not exit.
#
# An older manifest in `store` is renamed to a hidden file, which `starting` ignores.

. ./component-functions.sh

umask 077
for component in "$@"; do
  starting "$component" "$folder" | while IFS= read -r file; do
    name=$(basename "$file")
    make_directory "$store" || exit 1
    [ ! -f "$store/$name" ] || rename_entry "$store/$name" "$store/.$name.former" || exit 1
    commit "$file" "$store/$name" || exit 1
  done || exit 1
done
for component in "$@"; do
  [ -z "$(starting "$component" "$store")" ] || until_gone "$component"
done
exit 0
