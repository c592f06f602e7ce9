#!/bin/sh
# Looks up the given pods on this host's API server to find the unknown ones. Also lists the nodes.
#
# Argument: see component-functions.sh.
# Stdin: a line `UID NAMESPACE NAME` for each pod.
# Output: `pod UID` for each unknown pod, and `node NAME ADDRESS` for each node.
#
# A different pod can have the same name, so the response must contain the UID. Nodes are requested as a table to keep
# the response small. The first cell of a row is the node's name and the sixth is its address.
# Source: Kubernetes documentation, "Kubernetes API Concepts", "Receiving resources as Tables"; kubernetes 1.36, `printNode` in
# pkg/printers/internalversion/printers.go.

. ./component-functions.sh
. ./api-request.sh

become_administrator </dev/null
while read -r uid namespace name; do
  answer=$(ask "/api/v1/namespaces/$namespace/pods/$name" --write-out '\n%{http_code}' </dev/null) || exit 1
  case $answer in
    *"$uid"*200) ;;
    *200 | *404) echo "pod $uid" ;;
    *) fail "$(printf '%s' "$answer" | tr '\n' ' ' | cut -c 1-300)" ;;
  esac
done
nodes=$(ask '/api/v1/nodes?includeObject=None' --fail --header 'Accept: application/json;as=Table;v=v1;g=meta.k8s.io') || exit 1
printf '%s' "$nodes" | tr -d ' \n' |
  awk -v RS='[' 'isRow { split($0, part, "\""); print "node", part[2], part[12] } { isRow = /"cells":$/ }'
exit 0
