#!/bin/sh
# Prints the USER:GROUP that etcd runs as, or nothing if that is unknown.
# Arguments: CONTAINER, DATA-DIRECTORY.
#
# If a non-root user owns the data, that user takes precedence over the container's user, because user IDs in a
# container may map to different IDs on the host.

name=$1 data=$2
. ../owner-functions.sh
. ./functions.sh

owner=$(of_data)
[ "${owner%:*}" = root ] || found "$owner"
user=$(field "$(actual)" '{{.Config.User}}')
case $user in '' | *[!0-9:]*) ;; *:*) found "$user" ;; *) found "$user:0" ;; esac
found "$owner"
found_own_user
