#!/bin/sh
# Functions that query the API server on this host.
#
#   ask PATH [FLAG…]        sends a GET request and prints the response
#   become_administrator    switches `ask` to the first credentials that can list nodes, or fails
#
# These functions require component-functions.sh and read its `folder` variable. They overwrite `kubeconfig`,
# `api_manifest`, `path`, `port`, `address` and `said`. Requests use the host name `kubernetes`, which is always in an
# API server's certificate.
#
# By default, `ask` uses the API server's kubelet client certificate. That certificate is on every control plane node
# and can read /readyz, but has admin rights only with older kubeadm versions. admin.conf has admin rights through a
# role binding. super-admin.conf needs no binding, but exists only on the first control plane node. The keys from these
# two files are piped to curl.
# Source: kubernetes 1.36, `KubeadmCertKubeletClient` in cmd/kubeadm/app/phases/certs/certlist.go, `getKubeConfigSpecsBase`
# in cmd/kubeadm/app/phases/kubeconfig/kubeconfig.go, and `GetAPIServerAltNames` in
# cmd/kubeadm/app/util/pkiutil/pki_helpers.go.

kubeconfig=
flag() { sed -n "s/^.*--$1=//p" "$api_manifest" | head -n 1 | tr -d "\"', \r"; }
embedded() { sed -n "s/^ *client-$1-data: *//p" "$kubeconfig" | head -n 1 | tr -d "\"' \r" | base64 -d; }
request() {
  curl --silent --show-error --noproxy '*' --max-time 10 --resolve "kubernetes:$port:$address" \
    --cacert "$(flag client-ca-file)" "$@" "https://kubernetes:$port$path"
}
ask() {
  # shellcheck disable=SC2154 # component-functions.sh sets `folder`.
  api_manifest=$(starting kube-apiserver "$folder" | head -n 1)
  path=$1 port=$(flag secure-port) address=$(flag advertise-address)
  shift
  port=${port:-6443}
  case $address in *:*) address="[$address]" ;; '') address=127.0.0.1 ;; esac
  if [ -z "$kubeconfig" ]; then request --cert "$(flag kubelet-client-certificate)" --key "$(flag kubelet-client-key)" "$@"
  else embedded certificate | { embedded key | request --cert /dev/fd/3 --key /dev/stdin "$@"; } 3<&0; fi
}
become_administrator() {
  for kubeconfig in "$(dirname "$folder")/super-admin.conf" "$(dirname "$folder")/admin.conf" ''; do
    [ -z "$kubeconfig" ] || [ -r "$kubeconfig" ] || continue
    said=$(ask '/api/v1/nodes?limit=1' --fail --output /dev/null 2>&1) && return
  done
  fail "neither super-admin.conf nor admin.conf in $(dirname "$folder") has permission to list nodes ($said)"
}
