#!/bin/sh
# Lists one cluster's backups, timelines and checks, with a fixed number of processes. Opens no other cluster's files.
#
# Arguments: the directory, the prefix of the cluster's file names.
# Output: lines of tab-separated fields.
#   size NAME BYTES     a snapshot
#   newer NAME          a snapshot that was modified after its manifest
#   text NAME CONTENT   a manifest, timeline or check

export LC_ALL=C
existing=$1
until [ -e "$existing" ]; do existing=$(dirname -- "$existing"); done
[ -d "$existing" ] || { echo "$existing is not a directory" >&2; exit 1; }
[ -x "$existing" ] || { echo "permission denied for $existing" >&2; exit 1; }
[ "$existing" = "$1" ] || exit 0
cd -- "$1" || exit 1
all=$(ls) || exit 1
six='[0-9][0-9][0-9][0-9][0-9][0-9]'
own=$(printf '%s\n' "$all" | awk -v prefix="$2-" \
  -v rest="^(r$six$six-[A-Za-z0-9._-]+|[0-9a-f]+(-[0-9]+)?-[a-z]+[.]timeline|[0-9a-f]+[.]check)\$" \
  'index($0, prefix) == 1 && substr($0, length(prefix) + 1) ~ rest') || exit 1
set -f
snapshots=$(for name in $own; do
  case $name in *.db | *.db.age) [ ! -f "$name" ] || echo "$name" ;; esac
done)
# A file that is pruned meanwhile is simply missing.
[ -z "$snapshots" ] || echo "$snapshots" | xargs ls -lnL -- 2>/dev/null | awk '{ print "size\t" $NF "\t" $5 }'
for name in $snapshots; do
  # shellcheck disable=SC3013 # POSIX has -nt since 2024, and every shell had it before.
  [ ! "$name" -nt "$name.json" ] || printf 'newer\t%s\n' "$name"
done
for name in $own; do
  case $name in *.json | *.timeline | *.check) [ ! -f "$name" ] || echo "$name" ;; esac
done | awk '{
  text = ""
  while (length(text) < 16384 && (getline line < $0) > 0) text = text " " line
  close($0)
  print "text\t" $0 "\t" substr(text, 1, 16384)
}'
