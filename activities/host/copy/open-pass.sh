#!/bin/sh
# Prepares the destination for a pass: kills the receivers of earlier passes, then runs the operations.
#
# Arguments: DIR ROOT TOKEN KEY RECEIVER INCOMING
#   DIR        the transfer's working directory
#   ROOT       the target directory
#   TOKEN      the token of the new pass
#   KEY        the key of the copy
#   RECEIVER   the source code of receive.sh
#   INCOMING   the name of the file that marks ROOT as incomplete
# Stdin: the files, an empty line, then two lines for each operation: `KIND [FIRST [SECOND]]` and its path.

. ../ssh/stamp-function.sh
. ../files/durable-functions.sh
. ./block-size.sh
dir=$1 root=$2 token=$3 key=$4 receiver=$5 incoming=$6
umask 077
set -f
[ -d "$dir" ] || mkdir -p "$dir" || exit 1
printf '%s %s\n' "$token" "$key" >"$dir/token.new" && mv "$dir/token.new" "$dir/token" || exit 1
set +f
for file in "$dir"/receiver.*; do
  [ -f "$file" ] || continue
  read -r pid mark <"$file"
  if [ "$(stamp "$pid")" = "$mark" ]; then
    kill -9 "$pid" 2>/dev/null
    tries=0
    while [ "$(stamp "$pid")" = "$mark" ] && [ "$tries" -lt 50 ]; do
      sleep 0.1 2>/dev/null || sleep 1
      tries=$((tries + 1))
    done
    [ "$(stamp "$pid")" != "$mark" ] || { echo "process $pid is still writing" >&2; exit 1; }
  fi
  rm -f "$file"
done
set -f
printf '%s\n' "$receiver" >"$dir/receive" && printf '%s\n' "$root" >"$dir/root" || exit 1
while IFS= read -r path && [ -n "$path" ]; do
  printf '%s\n' "$path"
done >"$dir/files"
[ -d "$root" ] || { (umask 022; make_directory "${root%/*}/") && make_directory "$root"; } || exit 1
make_marker "$root/$incoming" || exit 1
while read -r kind first second && IFS= read -r path; do
  case $kind in
  remove) rm -rf "${root:?}/${path:?}" ;;
  directory) [ -d "$root/$path" ] || mkdir "$root/$path" ;;
  zeros) dd if=/dev/zero of="$root/$path" bs="$block_bytes" seek="$first" count="$second" conv=notrunc 2>/dev/null ;;
  size) dd if=/dev/null of="$root/$path" bs=1 seek="$first" count=0 2>/dev/null ;;
  mode) chmod "$first" "$root/$path" ;;
  owner) chown "$first" "$root/$path" ;;
  esac || { echo "$kind $first $second of $root/$path failed" >&2; exit 1; }
done
