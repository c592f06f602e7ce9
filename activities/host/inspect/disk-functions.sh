#!/bin/sh
# Defines functions that inspect the file system of a path that may not exist yet.
#
#   existing PATH   prints the nearest existing directory; overwrites $there
#   disk_of PATH    prints `TOTAL-KIB FREE-KIB MOUNT-POINT`
#
# `disk_of` locates the `df` columns relative to the percentage, because file system names can contain spaces.

existing() {
  there=$1
  while [ ! -d "$there" ]; do
    case $there in /?*/?*) there=${there%/*} ;; *) there=$(dirname "$there") ;; esac
  done
  printf '%s\n' "$there"
}
disk_of() {
  df -Pk "$(existing "$1")" |
    awk 'NR > 1 { for (i = 5; i <= NF; i++) if ($i ~ /^[0-9]+%$/) { print $(i - 3), $(i - 1), $(i + 1); exit } }'
}
