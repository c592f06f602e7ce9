#!/bin/sh
# Defines functions that determine where copies of a data directory are stored.
#
#   is_fixed DIR           succeeds if DIR exists and cannot be renamed (symlink, mount point or read-only parent)
#   stem_of DIR            prints the path to which the suffix of a new copy is added
#   home_of DIR            prints the directory where new copies are stored
#   scratch_of DIR NAME    prints the path of a temporary directory that listings will not mistake for member data
#   data_kib DIR…          prints the size of the data in KiB
#   is_mount DIR           succeeds if DIR is a mount point
#   real_path DIR          prints the path with symlinks resolved
#   file_system PATH       prints the mount point that `df` shows
#   mount_points           prints all mount points, on Linux
#
# They overwrite $held and $measured. `df` does not show bind mounts within the same file system.
# Source: proc_pid_mountinfo(5), field 5.

. ./entry-functions.sh
mount_points() { cut -d ' ' -f 5 /proc/self/mountinfo | sed 's/\\040/ /g; s/\\134/\\/g'; }
real_path() { (cd -P -- "$1" 2>/dev/null && pwd -P); }
file_system() { df -P "$1" | awk 'NR > 1 { print $NF; exit }'; }
is_mount() {
  if [ -r /proc/self/mountinfo ]; then mount_points | grep -qxF -- "$(real_path "$1")"
  else [ "$(file_system "$1")" != "$(file_system "$1/..")" ]; fi
}
is_fixed() {
  [ -d "$1" ] || return 1
  for held in "$1"/lost+found "$1"/.quorate*; do [ ! -e "$held" ] || return 0; done
  [ -L "$1" ] || [ ! -w "${1%/*}/" ] || is_mount "$1"
}
stem_of() { if is_fixed "$1"; then printf '%s/\n' "$1"; else printf '%s\n' "$1"; fi; }
home_of() { if is_fixed "$1"; then printf '%s\n' "$1"; else dirname "$1"; fi; }
scratch_of() {
  if is_fixed "$1"; then printf '%s\n' "$1/.quorate.$2"; else printf '%s\n' "${1%/*}/.quorate-$2.${1##*/}"; fi
}
data_kib() {
  for measured; do
    for held in "$measured"/* "$measured"/.*; do ! is_data "$held" || du -skL "$held"; done
  done | awk '{ sum += $1 } END { printf "%.0f\n", sum }'
}
