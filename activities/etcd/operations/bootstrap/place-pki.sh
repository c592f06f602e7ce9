#!/bin/sh
# Moves uploaded certificates to their final directory, keeping a copy of each file that is replaced.
#
# Arguments: FROM TO OWNER RUN NAME…
#   FROM    the directory with the uploaded files
#   TO      the final directory
#   OWNER   the owner of the files, or "" to leave it unchanged
#   RUN     the key of the run, used in the names of the copies
#   NAME    a file name; missing files are skipped

. ../../../host/files/durable-functions.sh
from=$1; to=$2; owner=$3; run=$4; shift 4
make_directory "$to" && chmod 0755 "$to" || exit 1
for name; do
  [ -e "$from/$name" ] || continue
  if [ -e "$to/$name" ] && ! cmp -s "$from/$name" "$to/$name"; then
    cp -p "$to/$name" "$to/$name.quorate-$run" && flush_entry "$to/$name.quorate-$run" || exit 1
  fi
  [ -z "$owner" ] || chown "$owner" "$from/$name" || exit 1
  commit "$from/$name" "$to/$name" || exit 1
done
rmdir "$from" 2>/dev/null
flush_entry "$to" "$from"
