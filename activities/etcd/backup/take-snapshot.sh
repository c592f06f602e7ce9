#!/bin/sh
# Saves a snapshot of a member, verifies it, and names it `PREFIX-rREVISION-TAG.db`.
#
# Arguments:
#   bin             the directory of etcd's programs
#   url             the client URL of the member
#   dir             the directory for the snapshot
#   prefix, tag     the parts of its name
#   need            the KiB that must be free
#   received        a file that is taken in the place of a new snapshot, if it is there
#   rate            the most bytes a second, or 0
#   address, port   those of the URL
#   the rest        flags of etcdctl
# Stdin: a line with the login, which may be empty, and a line with the worker's time.
# Output: `saved BYTES` while it saves, the lines of `verify_snapshot`, `file PATH` and `begun TIME`.
# Exit codes: 80 if the host cannot take a snapshot, 85 if the snapshot fails or is damaged.

. ../../host/files/free-function.sh
. ../host/exit-functions.sh
. ./login-function.sh
. ./save-snapshot-function.sh
. ./snapshot-functions.sh

bin=$1 url=$2 dir=$3 prefix=$4 tag=$5 need=$6 received=$7 rate=$8
shift 8
address=$1 port=$2
shift 2
read_login
read -r begun

umask 077
[ -x "$bin/etcdctl" ] || refuse backup-source "there is no $bin/etcdctl"
{ mkdir -p "$dir" && [ -w "$dir" ]; } || refuse backup-source "$dir cannot be written to"

# The time of a snapshot that an interrupted job has left is unknown.
for there in "$dir/$prefix"-r*-"$tag".db; do [ -f "$there.json" ] || rm -f "$there"; done
part=$dir/$prefix-$tag.unverified
rm -f "$part" "$part.part"
if [ -f "$received" ]; then
  trap 'rm -f "$part"' EXIT
  mv "$received" "$part" || exit 1
else
  free=$(free_kib "$dir")
  [ "$free" -gt "$need" ] || refuse backup-source "there is no room for a snapshot in $dir: it needs up to $need KiB, and $free KiB are free"
  save_snapshot "$bin" "$url" "$address" "$port" "$part" "$rate" "$@" || fail 'etcdctl snapshot save failed'
fi

told=$(verify_snapshot "$part") || exit 85
revision=$(printf '%s\n' "$told" | sed -n 's/^status .*"revision":\([0-9]*\).*/\1/p')
[ -n "$revision" ] || fail 'the snapshot does not say its revision'
file=$dir/$prefix-r$(printf %012d "$revision")-$tag.db
sync "$part" 2>/dev/null || sync
mv "$part" "$file" || exit 1
printf '%s\nfile %s\nbegun %s\n' "$told" "$file" "$begun"
