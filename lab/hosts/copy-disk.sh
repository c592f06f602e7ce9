#!/bin/sh
# Copies a mounted disk image as it is at one instant.
#
# The kernel can write cached data back while the host is frozen. No power cut leaves a mixture of the disk before and
# after that, so the copy is repeated until the loop device has been idle throughout.
#
# Arguments: IMAGE COPY

set -eu
image=$1 copy=$2
devices=$(losetup --associated "$image" --noheadings --output NAME)
# Prints the numbers of completed writes and discards, or fails if a request is in flight. Source: Linux,
# Documentation/block/stat.rst.
requests() {
  for device in $devices; do
    read -r _ _ _ _ writes _ _ _ in_flight _ _ discards _ <"/sys/block/${device#/dev/}/stat"
    [ "$in_flight" -eq 0 ] || return 1
    echo "$writes $discards"
  done
}
until before=$(requests) && { cp --sparse=always "$image" "$copy" || exit; } && after=$(requests) && [ "$before" = "$after" ]; do
  sleep 0.02
done
