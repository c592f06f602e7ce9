#!/bin/sh
# Creates missing log files for etcd's user, if run as root. Existing files and directories keep their owners.
#
# Arguments: OWNER FILE…
#   OWNER   USER:GROUP, or "" if the user is unknown

. ../../../host/files/durable-functions.sh

owner=$1; shift
[ -n "$owner" ] && [ "$(id -u)" -eq 0 ] || exit 0
umask 022
for file; do
  if [ -e "$file" ] || [ -L "$file" ]; then continue; fi
  directory=$(dirname "$file")
  # Log rotation renames the file, so a new directory belongs to etcd too.
  if [ ! -d "$directory" ]; then make_directory "$directory" && chown -h "$owner" "$directory" || exit 1; fi
  # A root-owned file would lock out an etcd that switches user after it is started.
  [ "${owner%%:*}" != root ] || continue
  rm -f "$file.quorate-new"
  (umask 027 && set -C && : >"$file.quorate-new") && chown -h "$owner" "$file.quorate-new" || exit 1
  commit "$file.quorate-new" "$file" || exit 1
done
