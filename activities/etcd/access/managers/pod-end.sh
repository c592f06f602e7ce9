#!/bin/sh
# Helpers for a static pod whose manifest has been removed from the kubelet's manifest directory. The caller must define
# `running`, which prints the pod's PIDs, and `fail TEXT`.
#
#   named PROGRAM      prints the PIDs of a program, in any container
#   nap                sleeps briefly
#   restart_kubelet    restarts the kubelet; containers keep running
#   until_gone NAME    waits until the pod has no processes; NAME is used in the error message; sets `pid`, `gone`,
#                      `enough` and `waited`
#
# The kubelet stops a pod within seconds of its manifest being removed, or within 20 s if it cannot watch the directory.
# The pod keeps running if the kubelet is stopped, or has not reached an API server since it restarted. In those cases
# this script signals the pod's processes itself, and nothing restarts them.
# Source: kubernetes, `fileCheckFrequency` of KubeletConfiguration; pkg/kubelet/kubelet.go, `deletePod`.
#
# An API server with open watches needs 60 s to exit. Like the kubelet, this script sends SIGKILL after 30 s.
# Source: k8s.io/apiserver, `ShutdownTimeout` in pkg/server/config.go; `terminationGracePeriodSeconds` of PodSpec.

# The kernel truncates process names to 15 characters.
named() {
  short=$(printf '%.15s' "$1")
  for process in /proc/[0-9]*; do
    { read -r name <"$process/comm"; } 2>/dev/null && [ "$name" = "$short" ] && echo "${process#/proc/}"
  done
}
nap() { sleep 0.2 2>/dev/null || sleep 1; }
# Source: kubernetes, cmd/kubeadm/app/util/initsystem, which supports systemd and OpenRC.
restart_kubelet() { if [ -d /run/systemd/system ]; then systemctl restart kubelet; else rc-service kubelet restart; fi; }
until_gone() {
  gone=0 enough=15 waited=0
  while [ "$gone" -lt "$enough" ]; do
    pid=$(running)
    if [ -z "$pid" ]; then gone=$((gone + 1)); else
      gone=0 enough=3
      [ "$waited" -lt 400 ] || fail "$1 is still running 80 s after its manifest was removed (process $pid)"
      # shellcheck disable=SC2086 # There may be several processes.
      if [ "$waited" -eq 280 ]; then kill -KILL $pid
      elif [ "$waited" -eq 130 ] || { [ $((waited % 25)) -eq 0 ] && [ -z "$(named kubelet)" ]; }; then kill -TERM $pid; fi
    fi
    waited=$((waited + 1))
    nap
  done
}
