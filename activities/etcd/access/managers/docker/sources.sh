#!/bin/sh
# Prints the container's arguments and environment variables, and details of the running etcd.
# Arguments: CONTAINER, then the arguments listed in ../sources-functions.sh.

container=$1
. ../sources-functions.sh

part words "the container $container"
docker inspect --type container --format '{{range .Args}}-{{.}}{{"\n"}}{{end}}{{range .Config.Env}}+{{.}}{{"\n"}}{{end}}' "$container" 2>/dev/null |
  grep -e '^-' -e '^+ETCD_'
report_etcd
exit 0
