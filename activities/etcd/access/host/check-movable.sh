#!/bin/sh
# Checks that data can be moved into and out of a data directory. Read-only.
#
# Arguments:
#   data     the data directory
#   log      the WAL directory if it is outside the data directory, or ""
# Exit code: 80 if the data cannot be moved.

. ../../../host/inspect/place-functions.sh
. ./exit-functions.sh

data=$1 log=$2

for part in "$data" ${log:+"$log"}; do
  [ -d "$part" ] || { [ ! -e "$part" ] && [ ! -L "$part" ]; } ||
    refuse data-directory-movable "$part is neither a directory nor a symlink to one"
  home=$(home_of "$part")
  while [ ! -d "$home" ]; do home=$(dirname "$home"); done
  [ -w "$home" ] ||
    refuse data-directory-movable "$home is not writable: mount it read-write, or set ssh.sudo in the inventory"
  { [ -d "$part" ] && [ -r /proc/self/mountinfo ]; } || continue
  below=$(mount_points | top="$(real_path "$part")/" awk 'index($0, ENVIRON["top"]) == 1 { print; exit }')
  [ -z "$below" ] ||
    refuse data-directory-movable "$below is a mount point inside $part and would be moved with the data: mount it elsewhere, and set walDir to it if it contains the WAL"
done
