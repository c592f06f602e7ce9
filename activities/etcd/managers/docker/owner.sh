#!/bin/sh
# Prints the USER:GROUP that etcd runs as, or nothing if that is unknown.
# Arguments: CONTAINER, DATA-DIRECTORY.
#
# Data of another user than root comes first, because a container's numbers may be others on the host.

name=$1 data=$2
. ../owner-functions.sh
. ./functions.sh

owner=$(of_data)
[ "${owner%:*}" = root ] || found "$owner"
user=$(field "$(actual)" '{{.Config.User}}')
case $user in '' | *[!0-9:]*) ;; *:*) found "$user" ;; *) found "$user:0" ;; esac
found "$owner"
found_own_user
