#!/bin/sh
# Lists the container images on a host whose names contain the given version.
#
# Argument:
#   version   the version
# Output: one `NAME DIGEST` line per image.
# Exit codes: 91 if the host has no container runtime, 1 if the runtime fails.

. ./image-functions.sh

version=$1

format='{{.Repository}}:{{.Tag}} {{.Digest}}'
if contained; then all=$(images ls) && all=$(printf '%s\n' "$all" | awk '{ print $1, $3 }')
elif with crictl; then all=$(crictl images --digests --no-trunc) && all=$(printf '%s\n' "$all" | awk '{ print $1 ":" $2, $3 }')
elif with podman; then all=$(podman images --digests --format "$format")
elif with docker; then all=$(docker images --digests --format "$format")
else fail 'ctr, crictl, podman and docker are all missing. Install the client for the container runtime that the kubelet uses'
fi || exit 1
printf '%s\n' "$all" | grep -F -e "$version"
exit 0
