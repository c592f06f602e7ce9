#!/bin/sh
# Restores the manifest and waits until etcd stays up. On failure, prints the reason to stderr.
# Arguments: MANIFEST.
#
# systemd restarts the kubelet ten seconds after it exits.
# Source: kubernetes/release, `RestartSec` in cmd/krel/templates/latest/kubelet/kubelet.service.
#
# Before starting a modified pod, the kubelet updates its mirror pod in the API server, 10 to 15 s after the manifest
# changes. With kubeadm, that API server depends on this etcd, so the kubelet waits until its request times out, after
# 34 s or a multiple of that. If there is no API server, the kubelet starts the pod immediately.
#
# A kubelet that has not reached an API server since it started (for example, after a reboot without quorum) never
# terminates the old pod, and so never starts the modified one. A restarted kubelet only knows about the modified pod.
# Source: kubernetes, pkg/kubelet/kubelet.go, `tryReconcileMirrorPods`, and pkg/kubelet/pod_workers.go,
# `allowStaticPodStart`.

manifest=$1
. ./functions.sh
. ../../../../host/files/undo-functions.sh

# Kills any API server that uses only this etcd. The kubelet restarts it.
end_api_server() {
  for server in $(named kube-apiserver); do
    tr '\0' '\n' <"/proc/$server/cmdline" 2>/dev/null |
      grep -qE '^--etcd-servers=https?://(127\.0\.0\.1|localhost|\[::1\]):[0-9]+$' && kill -9 "$server"
  done
}
[ ! -d "$manifest" ] || fail "etcd is fenced on this host: $manifest is a directory"
waited=0
while [ -z "$(named kubelet)" ] && [ "$waited" -lt 75 ]; do waited=$((waited + 1)); nap; done
[ -n "$(named kubelet)" ] || fail "the kubelet is not running on this host, so nothing would start etcd. Start it (systemctl start kubelet), then retry"
if [ ! -f "$manifest" ]; then
  [ -f "$next" ] || fail "manifest $manifest not found, and there is no copy in $store"
  check_copy "$next" "$manifest"
  [ -n "$data" ] || fail "$next has no --data-dir=PATH argument"
  # The leading dot hides the partially written file from the kubelet.
  half=$folder/.quorate-$(basename "$manifest")
  remove_entry "$next.replaces" && cp -p "$next" "$half" && commit "$half" "$manifest" && remove_entry "$next" || exit 1
fi
before='' steady=0 waited=0
while [ "$steady" -lt 6 ]; do
  [ "$waited" -lt 700 ] || fail "the kubelet did not start etcd within 140 s. See its log: journalctl --unit kubelet"
  nap
  waited=$((waited + 1))
  pid=$(running)
  [ "$waited" -ne 72 ] || [ -n "$pid" ] || end_api_server
  [ "$waited" -ne 110 ] || [ -n "$pid" ] || restart_kubelet 2>/dev/null
  [ -z "$before" ] || [ "$pid" = "$before" ] || fail 'etcd crashed after starting, and the kubelet keeps restarting it'
  [ -n "$pid" ] || continue
  before=$pid
  steady=$((steady + 1))
done
exit 0
