#!/bin/sh
# Puts the manifest back and waits until etcd runs steadily. A failure prints its reason on stderr.
# Arguments: MANIFEST.
#
# systemd starts a kubelet that has ended again after ten seconds.
# Source: kubernetes/release, `RestartSec` in cmd/krel/templates/latest/kubelet/kubelet.service.
#
# Before a kubelet starts a changed pod, it changes the pod's copy in the API server, 10 to 15 s after the manifest. With
# kubeadm that API server needs this very etcd, and answers only when the request times out after 34 s, or several times
# that. Without an API server the kubelet starts the pod at once.
#
# A kubelet that has not reached an API server since its own start never ends the former pod, and does not start the
# changed
# one before that. It is so after a reboot without a quorum. A new kubelet knows only the changed pod.
# Source: kubernetes, pkg/kubelet/kubelet.go, `tryReconcileMirrorPods`, and pkg/kubelet/pod_workers.go,
# `allowStaticPodStart`.

manifest=$1
. ./functions.sh

# Ends an API server that has no other etcd than this one. The kubelet starts it again.
end_api_server() {
  for server in $(named kube-apiserver); do
    tr '\0' '\n' <"/proc/$server/cmdline" 2>/dev/null |
      grep -qE '^--etcd-servers=https?://(127\.0\.0\.1|localhost|\[::1\]):[0-9]+$' && kill -9 "$server"
  done
}
[ ! -d "$manifest" ] || fail "etcd is fenced on this host: $manifest is a directory"
waited=0
while [ -z "$(named kubelet)" ] && [ "$waited" -lt 75 ]; do waited=$((waited + 1)); nap; done
[ -n "$(named kubelet)" ] || fail "the kubelet does not run on this host, so nothing would start etcd. Start it (systemctl start kubelet), then retry"
if [ ! -f "$manifest" ]; then
  [ -f "$next" ] || fail "there is no manifest $manifest, and none in $store"
  [ -n "$data" ] || fail "$next has no argument --data-dir=PATH"
  # A dot hides the half-written file from the kubelet.
  half=$folder/.quorate-$(basename "$manifest")
  rm -f "$next.replaces" && cp -p "$next" "$half" && mv -f "$half" "$manifest" && rm -f "$next" || exit 1
fi
before='' steady=0 waited=0
while [ "$steady" -lt 6 ]; do
  [ "$waited" -lt 700 ] || fail "the kubelet has not started etcd within 140 s. See its log: journalctl --unit kubelet"
  nap
  waited=$((waited + 1))
  pid=$(running)
  [ "$waited" -ne 72 ] || [ -n "$pid" ] || end_api_server
  [ "$waited" -ne 110 ] || [ -n "$pid" ] || restart_kubelet 2>/dev/null
  [ -z "$before" ] || [ "$pid" = "$before" ] || fail 'etcd crashed after the start, and the kubelet keeps restarting it'
  [ -n "$pid" ] || continue
  before=$pid
  steady=$((steady + 1))
done
exit 0
