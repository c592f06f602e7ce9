#!/bin/sh
# Prints the container's arguments and variables, and what runs now. ../sources-functions.sh describes the output.
# Arguments: CONTAINER, DATA-DIRECTORY, CONFIG-FILE, PROGRAM or "", the command that succeeds if etcd is fenced.

container=$1 data=$2 config=$3 program=$4; shift 4
. ../sources-functions.sh

report_fence "$@"
part words "the container $container"
docker inspect --type container --format '{{range .Args}}-{{.}}{{"\n"}}{{end}}{{range .Config.Env}}+{{.}}{{"\n"}}{{end}}' "$container" 2>/dev/null |
  grep -e '^-' -e '^+ETCD_'
report_etcd
exit 0
