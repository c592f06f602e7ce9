#!/usr/bin/env bash
# look.sh TIMES: asks a host so many times whether etcd runs there.
source "$(dirname "$0")/cluster.sh"

for ((time = 0; time < $1; time++)); do on h1 'systemctl is-active --quiet etcd'; done
