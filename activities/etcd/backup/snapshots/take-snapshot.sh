#!/bin/sh
# Saves a snapshot of a member, verifies it and names it `PREFIX-rREVISION-TAG.db`.
#
# Arguments:
#   bin             the directory of the etcd binaries
#   url             the client URL of the member
#   dir             the directory for the snapshot
#   prefix, tag     the parts of the file name
#   need            the required free space, in KiB
#   received        a file to use instead of a new snapshot, if it exists
#   rate            the bandwidth limit in bytes per second, or 0
#   address, port   the address and port in the URL
#   the rest        etcdctl flags
# Stdin: one line with the credentials, which may be empty, and one line with the worker's current time.
# Output: `saved BYTES` while saving, then the output of `verify_snapshot`, `file PATH`, `begun TIME` and the line of
# `read_auth`, without the names of users, because the output of a job stays on the host.
# Exit codes: 80 if the host cannot take a snapshot, 85 if the snapshot fails or is corrupted.

. ../../../host/files/durable-functions.sh
. ../../../host/files/free-function.sh
. ../../access/host/exit-functions.sh
. ../../access/host/login-function.sh
. ./save-snapshot-function.sh
. ../../access/database/snapshot-functions.sh
. ../../access/database/auth-function.sh

bin=$1 url=$2 dir=$3 prefix=$4 tag=$5 need=$6 received=$7 rate=$8
shift 8
address=$1 port=$2
shift 2
read_login
read -r begun

umask 077
[ -x "$bin/etcdctl" ] || refuse backup-source "$bin/etcdctl is missing or not executable"
{ make_directory "$dir" && [ -w "$dir" ]; } || refuse backup-source "$dir is not writable"

# Discard any snapshot left by an interrupted job, because there is no way to tell when it was taken.
for there in "$dir/$prefix"-r*-"$tag".db; do [ -f "$there.json" ] || rm -f "$there"; done
part=$dir/$prefix-$tag.unverified
rm -f "$part" "$part.part"
if [ -f "$received" ]; then
  trap 'rm -f "$part"' EXIT
  mv "$received" "$part" || exit 1
else
  free=$(free_kib "$dir")
  [ "$free" -gt "$need" ] || refuse backup-source "there is not enough free space for a snapshot in $dir: it needs up to $need KiB, but only $free KiB are free"
  save_snapshot "$bin" "$url" "$address" "$port" "$part" "$rate" "$@" || fail 'etcdctl snapshot save failed'
fi

told=$(verify_snapshot "$part") || exit 85
revision=$(printf '%s\n' "$told" | sed -n 's/^status .*"revision":\([0-9]*\).*/\1/p')
[ -n "$revision" ] || fail 'could not read the revision of the snapshot'
file=$dir/$prefix-r$(printf %012d "$revision")-$tag.db
commit "$part" "$file" || exit 1
printf '%s\nfile %s\nbegun %s\n' "$told" "$file" "$begun"
read_auth "$file" | sed 's/ users .*//'
