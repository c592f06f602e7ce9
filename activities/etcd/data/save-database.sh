#!/bin/sh
# Asks a running member for a snapshot, and writes its database to a file.
#
# Arguments:
#   bin             the directory of etcd's programs
#   url             the client URL of the member
#   address, port   those of the URL
#   file            the file to write
#   kept            a file for the whole snapshot, or ""
#   rate            the most bytes a second, or 0
#   the rest        flags of etcdctl
# Stdin: a line with the login, which may be empty.

. ../backup/login-function.sh
. ../backup/save-snapshot-function.sh
. ./cut-digest-function.sh

bin=$1 url=$2 address=$3 port=$4 file=$5 kept=$6 rate=$7
shift 7

umask 077
read_login
# Each try has a file of its own until the end, because one whose connection broke may still write.
part=$file.$$
save_snapshot "$bin" "$url" "$address" "$port" "$part" "$rate" "$@" && cut_digest "$part" "$kept" && mv -f "$part" "$file"
