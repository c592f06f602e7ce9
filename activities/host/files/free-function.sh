#!/bin/sh
# Defines a function that reports free disk space.
#
#   free_kib DIRECTORY   prints the free space of the directory's disk in KiB

free_kib() { df -Pk "$1" | awk 'NR > 1 { for (i = 2; i <= NF; i++) if ($i ~ /^[0-9]+%$/) { print $(i - 1); exit } }'; }
