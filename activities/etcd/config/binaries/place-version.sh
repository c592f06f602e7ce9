#!/bin/sh
# Gives the uploaded binaries of a version their final directory.
#
# Arguments:
#   part      the directory with the uploaded binaries
#   version   the final directory
#   etcd      the path from which etcd is started, or "" if it runs from an image
# Exit code: 80 if the final directory contains other files.
#
# An earlier attempt may have populated the final directory, or another host on the same machine may do so at any
# moment. A plain `mv` would then move the uploaded directory inside the final one; -T (GNU, busybox) fails instead.

. ./label-function.sh

part=$1 version=$2 etcd=$3

[ ! -e "$part" ] || { chmod 0755 "$part" && make_marker "$part/.quorate-staged"; } || exit 1
if mv -T "$part" "$version" 2>/dev/null; then :
elif [ -e "$version/etcd" ]; then rm -rf "$part"
else
  [ ! -e "$version" ] || rmdir "$version" || { echo "$version already exists and is not empty" >&2; exit 80; }
  mv "$part" "$version" || exit 1
fi
flush_entry "$version" || exit 1
# Changing the policy takes seconds, so it is done here, before any member is stopped.
[ -z "$etcd" ] || label_binaries "${version%/*}" "$etcd"
