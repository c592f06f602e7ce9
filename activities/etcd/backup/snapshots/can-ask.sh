#!/bin/sh
# Succeeds if etcdctl on this host can get a member's status. Needed because `etcdctl snapshot save` would retry
# forever.
#
# Arguments: the directory of the etcd binaries, the client URL of the member, etcdctl flags.
# Stdin: one line with the credentials, which may be empty.

. ../../access/host/login-function.sh

bin=$1 url=$2
shift 2
read_login
ETCDCTL_API=3 "$bin/etcdctl" --endpoints="$url" --dial-timeout=2s --command-timeout=2s "$@" endpoint status >/dev/null
