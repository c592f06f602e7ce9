#!/bin/sh
# Makes a text the manifest from which etcd starts next, and keeps the former one outside of the kubelet's folder.
#
# Arguments: MANIFEST COPY SEEN
#   MANIFEST   the path in the kubelet's folder
#   COPY       the end of the name of the former manifest's copy
#   SEEN       the SHA-256 of the text that the new one was made from
# Stdin: the new text.
# Exit code: 91 somebody changed the manifest meanwhile.

. ./manifest-functions.sh
copy=$2 seen=$3
kept=$next.quorate-$copy
umask 077
mkdir -p "$store" || exit 1
from=$(starts_from)
cat >"$store/.new" || exit 1
# shellcheck disable=SC2002 # A missing file counts as empty.
[ "$(cat "$from" 2>/dev/null | sha256sum | cut -c 1-64)" = "$seen" ] ||
  { rm -f "$store/.new"; fail "somebody changed $from while the run was preparing new settings. Nothing was changed: retry"; }
if [ ! -e "$kept" ] && [ ! -e "$kept.none" ]; then
  if [ -e "$from" ]; then cp -p "$from" "$kept.half" && mv "$kept.half" "$kept" || exit 1
  else : >"$kept.none" || exit 1; fi
fi
plan_next "$store/.new"
