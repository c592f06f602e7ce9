#!/bin/sh
# Asks the API server on this host which of some pods it does not know, and which nodes it knows.
#
# Argument: that of component-functions.sh.
# Stdin: a line `UID NAMESPACE NAME` for each pod.
# Output: `pod UID` for each unknown pod, and `node NAME ADDRESS` for each node.
#
# A pod of the same name may be another one, so the answer must contain the UID. The nodes are listed as a table, which is
# short. A node's name is its first cell, and its address the sixth.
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
