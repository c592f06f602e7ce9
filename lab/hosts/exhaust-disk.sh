#!/bin/sh
# Completely fills the /var/lib file system.
#
# The lab creates ext4 without reserved blocks, so the disk is full for root too.
#
# Arguments: FILLER
#   FILLER   the file that uses up the space, together with FILLER.rest

filler=$1
free=$(($(stat -f -c '%a * %S' /var/lib)))
[ "$free" -eq 0 ] || fallocate -l "$free" "$filler" 2>/dev/null || fallocate -l "$((free - free / 100))" "$filler" || true
# A sync can free blocks that were reserved for the write.
for _ in 1 2 3 4 5 6 7 8; do
  dd if=/dev/zero bs=4096 status=none >>"$filler.rest" 2>/dev/null
  sync -f /var/lib
  [ "$(stat -f -c %a /var/lib)" -ne 0 ] || exit 0
done
stat -f /var/lib >&2
exit 1
