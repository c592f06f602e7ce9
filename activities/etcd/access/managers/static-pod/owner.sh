#!/bin/sh
# Prints the USER:GROUP that etcd runs as.
# Arguments: MANIFEST.
#
# The manifest of a stopped pod is stored at `keptManifest`. Without `runAsUser`, etcd's image runs as root.

manifest=$1
. ../owner-functions.sh

for file in "$manifest" "$(dirname "$(dirname "$manifest")")/quorate/$(basename "$manifest")"; do
  [ -f "$file" ] || continue
  number() { sed -n "s/^[^#]*$1\"\{0,1\}: *\([0-9][0-9]*\).*/\1/p" "$file" | head -n 1; }
  user=$(number runAsUser) group=$(number runAsGroup)
  [ "${user:-0}" -eq 0 ] || found "$user:${group:-0}"
  break
done
found root:root
