#!/bin/sh
# Defines functions for the disk of a path that may not exist yet.
#
#   existing PATH   prints the nearest existing directory; overwrites $there
#   disk_of PATH    prints `TOTAL-KIB FREE-KIB MOUNT-POINT`
#
# `disk_of` finds the columns of `df` by the percentage, because names of file systems may contain blanks.

existing() {
  there=$1
  while [ ! -d "$there" ]; do there=$(dirname "$there"); done
  printf '%s\n' "$there"
}
disk_of() {
  df -Pk "$(existing "$1")" |
    awk 'NR > 1 { for (i = 5; i <= NF; i++) if ($i ~ /^[0-9]+%$/) { print $(i - 3), $(i - 1), $(i + 1); exit } }'
}
