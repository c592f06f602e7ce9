#!/bin/sh
# Defines variables and functions for the manifest of a static pod.
#
# The kubelet starts every file in its manifest directory whose name does not start with a dot, and applies each change
# immediately. A manifest for a later start is therefore staged in a sibling directory and renamed into place.
# Source: kubernetes, pkg/kubelet/config/file.go, `extractFromDir`, and file_linux.go, `produceWatchEvent`.
#
# The first argument of the including script is MANIFEST, the path in the kubelet's directory.
#
#   $folder              the kubelet's directory
#   $store               Quorate's sibling directory
#   $manifest            the manifest the kubelet is running now; a directory with this name acts as the fence
#   $next                the manifest for etcd's next start, after it has been stopped or reconfigured
#   $next.replaces       the manifest that $next was derived from, while that manifest is still running
#
#   fail TEXT            exits the script with code 91
#   is_planned           succeeds if $next is staged to replace a running manifest
#   starts_from          prints the path of the manifest for etcd's next start, whether or not it exists
#   plan_next FILE       stages a complete file in $store as the next manifest
#
# While a manifest is running, `$next` is valid only if `$next.replaces` also exists. Otherwise it is a leftover.

. ../../../host/files/durable-functions.sh
manifest=$1
folder=$(dirname "$manifest")
store=$(dirname "$folder")/quorate
next=$store/$(basename "$manifest")
fail() { echo "$1" >&2; exit 91; }
is_planned() { [ -f "$next" ] && [ -f "$next.replaces" ]; }
starts_from() { if [ ! -f "$manifest" ] || is_planned; then echo "$next"; else echo "$manifest"; fi; }
plan_next() {
  if [ -f "$manifest" ] && ! is_planned; then
    remove_entry "$next" && cp -p "$manifest" "$next.half" && commit "$next.half" "$next.replaces" || return 1
  fi
  commit "$1" "$next"
}
