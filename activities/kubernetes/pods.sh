#!/bin/sh
# Lists the pods running on this host, except static pods.
#
# Arguments: none.
# Output: the name of the node, then a line `UID_NAMESPACE_NAME` for each pod.
#
# The kubelet mounts one of its own files into each container, from a directory named after the pod's UID. The UID of a
# static pod has no hyphens. The pod's log directory includes its namespace and name, which never contain underscores.
# Source: kubernetes, `makeMounts` in pkg/kubelet/kubelet_pods.go and in pkg/kubelet/kuberuntime/kuberuntime_container.go,
# `BuildPodLogsDirectory` in pkg/kubelet/kuberuntime/helpers.go, and `generatePodName` in pkg/kubelet/config/common.go.

uname -n | tr '[:upper:]' '[:lower:]'
cat /proc/[0-9]*/mountinfo 2>/dev/null | cut -d ' ' -f 4 |
  sed -n -e 's#^.*/pods/\([0-9a-f]*-[0-9a-f-]*\)/containers/[^/]*/[0-9a-f]*$#\1#p' \
    -e 's#^.*/pods/\([0-9a-f]*-[0-9a-f-]*\)/etc-hosts$#\1#p' | sort -u |
  while IFS= read -r uid; do
    # shellcheck disable=SC2012 # Namespace and pod names contain no special characters.
    directory=$(ls -d /var/log/pods/*_*_"$uid" 2>/dev/null | head -n 1)
    name=$(basename "$directory" "_$uid")
    echo "${uid}_$name"
  done
exit 0
