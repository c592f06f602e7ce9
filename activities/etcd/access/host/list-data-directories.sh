#!/bin/sh
# Lists a data directory and the copies that Quorate stores next to or inside it.
#
# Arguments:
#   data     the data directory
#   within   the relative path of the WAL within a data directory
#   apart    the WAL directory if it is outside the data directory, or ""
# Output: one line per directory, with these tab-separated fields:
#   its path
#   the path of its WAL
#   `yes`, `no` or `unknown`: whether a process has its database open
#   `empty`, `filled` or `partial`
#   a path that cannot be read, or ""
#   the first 1024 bytes of the newest segment in hex, or ""
#
# A WAL without a data directory is listed too, because etcd would use it at startup.

. ../../../host/inspect/entry-functions.sh
. ./moving-mark.sh
. ./newest-segment-function.sh

data=$1 within=$2 apart=$3

# `opened DIR` tests etcd's lock on the database, because a port or process might belong to another program. The test
# briefly takes the lock, so concurrent tests are serialised by a lock on the directory; otherwise one could mistake
# another for etcd.
opened() {
  db=$1/member/snap/db
  [ -f "$db" ] || { echo no; return; }
  if command -v flock >/dev/null 2>&1; then flock -x 9 2>/dev/null; flock -n -x "$db" true
  elif command -v perl >/dev/null 2>&1; then
    perl -e 'use Fcntl ":flock"; open(D, "<&=9") and flock(D, LOCK_EX);
      open(F, "<", $ARGV[0]) or exit 2; exit(flock(F, LOCK_EX | LOCK_NB) ? 0 : 1)' "$db"
  elif command -v python3 >/dev/null 2>&1; then
    python3 -c 'import fcntl; fcntl.flock(9, fcntl.LOCK_EX)' 2>/dev/null
    python3 -c 'import fcntl, sys; fcntl.flock(open(sys.argv[1]), fcntl.LOCK_EX | fcntl.LOCK_NB)' "$db" 2>/dev/null
  else echo unknown; return; fi 9<"$1/member/snap"
  case $? in 0) echo no ;; 1) echo yes ;; *) echo unknown ;; esac
}

# `is_visible PATH` fails and sets `hidden` if something prevents the path from being read. A name that is listed but
# does not exist is a dangling symlink or a failed file system.
is_visible() {
  hidden=$1
  while [ -n "$hidden" ] && [ ! -e "$hidden" ]; do
    for listed in "$hidden"*; do
      [ "$listed" = "$hidden" ] || continue
      # A parallel step may have renamed a directory to this name since the test above.
      if [ -e "$hidden" ]; then continue 2; else return 1; fi
    done
    hidden=${hidden%/*}
  done
  if [ -d "$hidden" ]; then
    [ -x "$hidden" ] || return 1
    [ "$hidden" != "$1" ] || ls "$1/." >/dev/null 2>&1 || return 1
  fi
  hidden=
}

# `tell DIR LOG [always]` prints a directory's line. Skips a directory with nothing to report, unless `always` is given.
tell() {
  is_visible "$1" && is_visible "$1/member/snap" && is_visible "$2"
  newest_in "$2"
  [ -z "$newest" ] || [ -r "$newest" ] || hidden=$newest
  [ -e "$1" ] || [ -n "$newest$hidden$3" ] || return 0
  head=
  [ -z "$newest" ] || head=$(od -An -v -tx1 -N 1024 "$newest" 2>/dev/null | tr -d ' \n')
  content=filled
  [ ! -d "$1" ] || [ -n "$newest" ] || holds_data "$1" || content=empty
  for mark in "$1/$moving_mark" "$2/$moving_mark" "$1"/.quorate-*/"$moving_mark" "$2"/.quorate-*/"$moving_mark"; do
    [ ! -e "$mark" ] || content=partial
  done
  printf '%s\t%s\t%s\t%s\t%s\t%s\n' "$1" "$2" "$(opened "$1")" "$content" "$hidden" "$head"
}

tell "$data" "${apart:-$data$within}"
for path in "$data".quorate-* "$data"/.quorate-*; do
  suffix=${path#"$data"}
  suffix=${suffix#/}
  { find_kept "$data" "$suffix" && [ "$kept_dir" = "$path" ]; } || continue
  if [ -n "$apart" ] && find_kept "$apart" "$suffix"; then tell "$path" "$kept_dir"; else tell "$path" "$path$within"; fi
done
[ -z "$apart" ] || for path in "$apart".quorate-* "$apart"/.quorate-*; do
  suffix=${path#"$apart"}
  suffix=${suffix#/}
  [ ! -d "$path" ] || find_kept "$data" "$suffix" || tell "$data$suffix" "$path" always
done
exit 0
