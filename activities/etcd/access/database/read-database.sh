#!/bin/sh
# Runs an etcdutl command on a temporary copy of a stopped member's database.
#
# Arguments:
#   bin        the directory of the etcd binaries
#   data       the data directory, or a renamed `member` directory
#   work_dir   Quorate's directory on the host
#   the rest   the command, without the file
# Output: the command's output.
# Exit code: 3 if the database is missing or etcdutl rejects it.

bin=$1 data=$2 work_dir=$3
shift 3

db=$data/member/snap/db work=$work_dir/survey
umask 077
[ -d "$data/member" ] || db=$data/snap/db
[ -f "$db" ] || { echo 'the file does not exist' >&2; exit 3; }
mkdir -p "$work" && copy=$(mktemp "$work/db.XXXXXX") || exit 1
trap 'rm -f "$copy"' EXIT
trap 'exit 1' HUP INT TERM
cp "$db" "$copy" || exit 1
export ETCDCTL_API=3
if [ -x "$bin/etcdutl" ]; then "$bin/etcdutl" "$@" "$copy"
elif "$bin/etcdctl" snapshot --help 2>/dev/null | grep -q status; then "$bin/etcdctl" "$@" "$copy"
else echo 'etcdutl is not installed' >&2; exit 1; fi
# Go programs exit with code 2 after a panic, for example on a corrupted page.
case $? in 0) ;; 1 | 2) exit 3 ;; *) exit 1 ;; esac
