#!/bin/sh
# Copies the etcd binaries out of a container image into a directory.
#
# Arguments:
#   image    the image name used in the manifest
#   stored   the image name used by containerd
#   to       the target directory, which is replaced
#   wanted   `all` (copy nothing if the image lacks etcdutl) or `some`
# Output: `copied` if the binaries were copied.
# Exit code: 91 if they cannot be copied.

. ../../../host/files/durable-functions.sh
. ./image-functions.sh

image=$1 stored=$2 to=$3 wanted=$4

half=$to.half
rm -rf "$half" && make_directory "$half" || exit 1
chmod 0755 "$half"

# `take ROOT` copies the binaries from the mounted image.
take() {
  for name in etcd etcdctl etcdutl; do
    for place in usr/local/bin usr/bin bin; do
      [ -f "$1/$place/$name" ] || continue
      cp "$1/$place/$name" "$half/$name" && chmod 0755 "$half/$name" || return 1
      break
    done
  done
  [ -f "$half/etcd" ]
}

copied=no
if contained; then
  root=$(mktemp -d) || exit 1
  images mount "$stored" "$root" >/dev/null && take "$root" && copied=yes
  images unmount --rm "$root" >/dev/null
  rmdir "$root"
elif with podman; then
  root=$(podman image mount "$image") && take "$root" && copied=yes
  podman image unmount "$image" >/dev/null
elif with docker; then
  made=$(docker create "$image" etcd) && mkdir "$half/root" &&
    docker cp "$made:/usr/local/bin" - | tar -x -C "$half/root" && mv "$half"/root/bin/etcd* "$half/" && copied=yes
  docker rm "$made" >/dev/null
  rm -rf "$half/root"
fi
[ "$copied" = yes ] || { rm -rf "$half"; fail "could not copy the etcd binaries from $image"; }
if [ "$wanted" = all ] && [ ! -e "$half/etcdutl" ]; then remove_entry "$half"; exit; fi
rm -rf "$to"
flush_tree "$half" && rename_entry "$half" "$to" && echo copied
