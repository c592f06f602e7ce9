#!/bin/sh
# Puts the manifests back that stop.sh has taken out of the kubelet's folder.
#
# Arguments, after that of component-functions.sh: the programs, such as kube-scheduler.
# Exit code: 1 if a manifest cannot be moved.
#
# A manifest gets its place by a rename, because the kubelet would read half a file. If the folder has another one by
# now, that one stays, and the former one becomes a hidden file in the store.

. ./component-functions.sh

for component in "$@"; do
  starting "$component" "$store" | while IFS= read -r file; do
    name=$(basename "$file")
    if [ -f "$folder/$name" ]; then mv -f "$file" "$store/.$name.former" || exit 1; continue; fi
    half=$folder/.quorate-$name
    cp -p "$file" "$half" && mv -f "$half" "$folder/$name" && rm -f "$file" || exit 1
  done || exit 1
done
exit 0
