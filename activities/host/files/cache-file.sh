#!/bin/sh
# Reads a file into the page cache, unless it would not fit there.
#
# Arguments: FILE BYTES
# Source: proc_meminfo(5), for MemAvailable, which includes the page cache.

. ./even-functions.sh
while read -r name kib _; do
  [ "$name" != MemAvailable: ] || [ "$kib" -gt $(($2 / 1024)) ] || exit 0
done </proc/meminfo
give_way dd if="$1" of=/dev/null bs=4194304
