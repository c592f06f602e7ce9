#!/bin/sh
# Atomically replaces etcd's configuration file. The new file gets the owner and mode of the old one.
#
# Arguments: PATH KEPT RIGHTS [RELOAD…]
#   PATH     the file
#   KEPT     the copy of the old file, saved on a run's first write by `keep_copy`
#   RIGHTS   `MODE USER:GROUP` for a file that does not exist yet, or ""
#   RELOAD   a command to run afterward
# Stdin: the new text.

. ../../../host/files/undo-functions.sh
path=$1; kept=$2; rights=$3; new=$path.quorate-new; shift 3
make_directory "$(dirname "$path")" && keep_copy "$path" "$kept" || exit 1
rm -f "$new"
if [ -e "$path" ]; then cp -p "$path" "$new" || exit 1
elif [ -n "$rights" ]; then
  (umask 077 && : >"$new") && { [ "$(id -u)" -ne 0 ] || chown "${rights#* }" "$new"; } && chmod "${rights% *}" "$new" || exit 1
fi
cat >"$new" && commit "$new" "$path" || exit 1
"$@"
