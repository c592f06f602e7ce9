#!/bin/sh
# Requests a snapshot from a running member and writes its database to a file.
#
# Arguments:
#   bin             the directory of the etcd binaries
#   url             the client URL of the member
#   address, port   the address and port in that URL
#   file            the file to write
#   kept            a file for the whole snapshot, or ""
#   rate            the maximum bytes per second, or 0 for no limit
#   the rest        flags for etcdctl
# Stdin: a line with the login, which may be empty.

. ../../access/host/login-function.sh
. ../../backup/snapshots/save-snapshot-function.sh
. ./cut-digest-function.sh

bin=$1 url=$2 address=$3 port=$4 file=$5 kept=$6 rate=$7
shift 7

umask 077
read_login
# Each attempt writes to its own temporary file, because an attempt whose connection dropped may still be writing.
part=$file.$$
save_snapshot "$bin" "$url" "$address" "$port" "$part" "$rate" "$@" && cut_digest "$part" "$kept" && commit "$part" "$file"
