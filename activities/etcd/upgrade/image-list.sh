#!/bin/sh
# Lists the container images of a host that have a version in their name.
#
# Argument:
#   version   the version
# Output: a line `NAME DIGEST` for each image.
# Exit codes: 91 if the host has no container runtime, 1 if the runtime fails.

. ./image-functions.sh

version=$1

format='{{.Repository}}:{{.Tag}} {{.Digest}}'
if contained; then all=$(images ls) && all=$(printf '%s\n' "$all" | awk '{ print $1, $3 }')
elif with crictl; then all=$(crictl images --digests --no-trunc) && all=$(printf '%s\n' "$all" | awk '{ print $1 ":" $2, $3 }')
elif with podman; then all=$(podman images --digests --format "$format")
elif with docker; then all=$(docker images --digests --format "$format")
else fail 'there is no ctr, crictl, podman or docker. Install the one for the container runtime of the kubelet'
fi || exit 1
printf '%s\n' "$all" | grep -F -e "$version"
exit 0
