#!/bin/sh
# Functions for a static pod whose manifest was taken out of the kubelet's folder. The caller defines `running`, which
# prints the pod's processes, and `fail TEXT`.
#
#   named PROGRAM      prints the processes of a program, in whatever container they are
#   nap                sleeps for a moment
#   restart_kubelet    restarts the kubelet; containers continue meanwhile
#   until_gone NAME    waits until nothing of the pod runs; NAME is for the message; sets `pid`, `gone`, `enough`,
# `waited`
#
# A kubelet ends the pod of a removed manifest within seconds, or within 20 s where it cannot watch its folder. It does
# not while it is stopped, nor after a restart until it has reached an API server. The processes then get the same signal
# from here, and nothing starts them again.
# Source: kubernetes, `fileCheckFrequency` of KubeletConfiguration; pkg/kubelet/kubelet.go, `deletePod`.

# The kernel keeps 15 characters of a name.
named() {
  short=$(printf '%.15s' "$1")
  for process in /proc/[0-9]*; do
    { read -r name <"$process/comm"; } 2>/dev/null && [ "$name" = "$short" ] && echo "${process#/proc/}"
  done
}
nap() { sleep 0.2 2>/dev/null || sleep 1; }
# Source: kubernetes, cmd/kubeadm/app/util/initsystem, which knows systemd and OpenRC.
restart_kubelet() { if [ -d /run/systemd/system ]; then systemctl restart kubelet; else rc-service kubelet restart; fi; }
until_gone() {
  gone=0 enough=15 waited=0
  while [ "$gone" -lt "$enough" ]; do
    pid=$(running)
    if [ -z "$pid" ]; then gone=$((gone + 1)); else
      gone=0 enough=3
      [ "$waited" -lt 400 ] || fail "$1 still runs 80 s after its manifest was taken away (process $pid)"
      # shellcheck disable=SC2086 # There may be several processes.
      if [ "$waited" -eq 130 ] || { [ $((waited % 25)) -eq 0 ] && [ -z "$(named kubelet)" ]; }; then kill $pid; fi
    fi
    waited=$((waited + 1))
    nap
  done
}
