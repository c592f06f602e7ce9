#!/bin/sh
# Arguments: the components. A hidden file is none that the kubelet or `starting` sees.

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
