#!/bin/sh
# Writes, lists and removes lock leases, which let Quorate installations on different Temporal servers see each other's
# runs.
#
# A lease is the file DIR/SUBJECT.KEY; its age is measured with this host's clock. DIR/SUBJECT.KEY.lost means that
# another run has taken over the lease. A failed write is not an error, because a full disk must not block a recovery.
#
# Arguments: DIR SUBJECT MODE KEY TEXT OTHER…
#   MODE    `look` only lists; `put` writes or renews the lease first; `remove` only removes it
#   TEXT    a one-line description of the run
#   OTHER   for `put`: the keys of expired leases that the run takes over
# Output: a line `KEY AGE TEXT` for each lease, with the age in seconds. KEY may end with `.lost`.

. ./durable-functions.sh
dir=$1 subject=$2 mode=$3 own=$1/$2.$4 text=$5
shift 5
case $mode in
remove)
  rm -f "$own" "$own.lost" || exit 1
  rmdir "$dir" 2>/dev/null
  flush_entry "$dir" 2>/dev/null
  exit 0
  ;;
put)
  umask 022
  {
    make_directory "$dir"
    if [ -s "$own" ]; then touch "$own"; else printf '%s\n' "$text" >"$own"; fi
    for other; do
      mv "$dir/$subject.$other" "$dir/$subject.$other.lost" && printf '%s\n' "$text" >"$dir/$subject.$other.lost"
      flush "$dir/$subject.$other.lost"
    done
    flush_entry "$own"
    [ $# -eq 0 ] || find "$dir" -type f -mtime +30 -exec rm -f {} +
  } 2>/dev/null
  ;;
esac
[ -d "$dir" ] || exit 0
cd "$dir" 2>/dev/null || { [ ! -d "$dir" ]; exit; }
[ -r . ] || [ ! -d "$dir" ] || { echo "$dir cannot be listed" >&2; exit 1; }
for file in "$subject".*; do
  [ -f "$file" ] || continue
  # `date -r FILE` is in GNU coreutils, busybox, FreeBSD and macOS. It fails if the lease was just removed.
  at=$(date -r "$file" +%s 2>/dev/null) || { [ ! -f "$file" ] && continue; exit 1; }
  printf '%s %s %s\n' "${file#*.}" "$(($(date +%s) - at))" "$(head -c 2048 "$file" 2>/dev/null | tr -d '\n')"
done
