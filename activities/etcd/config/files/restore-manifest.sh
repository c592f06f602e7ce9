#!/bin/sh
# Undoes write-manifest.sh. Does nothing if that script did not save a copy.
#
# Arguments: MANIFEST COPY, as for write-manifest.sh

. ./manifest-functions.sh
. ../../../host/files/undo-functions.sh
copy=$2
kept=$next.quorate-$copy
if [ -e "$kept" ]; then
  check_copy "$kept" "$(starts_from)"
  if cmp -s "$manifest" "$kept"; then remove_entry "$next.replaces" && remove_entry "$next"
  else cp -p "$kept" "$store/.new" && plan_next "$store/.new"; fi || exit 1
elif [ -e "$kept.none" ]; then remove_entry "$next.replaces" "$next" || exit 1; fi
forget_copy "$kept"
