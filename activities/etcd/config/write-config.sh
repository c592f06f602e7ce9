#!/bin/sh
# Replaces etcd's configuration file by a rename. The new file gets the owner and the mode of the former one.
#
# Arguments: PATH KEPT [RELOAD…]
#   PATH     the file
#   KEPT     the copy of the former file, which the first write of a run makes; KEPT.none means that there was no file
#   RELOAD   a command that runs afterwards
# Stdin: the new text.

path=$1; kept=$2; new=$path.quorate-new; shift 2
mkdir -p "$(dirname "$path")" || exit 1
if [ ! -e "$kept" ] && [ ! -e "$kept.none" ]; then
  if [ -e "$path" ]; then cp -p "$path" "$kept.half" && mv "$kept.half" "$kept" || exit 1
  else : >"$kept.none" || exit 1; fi
fi
rm -f "$new"
if [ -e "$path" ]; then cp -p "$path" "$new" || exit 1; fi
cat >"$new" && mv "$new" "$path" || exit 1
"$@"
