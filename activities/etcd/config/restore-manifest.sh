#!/bin/sh
# Undoes write-manifest.sh. Does nothing if that script did not save a copy.
#
# Arguments: MANIFEST COPY, as for write-manifest.sh

. ./manifest-functions.sh
copy=$2
kept=$next.quorate-$copy
if [ -e "$kept" ]; then
  if cmp -s "$manifest" "$kept"; then rm -f "$next.replaces" && rm -f "$next" "$kept"
  else cp -p "$kept" "$store/.new" && plan_next "$store/.new" && rm -f "$kept"; fi
elif [ -e "$kept.none" ]; then rm -f "$next.replaces" "$next" && rm -f "$kept.none"; fi
