#!/bin/sh
# Restores the manifests that stop.sh moved out of the kubelet's manifest directory.
#
# Arguments (after the one for component-functions.sh): the components, such as kube-scheduler.
# Exit code: 1 if a manifest cannot be moved.
#
# Each manifest is renamed into place, so that the kubelet never reads a partial file. If the directory already has a
# manifest of that name, the existing manifest is kept. The saved one becomes a hidden file in `store`.

. ./component-functions.sh

for component in "$@"; do
  starting "$component" "$store" | while IFS= read -r file; do
    name=$(basename "$file")
    if [ -f "$folder/$name" ]; then rename_entry "$file" "$store/.$name.former" || exit 1; continue; fi
    half=$folder/.quorate-$name
    cp -p "$file" "$half" && commit "$half" "$folder/$name" && remove_entry "$file" || exit 1
  done || exit 1
done
exit 0
