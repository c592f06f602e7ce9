#!/bin/sh
# Undoes switch.sh. Changes nothing if a saved binary is damaged.
#
# Arguments:
#   bin   the etcd binary directory, or a symlink to it
#   run   the run key

. ../../../host/files/undo-functions.sh
. ./package-functions.sh
. ./replace-function.sh

bin=$(real_bin "$1") mark=quorate-$2

set -- "$bin" "$bin/etcd" "$bin/etcdctl" "$bin/etcdutl"
for one; do
  { [ -f "$one.$mark" ] && [ ! -L "$one.$mark" ]; } || continue
  # A wrapper script may ignore its arguments, so only a binary is run. An empty file would run as an empty script.
  case $(dd if="$one.$mark" bs=2 count=1 2>/dev/null | tr -d '\000') in
    '#!') is_whole "$one.$mark" ;;
    '') false ;;
    *) "$one.$mark" --help >/dev/null 2>&1 </dev/null ;;
  esac || damaged_copy "$one.$mark" "$one"
done
for one; do
  if [ -e "$one.$mark.none" ]; then
    { [ ! -L "$one" ] || remove_entry "$one"; } && end_diversion "$one" && remove_entry "$one.$mark.none" || exit 1
  fi
  [ -e "$one.$mark" ] || [ -L "$one.$mark" ] || continue
  # shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
  if [ ! -L "$one" ] && [ ! -L "$one.$mark" ] && [ "$one" -ef "$one.$mark" ]; then remove_entry "$one.$mark"
  else replace "$one.$mark" "$one"; fi || { echo "could not restore $one" >&2; exit 1; }
  [ -L "$one" ] || end_diversion "$one" || exit 1
done
