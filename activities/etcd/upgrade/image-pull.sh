#!/bin/sh
# Pulls a container image.
#
# Arguments:
#   image    the image as a manifest names it
#   stored   the image as containerd names it
# Exit code: 91 if the host neither has the image nor can pull it.

. ./image-functions.sh

image=$1 stored=$2

# crictl comes first, because it uses the mirrors and passwords that the kubelet uses.
pull() {
  if with crictl; then crictl pull "$image"
  elif contained; then
    if [ -d /etc/containerd/certs.d ]; then images pull --hosts-dir /etc/containerd/certs.d "$stored"
    else images pull "$stored"; fi
  elif with podman; then podman pull "$image"
  else docker pull "$image"; fi
}

# The kubelet finds a pinned image only under its digest. One that was imported has only its tag, and gets that name too.
if contained; then
  same=$(images ls | awk -v digest="${stored##*@}" '$3 == digest { print $1; exit }')
  [ -z "$same" ] || { images tag "$same" "$stored" >/dev/null && exit 0; }
fi
said=$(pull 2>&1 </dev/null) && exit 0
has "$image" "$stored" ||
  fail "this host has no image $image, and cannot pull it: $(printf '%s\n' "$said" | tail -n 1 | cut -c 1-300). Load it there, for example with: ctr --namespace k8s.io images import FILE"
