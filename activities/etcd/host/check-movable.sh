#!/bin/sh
# Checks that data can be moved out of a data directory and into it. Changes nothing.
#
# Arguments:
#   data     the data directory
#   log      the directory of a log outside of it, or ""
# Exit code: 80 if it cannot.

. ../../host/inspect/place-functions.sh
. ./exit-functions.sh

data=$1 log=$2

for part in "$data" ${log:+"$log"}; do
  [ -d "$part" ] || { [ ! -e "$part" ] && [ ! -L "$part" ]; } ||
    refuse data-directory-movable "$part is neither a directory nor a link to one"
  home=$(home_of "$part")
  while [ ! -d "$home" ]; do home=$(dirname "$home"); done
  [ -w "$home" ] ||
    refuse data-directory-movable "$home cannot be written to: mount it for writing, or set ssh.sudo in the inventory"
  { [ -d "$part" ] && [ -r /proc/self/mountinfo ]; } || continue
  below=$(mount_points | top="$(real_path "$part")/" awk 'index($0, ENVIRON["top"]) == 1 { print; exit }')
  [ -z "$below" ] ||
    refuse data-directory-movable "$below is a mount point within $part, and would be moved with the data: mount it outside, and name it as walDir if it has the log"
done
