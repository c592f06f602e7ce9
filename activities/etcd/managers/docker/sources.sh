#!/bin/sh
# Prints the container's arguments and variables, and what runs now.
# Arguments: CONTAINER, and those of ../sources-functions.sh.

container=$1
. ../sources-functions.sh

part words "the container $container"
docker inspect --type container --format '{{range .Args}}-{{.}}{{"\n"}}{{end}}{{range .Config.Env}}+{{.}}{{"\n"}}{{end}}' "$container" 2>/dev/null |
  grep -e '^-' -e '^+ETCD_'
report_etcd
exit 0
