#!/bin/sh
# Moves the host-specific files under /var/lib to the host's disk, and copies local directories onto it.
#
# Arguments: DISK MOUNT OWN, then pairs of NAME and SOURCE
#   DISK          the disk image
#   MOUNT         an empty directory to mount it on
#   OWN           the directory with the host-specific files; it is removed
#   NAME SOURCE   a directory on the disk, and the local directory to copy into it

set -eu
disk=$1 mount=$2 own=$3
shift 3
mount -o loop "$disk" "$mount"
cp -a "$own/." "$mount"
while [ "$#" -gt 0 ]; do
  name=$1 source=$2
  mkdir -p "$mount/$name"
  cp -a "$source/." "$mount/$name"
  shift 2
done
umount "$mount"
rm -rf "$own"
