#!/bin/sh
# Asks a running member for a snapshot, and writes its database to a file.
#
# Arguments:
#   bin             the directory of etcd's programs
#   url             the client URL of the member
#   address, port   those of the URL
#   file            the file to write
#   the rest        flags of etcdctl, each of the form `--NAME=FILE`
# Stdin: a line with the login, which may be empty.

. ../backup/login-function.sh
. ../backup/save-snapshot-function.sh
. ./cut-digest-function.sh

bin=$1 url=$2 address=$3 port=$4 file=$5
shift 5

fail() { echo "$1" >&2; exit 1; }

[ -x "$bin/etcdctl" ] || fail "there is no $bin/etcdctl"
for flag; do [ -r "${flag#*=}" ] || fail "there is no ${flag#*=}"; done
umask 077
read_login
# Each try has a file of its own until the end, because one whose connection broke may still write.
part=$file.$$
save_snapshot "$bin" "$url" "$address" "$port" "$part" "$@" && cut_digest "$part" && mv -f "$part" "$file"
