#!/bin/sh
# Helpers for the etcd static pod, in addition to those in the included files. Expects `manifest`. Sets `note` to the
# file inside the fence directory, and `data` to the data directory as etcd sees it.
#
#   data_in FILE    prints the data directory specified in a manifest
#   running         prints the PIDs of this etcd, in any container
#   copies          prints other files in the manifest directory that start the same etcd, such as etcd.yaml.bak
#   take_away       moves the manifest and its copies out of the manifest directory
# shellcheck disable=SC2034 # The including scripts read the variables.

. ../../../config/files/manifest-functions.sh
. ../pod-end.sh
note=$manifest/fenced-by-quorate
data_in() { sed -n 's/^.*--data-dir=//p' "$1" 2>/dev/null | head -n 1 | tr -d "\"', \r"; }
data=$(data_in "$(starts_from)")
running() {
  for pid in $(named etcd); do
    tr '\0' '\n' <"/proc/$pid/cmdline" 2>/dev/null | grep -qxF -e "--data-dir=$data" && echo "$pid"
  done
}
copies() {
  [ -n "$data" ] || return 0
  for file in "$folder"/*; do
    [ -f "$file" ] && [ "$file" != "$manifest" ] && [ "$(data_in "$file")" = "$data" ] && echo "$file"
  done
}
take_away() {
  if [ -f "$manifest" ] && is_planned; then
    cmp -s "$manifest" "$next.replaces" ||
      fail "$manifest was modified after a new etcd configuration was written to $next. Nothing was changed. Merge the two files into $manifest and delete $next, or just delete $next to discard the new configuration. Then retry"
  fi
  umask 077
  make_directory "$store" || exit 1
  # Move the copies first, so that none of them takes over from the manifest.
  copies | while IFS= read -r file; do commit "$file" "$store/${file##*/}" || exit 1; done || exit 1
  [ -f "$manifest" ] || return 0
  is_planned || { cp -p "$manifest" "$next.half" && commit "$next.half" "$next"; } || exit 1
  remove_entry "$manifest" || exit 1
}
