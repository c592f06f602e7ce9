#!/bin/sh
# Prints one line per problem that would block a stop or start. A pending kubelet restart is not a problem.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

[ -n "$(named kubelet)" ] || [ "$(systemctl is-active kubelet 2>/dev/null)" = activating ] || [ -n "$(named kubelet)" ] ||
  echo 'the kubelet is not running, so nothing would start etcd. Start it (systemctl start kubelet)'
for place in "$folder" "$store"; do
  [ -d "$place" ] || place=$(dirname "$place")
  [ -w "$place" ] || echo "$place is not writable, so the etcd manifest cannot be moved. Make it writable"
done
if [ -f "$manifest" ] && is_planned && ! cmp -s "$manifest" "$next.replaces"; then
  echo "$manifest was modified after a new etcd configuration was written to $next. Nothing was changed. Merge the two files into $manifest and delete $next, or just delete $next to discard the new configuration"
fi
# shellcheck disable=SC2010 # Any other line is an obstacle, whatever the name.
if [ -d "$manifest" ] && ls -A "$manifest" | grep -qvxF fenced-by-quorate; then
  echo "the fence directory $manifest cannot be removed because it contains an unexpected file. Move that file elsewhere"
fi
exit 0
