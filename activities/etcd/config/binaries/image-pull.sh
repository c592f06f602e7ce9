#!/bin/sh
# Pulls a container image.
#
# Arguments:
#   image    the image name used in the manifest
#   stored   the image name used by containerd
# Exit code: 91 if the image is not on the host and cannot be pulled.

. ../../../host/files/durable-functions.sh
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

# containerd does not flush the files that it unpacks, and never unpacks them again. A mount of the image shows where
# its layers are. Source: containerd, `image_pull_with_sync_fs` in docs/cri/config.md; proc_pid_mountinfo(5).
flush_layers() {
  { contained && root=$(mktemp -d); } || return 0
  images mount "$stored" "$root" >/dev/null
  { echo "$root"; grep -F " $root " /proc/self/mountinfo | sed -n 's/.*lowerdir=\([^,]*\).*/\1/p' | tr : '\n'; } |
    while IFS= read -r layer; do flush_tree "$layer" || exit 1; done
  flushed=$?
  images unmount --rm "$root" >/dev/null
  rmdir "$root"
  return "$flushed"
}

# The kubelet looks up a pinned image by digest. An imported image has only a tag, so also name it by its digest.
if contained; then
  same=$(images ls | awk -v digest="${stored##*@}" '$3 == digest { print $1; exit }')
  [ -z "$same" ] || { images tag "$same" "$stored" >/dev/null && exit 0; }
fi
said=$(pull 2>&1 </dev/null) && { flush_layers; exit; }
has "$image" "$stored" ||
  fail "image $image is not on this host and could not be pulled: $(printf '%s\n' "$said" | tail -n 1 | cut -c 1-300). Import it on the host, for example with: ctr --namespace k8s.io images import FILE"
