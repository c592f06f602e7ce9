#!/bin/sh
# Functions for the static pod of etcd, with those of the included files. They read `manifest`. The file sets `note` to
# the
# file in the fence, and `data` to the data directory as etcd sees it.
#
#   data_in FILE    prints the data directory in a manifest
#   running         prints the processes of this etcd, in whatever container they are
#   copies          prints other files in the kubelet's folder that start the same etcd, such as etcd.yaml.bak
#   take_away       takes the manifest and its copies out of the kubelet's folder
# shellcheck disable=SC2034 # The including scripts read the variables.

. ../../config/manifest-functions.sh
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
      fail "somebody changed $manifest after new settings for etcd were written to $next. Nothing was changed. Put both together in $manifest and delete $next, or delete it to give the new settings up. Then retry"
  fi
  umask 077
  mkdir -p "$store" || exit 1
  # The copies go first, so that none of them takes over.
  copies | while IFS= read -r file; do mv -f "$file" "$store/" || exit 1; done || exit 1
  [ -f "$manifest" ] || return 0
  is_planned || { cp -p "$manifest" "$next.half" && mv -f "$next.half" "$next"; } || exit 1
  rm -f "$manifest" || exit 1
}
