#!/bin/sh
# Prints a line for each obstacle to a stop and a start. A kubelet that systemd is about to start again is none.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

[ -n "$(named kubelet)" ] || [ "$(systemctl is-active kubelet 2>/dev/null)" = activating ] || [ -n "$(named kubelet)" ] ||
  echo 'the kubelet does not run, so nothing would start etcd. Start it (systemctl start kubelet)'
for place in "$folder" "$store"; do
  [ -d "$place" ] || place=$(dirname "$place")
  [ -w "$place" ] || echo "$place is not writable, so the manifest of etcd cannot be moved. Make it writable"
done
if [ -f "$manifest" ] && is_planned && ! cmp -s "$manifest" "$next.replaces"; then
  echo "somebody changed $manifest after new settings for etcd were written to $next. Nothing was changed. Put both together in $manifest and delete $next, or delete it to give the new settings up"
fi
# shellcheck disable=SC2010 # Any other line is an obstacle, whatever the name.
if [ -d "$manifest" ] && ls -A "$manifest" | grep -qvxF fenced-by-quorate; then
  echo "the fence $manifest cannot be lifted, because somebody put a file into it. Move that file elsewhere"
fi
exit 0
