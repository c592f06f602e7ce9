#!/bin/sh
# Succeeds if the etcdctl of this host gets the status of a member. `etcdctl snapshot save` would try for ever.
#
# Arguments: the directory of etcd's programs, the client URL of the member, flags of etcdctl.
# Stdin: a line with the login, which may be empty.

. ./login-function.sh

bin=$1 url=$2
shift 2
read_login
ETCDCTL_API=3 "$bin/etcdctl" --endpoints="$url" --dial-timeout=2s --command-timeout=2s "$@" endpoint status >/dev/null
