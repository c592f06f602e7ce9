#!/bin/sh
# Defines variables and functions for the manifest of a static pod.
#
# The kubelet starts every file there whose name does not begin with a dot, and follows each change at once. So a
# manifest for a later start lies in a folder of our own beside it, and gets its place by a rename.
# Source: kubernetes, pkg/kubelet/config/file.go, `extractFromDir`, and file_linux.go, `produceWatchEvent`.
#
# The first argument of the including script is MANIFEST, the path in the kubelet's folder.
#
#   $folder              the kubelet's folder
#   $store               our folder beside it
#   $manifest            what the kubelet runs now; a directory of that name is the fence
#   $next                what etcd starts from next, once it was stopped or has new settings
#   $next.replaces       the manifest that $next was made from, while that one still runs
#
#   fail TEXT            ends the script with the exit code 91
#   is_planned           $next is planned to replace a running manifest
#   starts_from          prints the file from which etcd starts next, whether it exists or not
#   plan_next FILE       makes a complete file in $store the next manifest
#
# A file `$next` beside a running manifest counts only together with `$next.replaces`. Otherwise it is left over.

manifest=$1
folder=$(dirname "$manifest")
store=$(dirname "$folder")/quorate
next=$store/$(basename "$manifest")
fail() { echo "$1" >&2; exit 91; }
is_planned() { [ -f "$next" ] && [ -f "$next.replaces" ]; }
starts_from() { if [ ! -f "$manifest" ] || is_planned; then echo "$next"; else echo "$manifest"; fi; }
plan_next() {
  if [ -f "$manifest" ] && ! is_planned; then
    rm -f "$next" && cp -p "$manifest" "$next.half" && mv -f "$next.half" "$next.replaces" || return 1
  fi
  mv -f "$1" "$next"
}
