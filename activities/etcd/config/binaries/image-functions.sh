#!/bin/sh
# Helpers that work with whichever container runtime a host has.
#
#   with PROGRAM       succeeds if the host has the program
#   contained          succeeds if the host has containerd and ctr
#   images ARGUMENT…   runs `ctr images` in the k8s.io namespace, where containerd stores the kubelet's images
#   has IMAGE STORED   succeeds if the runtime has the image (IMAGE in the manifest, STORED in containerd)
#   fail TEXT          prints TEXT and exits with code 91
#
# Source: containerd, docs/cri/crictl.md and `ctr images --help`.

# Installers put ctr and crictl in these directories, which sudo's `secure_path` omits on RHEL.
PATH=$PATH:/usr/local/sbin:/usr/local/bin

fail() { echo "$1" >&2; exit 91; }
with() { command -v "$1" >/dev/null 2>&1; }
contained() { with ctr && [ -S /run/containerd/containerd.sock ]; }
images() { ctr --namespace k8s.io images "$@"; }
has() {
  if contained; then images ls --quiet | grep -qxF -e "$2"
  elif with crictl; then crictl inspecti "$1" >/dev/null 2>&1
  elif with podman; then podman image exists "$1"
  else docker image inspect "$1" >/dev/null 2>&1; fi
}
