#!/bin/sh
# Pulls a container image.
#
# Arguments:
#   image    the image name used in the manifest
#   stored   the image name used by containerd
# Exit code: 91 if the image is not on the host and cannot be pulled.

. ./image-functions.sh

image=$1 stored=$2

# Prefer crictl because it uses the same mirrors and credentials as the kubelet.
pull() {
  if with crictl; then crictl pull "$image"
  elif contained; then
    if [ -d /etc/containerd/certs.d ]; then images pull --hosts-dir /etc/containerd/certs.d "$stored"
    else images pull "$stored"; fi
  elif with podman; then podman pull "$image"
  else docker pull "$image"; fi
}

# The kubelet looks up a pinned image by digest. An imported image has only a tag, so also name it by its digest.
if contained; then
  same=$(images ls | awk -v digest="${stored##*@}" '$3 == digest { print $1; exit }')
  [ -z "$same" ] || { images tag "$same" "$stored" >/dev/null && exit 0; }
fi
said=$(pull 2>&1 </dev/null) && exit 0
has "$image" "$stored" ||
  fail "image $image is not on this host and could not be pulled: $(printf '%s\n' "$said" | tail -n 1 | cut -c 1-300). Import it on the host, for example with: ctr --namespace k8s.io images import FILE"
