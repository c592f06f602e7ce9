#!/bin/sh
# Reads or patches the ConfigMap kubeadm-config through this host's API server.
#
# Arguments: see component-functions.sh, then `read` or `patch`.
# Stdin, for `patch`: a JSON merge patch.
# Output, for `read`: the ConfigMap as JSON, or nothing if it does not exist or this host runs no API server.

. ./component-functions.sh
. ./api-request.sh

map=/api/v1/namespaces/kube-system/configmaps/kubeadm-config
if [ "$1" = patch ]; then
  become_administrator </dev/null
  # `ask` needs stdin for the key.
  cat | ask "$map" --fail --request PATCH --header 'Content-Type: application/merge-patch+json' \
    --data-binary @/dev/fd/4 --output /dev/null 4<&0
  exit
fi
[ -n "$(starting kube-apiserver "$folder")" ] || exit 0
become_administrator
answer=$(ask "$map" --write-out '%{http_code}') || exit 1
case $answer in
  *200) printf '%s' "${answer%200}" ;;
  *404) ;;
  *) fail "$(printf '%s' "$answer" | tr '\n' ' ' | cut -c 1-300)" ;;
esac
