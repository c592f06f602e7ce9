#!/bin/sh
# Replaces etcd's configuration file by a rename. The new file gets the owner and the mode of the former one.
#
# Arguments: PATH KEPT RIGHTS [RELOAD…]
#   PATH     the file
#   KEPT     the copy of the former file, which the first write of a run makes; KEPT.none means that there was no file
#   RIGHTS   `MODE USER:GROUP` for a file that does not exist yet, or ""
#   RELOAD   a command that runs afterwards
# Stdin: the new text.

path=$1; kept=$2; rights=$3; new=$path.quorate-new; shift 3
mkdir -p "$(dirname "$path")" || exit 1
if [ ! -e "$kept" ] && [ ! -e "$kept.none" ]; then
  if [ -e "$path" ]; then cp -p "$path" "$kept.half" && mv "$kept.half" "$kept" || exit 1
  else : >"$kept.none" || exit 1; fi
fi
rm -f "$new"
if [ -e "$path" ]; then cp -p "$path" "$new" || exit 1
elif [ -n "$rights" ]; then
  (umask 077 && : >"$new") && { [ "$(id -u)" -ne 0 ] || chown "${rights#* }" "$new"; } && chmod "${rights% *}" "$new" || exit 1
fi
cat >"$new" && mv "$new" "$path" || exit 1
"$@"
