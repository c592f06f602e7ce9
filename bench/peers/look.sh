#!/usr/bin/env bash
# look.sh TIMES: asks a host so many times whether etcd runs there. With proofs, the host runs the loop.
source "$(dirname "$0")/cluster.sh"

if proofs; then
  on h1 "for time in \$(seq $1); do systemctl is-active --quiet etcd; done"
else
  for ((time = 0; time < $1; time++)); do on h1 'systemctl is-active --quiet etcd'; done
fi
